using System.Diagnostics;

namespace AkkaKv.Api.Buckets;

/// <summary>The attempts of one typed transaction. Each reads freely, and its commit requires the versions that it has read.</summary>
/// <remarks>
/// The transaction takes its place in the serial order at that commit. An attempt that only reads or throws sends the conditions alone.
/// Source: Kung and Robinson, "On optimistic methods for concurrency control", 1981. See ADR 145.
/// </remarks>
internal sealed class TransactionRun(IAkkaKvClient client, CancellationToken cancellation)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RepetitionPause = TimeSpan.FromMilliseconds(100);

    // The client's own repetitions of the last request then end while the keys still accept its id.
    private static readonly TimeSpan RepetitionsTime = StrongRequest.IdLifetime / 4;

    private readonly KeyQueues.Caller _caller = KeyQueues.Of(client).NewCaller();
    private TransactionKeys _keys = null!;

    /// <summary>False for a caller that learns an unknown outcome from the keys. Ids limit the commits that a busy key takes.</summary>
    public bool UsesId { get; init; } = true;

    public async Task<TResult> RunAsync<TResult>(Func<KvTransaction, Task<TResult>> body)
    {
        using KeyQueues.Caller caller = _caller;
        for (int attempt = 1; ; attempt++)
        {
            cancellation.ThrowIfCancellationRequested();
            (long began, _keys) = (Stopwatch.GetTimestamp(), new TransactionKeys(client, ReadAsync));
            bool hasReturned = false;
            try
            {
                TResult result = await body(new KvTransaction(_keys)).ConfigureAwait(false);
                hasReturned = true;
                if (await SendAsync(_keys.End(writes: true), trustsSingleRead: true).ConfigureAwait(false))
                    return result;
            }
            catch (Exception failure) when (MayComeFromReads(failure, isOfCommit: hasReturned))
            {
                // The refusal of a commit may hide a conflict, so even a single read is checked then.
                if (await SendAsync(_keys.End(writes: false), trustsSingleRead: !hasReturned).ConfigureAwait(false))
                    throw;
            }

            if (attempt >= _keys.AttemptsMax)
                throw new AkkaKvConflictException(StrongErrors.Conflicts(attempt));

            // The caller keeps its turns, so its whole process pauses. Random pauses keep the processes from meeting again.
            TimeSpan worked = Stopwatch.GetElapsedTime(began) - caller.TakeWaitedTime();
            double millis = Math.Min(Math.Max(1, worked.TotalMilliseconds) * Math.Pow(2, attempt), PauseMax.TotalMilliseconds);
            await Task.Delay(TimeSpan.FromMilliseconds(millis * Random.Shared.NextDouble()), cancellation).ConfigureAwait(false);
        }
    }

    // Reads of different instants can cause any exception of the function, and a refusal of the commit. They do not cause an outage.
    // After any other exception of the commit it may have taken effect, so the function must not run again.
    private bool MayComeFromReads(Exception failure, bool isOfCommit) => !cancellation.IsCancellationRequested
        && (isOfCommit ? failure is AkkaKvRequestException : failure is not AkkaKvUnavailableException);

    private async Task<StepResult> ReadAsync(EntryKey key)
    {
        await _caller.EnterAsync(key, cancellation).ConfigureAwait(false);
        var request = new StrongRequest(key.Bucket, [new StrongStep(StepKind.Get, key.Name)]) { Timeout = _keys.Timeout };
        return (await client.ExecuteAsync(request, cancellation).ConfigureAwait(false)).Value.Steps[0];
    }

    /// <returns>False after a conflict.</returns>
    private async Task<bool> SendAsync(StrongStep[] steps, bool trustsSingleRead)
    {
        // A single read was true at its instant.
        if (steps is [] || (trustsSingleRead && steps is [{ Kind: StepKind.Check }]))
            return true;
        StrongRequest request = new StrongRequest(steps[0].Bucket!, steps) { Timeout = _keys.Timeout }.InFirstBucket();
        StrongResult result = (request.IsRead || !UsesId
            ? await client.ExecuteAsync(request, cancellation).ConfigureAwait(false)
            : await RequestId.SendAsync(client.Clock, id => CommitAsync(request with { Id = id })).ConfigureAwait(false)).Value;
        foreach ((StrongStep step, StepResult found) in steps.Zip(result.Steps))
        {
            if (result.Succeeded ? step.WritesKey : step.IfVersion is { } read && read != found.Version)
                _caller.NoteChanged(request.KeyOf(step), isConflict: !result.Succeeded);
        }

        return result.Succeeded;
    }

    // Only a result ends an unknown outcome: a later refusal does not undo the request that may have run.
    private async ValueTask<KvResult<StrongResult>> CommitAsync(StrongRequest request)
    {
        KvError? unknown = null;
        for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(RepetitionPause, cancellation).ConfigureAwait(false))
        {
            KvResult<StrongResult> result = await client.ExecuteAsync(request, cancellation).ConfigureAwait(false);
            if (result.Error is not { } error)
                return result;
            unknown = error.Outcome == KvOutcome.Indeterminate ? error : unknown;
            if (unknown is null || !error.Retryable || Stopwatch.GetElapsedTime(began) > RepetitionsTime)
                return unknown ?? error;
        }
    }
}
