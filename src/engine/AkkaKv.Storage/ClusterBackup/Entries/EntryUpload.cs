using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Backup.Entries;

/// <summary>One upload, which replaces all values of a key at once or not at all. See ADR 106.</summary>
internal sealed class EntryUpload(IKeyValueStore store, OwnerReads reads, WriteQuorum quorum, ProgressLine progress, KeyValues entry)
{
    private const int AttemptsMax = 3;

    // The other owners fetch the value after the commit. Its repetitions wait for them: 512 MiB take minutes on a slow link.
    private const int CommitAttemptsMax = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ulong _id = (ulong)Random.Shared.NextInt64();
    private int _steps;

    public async Task<KvError?> BeginAsync(CancellationToken cancellation) =>
        (await SendAsync(new UploadStep(UploadVerb.Begin, _id, 0), cancellation)).Error;

    /// <summary>Sends the values, and commits them.</summary>
    /// <returns>The receipt counts the values that have not expired.</returns>
    public async Task<KvResult<WriteReceipt>> CompleteAsync(CancellationToken cancellation)
    {
        IAsyncEnumerable<ValueContent> pieces =
            entry.Pieces?.Select(static piece => new ValueContent(piece, ContentTypes.Update, 0)) ?? AsyncEnumerable.Empty<ValueContent>();
        await foreach (var content in entry.Values.Select(ContentOf).ToAsyncEnumerable().Concat(pieces).WithCancellation(cancellation))
        {
            if ((await SendAsync(new UploadStep(UploadVerb.Add, _id, ++_steps) { Content = content }, cancellation)).Error is { } error)
                return error;
            progress.Update($"{entry.Key}: sent {Shown.Count(_steps)} pieces");
        }

        var commit = new UploadStep(UploadVerb.Commit, _id, ++_steps) { FencingToken = entry.FencingToken };
        return await SendAsync(commit, cancellation);
    }

    // A later time of writing counts as now.
    private static ValueContent ContentOf(PutRequest value) => new(
        value.Value,
        value.ContentType,
        value.WrittenAt?.ToUnixTimeMilliseconds() ?? ValueContent.LastMillis,
        value.ExpiresAt is { } end ? Math.Max(1, end.ToUnixTimeMilliseconds()) : 0);

    private async Task<KvResult<WriteReceipt>> SendAsync(UploadStep step, CancellationToken cancellation)
    {
        (PutRequest put, bool commits) = (step.ToPut(), step.Verb == UploadVerb.Commit);
        for (int attempt = 1; ; attempt++)
        {
            // The read brings the values of the other owners to the one that commits, so that it replaces them too.
            bool readsFirst = commits && !StrongNames.IsStrong(entry.Key.Bucket);
            KvResult<EntrySummary> present = readsFirst ? await reads.HeadAsync(entry.Key, cancellation) : default;
            put = put with { Context = present.ValueOrDefault?.Context };
            KvResult<WriteReceipt> sent =
                present.Error ?? await store.PutAsync(entry.Key, put, ValuePieces.Patient(quorum.Options), cancellation);
            if (sent.Error is not ({ Retryable: true } or { Outcome: KvOutcome.Indeterminate }))
                return sent;
            bool waitsForOwners = commits && sent.Error.Code != KvErrorCode.NotEnoughReplicas && !UploadErrors.IsUnknown(sent.Error);
            bool isLast = attempt >= (waitsForOwners ? CommitAttemptsMax : AttemptsMax);

            // A healthy owner that is still fetching the value also misses the deadline.
            if ((isLast || sent.Error.Code != KvErrorCode.QuorumNotReached) && await quorum.TryLowerAsync(sent.Error, cancellation))
                continue;
            if (isLast)
                return sent;
            await progress.WaitAsync($"retrying {entry.Key}: {sent.Error.Detail}", Pause, cancellation);
        }
    }
}
