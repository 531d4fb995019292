using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>One call for several keys. It sends as few requests as the size of a body allows, and repeats only the refused keys.</summary>
/// <param name="sender">Sends the requests.</param>
/// <param name="options">The limits of attempts and bodies.</param>
/// <param name="shape">The request without its body.</param>
/// <param name="entries">The JSON object of each key; null for a key that needs a request of its own.</param>
/// <param name="read">Reads the result of a key that has succeeded.</param>
internal sealed class BatchCall<T>(
    RequestSender sender, AkkaKvClientOptions options, CallShape shape, byte[]?[] entries, Func<JsonElement, T> read)
    where T : class
{
    private readonly KvResult<T>[] _results = new KvResult<T>[entries.Length];
    private KvError? _unreachable;

    /// <summary>Returns a result for each key.</summary>
    /// <param name="sendAlone">Sends the key with this index in a request of its own.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<IReadOnlyList<KvResult<T>>> RunAsync(Func<int, ValueTask<KvResult<T>>> sendAlone, CancellationToken cancellation)
    {
        foreach (List<int> part in Parts())
            await SendAsync(part, cancellation).ConfigureAwait(false);
        for (int index = 0; index < entries.Length; index++)
        {
            if (Fits(index) && _results[index].Error is not { Code: KvErrorCode.ObjectTooLarge })
                continue;
            _results[index] = _unreachable ?? await sendAlone(index).ConfigureAwait(false);
            NoteFailure(_results[index].Error);
        }

        return _results;
    }

    // Each entry is preceded by a bracket or a comma, and the last one is followed by a bracket.
    private bool Fits(int index) => entries[index]?.Length + 2 <= options.Limits.ValueBytesMax;

    private IEnumerable<List<int>> Parts()
    {
        (List<int> part, long bytes) = ([], 1);
        foreach (int index in Enumerable.Range(0, entries.Length).Where(Fits))
        {
            int more = entries[index]!.Length + 1;
            if (bytes + more > options.Limits.ValueBytesMax)
            {
                yield return part;
                (part, bytes) = ([], 1);
            }

            part.Add(index);
            bytes += more;
        }

        if (part.Count > 0)
            yield return part;
    }

    private async Task SendAsync(List<int> part, CancellationToken cancellation)
    {
        Deadline deadline = sender.NewDeadline();
        for (int round = 1; ; round++)
        {
            Attempt attempt = _unreachable is null
                ? await sender.SendAsync(shape with { Body = BodyOf(part) }, deadline, cancellation).ConfigureAwait(false)
                : new Attempt(null, _unreachable);
            KvResult<KvResult<T>[]> response =
                AnswerReader.Read(attempt, received => KvReader.Results(received, part.Count, shape.IsRead, read), shape.IsRead);
            if (!response.TryGetValue(out KvResult<T>[]? results, out KvError? error))
            {
                part.ForEach(index => _results[index] = error);
                NoteFailure(error);
                return;
            }

            for (int at = 0; at < part.Count; at++)
                _results[part[at]] = results[at];
            part = part.FindAll(index => _results[index].Error is { Retryable: true, Outcome: KvOutcome.NotAttempted });
            if (part.Count == 0 || round >= options.AttemptsMax
                || !await sender.PauseAsync(round, null, deadline, cancellation).ConfigureAwait(false))
                return;
            sender.CountRetry();
        }
    }

    // An error without a quorum concerns the nodes and not a key. Each further request would wait for its whole deadline.
    private void NoteFailure(KvError? error)
    {
        if (error is { Retryable: true, Needed: null, Code: not KvErrorCode.UpdateFailed })
            _unreachable ??= ClientErrors.NotSent(error);
        else if (error is { Code: KvErrorCode.Unauthenticated })
            _unreachable ??= error with { Outcome = KvOutcome.NotAttempted };
    }

    private byte[] BodyOf(List<int> part) => BatchEntries.BodyOf(part.ConvertAll(index => entries[index]!));
}
