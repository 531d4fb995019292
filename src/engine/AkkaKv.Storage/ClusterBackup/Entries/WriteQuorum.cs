using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>The W of one key. It falls by one with each missed quorum, down to a majority or its bucket's lower W.</summary>
internal sealed class WriteQuorum(OwnerReads reads, ProgressLine progress, EntryKey key)
{
    private int _ownersMax = int.MaxValue;
    private int? _voters;

    public RequestOptions Options { get; private set; } = RequestOptions.Default;

    /// <summary>Sets the <see cref="Options"/> of the next attempt.</summary>
    public async Task<KvError?> ChooseAsync(CancellationToken cancellation)
    {
        KvResult<RequestOptions> chosen = await reads.WriteQuorumAsync(key, _ownersMax, cancellation);
        Options = chosen.ValueOrDefault ?? Options;
        Options = Options.W > _voters ? Options with { W = _voters } : Options;
        return chosen.Error;
    }

    /// <returns>True when the next attempt needs fewer owners.</returns>
    public async Task<bool> TryLowerAsync(KvError error, CancellationToken cancellation)
    {
        // An ordered write in a bucket with a larger N waits only for the cluster's owners. Reads of that bucket include one of them.
        if (error is { Code: KvErrorCode.InvalidQuorum, Got: { } voters } && Options.W > voters)
        {
            _voters = voters;
            return true;
        }

        reads.OnWriteFailed(error);
        if (Options.W is not { } missed
            || error.Code is not (KvErrorCode.NotEnoughReplicas or KvErrorCode.QuorumNotReached or KvErrorCode.InsufficientStorage))
            return false;
        _ownersMax = missed - 1;
        if (await ChooseAsync(cancellation) is not null || Options.W >= missed)
            return false;

        // No node is named if the cluster has fewer members than W.
        if (error is not { Code: KvErrorCode.NotEnoughReplicas, Nodes: null or [] })
            progress.Announce($"warning: {key} is written to fewer owners ({error.Slug}), so a read may still show its old value");
        return true;
    }
}
