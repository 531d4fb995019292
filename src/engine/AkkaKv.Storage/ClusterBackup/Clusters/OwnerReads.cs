using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Backup.Clusters;

/// <summary>
/// Reads that wait for all reachable owners. R owners may miss a value: a sloppy write may be on one owner until its hints arrive, and an
/// owner may be refilling its disk.
/// </summary>
/// <remarks>A user who may not see the ring asks all owners, and one fewer after each failure, with a warning.</remarks>
internal sealed class OwnerReads(IBackupCluster cluster, ProgressLine progress)
{
    private static readonly RequestOptions Strict = new(Mode: QuorumMode.Strict);

    /// <summary>Without the ring, an owner counts as away for this time. Each check can cost a read its whole deadline.</summary>
    private static readonly TimeSpan AbsenceAssumed = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, QuorumReport> _quorums = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Lazy<Task<int?>>> _lowWs = new(StringComparer.Ordinal);
    private volatile int _unreachable;
    private volatile int _members = int.MaxValue;
    private volatile bool _isRingHidden;
    private volatile bool _hasDatacenters;
    private volatile RingInfo? _ring;
    private long _failedAt;

    /// <summary>The quorums of writes need a <see cref="RefreshAsync"/>: the ring is unknown, or a member may have returned.</summary>
    public bool NeedsRing => _ring is null || _unreachable > 0;

    public Task<KvResult<EntrySnapshot>> GetAsync(EntryKey key, CancellationToken cancellation) =>
        ReadAsync(key, options => cluster.GetStoredAsync(key, options, cancellation), cancellation);

    public Task<KvResult<ValueSnapshot>> OpenAsync(EntryKey key, CancellationToken cancellation) =>
        ReadAsync(key, options => cluster.Store.OpenAsync(key, "", options, cancellation), cancellation);

    public Task<KvResult<EntrySummary>> HeadAsync(EntryKey key, CancellationToken cancellation) =>
        ReadAsync(key, options => cluster.Store.HeadAsync(key, options, cancellation), cancellation);

    /// <summary>The quorum of a restored key: a majority of its owners, which every ordered read meets. Fallbacks do not count.</summary>
    /// <remarks>Reads may rely on more owners, as with R = 1 or in several datacenters. It then includes the reachable ones.</remarks>
    /// <param name="ownersMax">Limits the owners beyond a majority.</param>
    public async Task<KvResult<RequestOptions>> WriteQuorumAsync(EntryKey key, int ownersMax, CancellationToken cancellation)
    {
        if (StrongNames.IsStrong(key.Bucket))
            return RequestOptions.Default;
        (QuorumReport? usual, KvError? error) = await QuorumOfAsync(key, cancellation);
        if (usual is null)
            return error ?? (KvResult<RequestOptions>)Strict;
        int owners = Math.Min(usual.N, _members);
        int forReads = _hasDatacenters ? owners : usual.Overlapping ? owners - usual.Needed + 1 : 0;
        int available = Math.Min(ownersMax, owners - AbsentOwnersOf(key, owners));
        int least = (owners / 2) + 1;
        if (available < least && await _lowWs.GetOrAdd(key.Bucket, name => new(() => WOfAsync(name, least, cancellation))).Value is { } w)
            least = Math.Max(w, available);
        return Strict with { W = Math.Max(least, Math.Min(forReads, available)) };
    }

    /// <summary>Learns the size of a cluster whose ring is hidden.</summary>
    public void OnWriteFailed(KvError error)
    {
        // No node is named if the cluster has fewer members than that.
        if (error is { Code: KvErrorCode.NotEnoughReplicas, Nodes: null or [], Needed: int needed and > 1 })
            _members = Math.Min(_members, needed - 1);
    }

    /// <summary>Reads keys of one bucket in one request. After an error, <see cref="HeadAsync"/> tries fewer owners.</summary>
    public async Task<IReadOnlyList<KvResult<EntrySummary>>> HeadManyAsync(IReadOnlyList<EntryKey> keys, CancellationToken cancellation)
    {
        QuorumReport? usual = StrongNames.IsStrong(keys[0].Bucket) ? null : (await QuorumOfAsync(keys[0], cancellation)).Usual;
        int owners = Math.Min(usual?.N ?? 0, _members) - _unreachable;
        return await cluster.HeadManyAsync(keys, owners > usual?.Needed ? Strict with { R = owners } : Strict, cancellation);
    }

    /// <summary>Counts the members that are away. Call it before each batch of reads.</summary>
    public async Task RefreshAsync(CancellationToken cancellation)
    {
        if (_isRingHidden)
        {
            if (progress.Time.GetElapsedTime(Interlocked.Read(ref _failedAt)) > AbsenceAssumed)
                _unreachable = 0;
            return;
        }

        KvResult<RingInfo> ring = await cluster.Diagnostics.RingAsync(cancellation);
        _isRingHidden = ring.Error is { Code: KvErrorCode.Forbidden };
        if (_isRingHidden)
            return;
        IReadOnlyList<MemberInfo> members = ring.Value.Members;
        (_members, _unreachable) = (members.Count, members.Count(static member => !member.Reachable));
        (_ring, _hasDatacenters) = (ring.Value, members.Any(member => member.Datacenter != members[0].Datacenter));
    }

    /// <returns>The bucket's W if its user has chosen one below a majority; else null.</returns>
    private async Task<int?> WOfAsync(string bucket, int majority, CancellationToken cancellation)
    {
        if ((await cluster.Store.Buckets.GetAsync(bucket, cancellation)).ValueOrDefault is not { W: > 0 and var w } || w >= majority)
            return null;
        progress.Announce($"warning: keys of {bucket} lack a majority of their owners, and are written with its W of {w}");
        return w;
    }

    private int AbsentOwnersOf(EntryKey key, int owners)
    {
        if (_unreachable == 0 || _ring is not { } ring || !StoreKey.CanBe(key.Bucket, key.Name.Span))
            return 0;
        int partition = new Token(StoreKey.Of(key.Bucket, key.Name.Span).Hash).PartitionIn(ring.Partitions);
        return ring.Owners[partition].Take(owners).Count(name => ring.Members.Any(member => !member.Reachable && member.Name == name));
    }

    private async Task<KvResult<T>> ReadAsync<T>(
        EntryKey key, Func<RequestOptions, ValueTask<KvResult<T>>> read, CancellationToken cancellation)
        where T : class
    {
        QuorumReport? usual = StrongNames.IsStrong(key.Bucket) ? null : (await QuorumOfAsync(key, cancellation)).Usual;
        int all = Math.Min(usual?.N ?? 0, _members);
        for (int owners = all - _unreachable; owners > usual?.Needed; owners--)
        {
            KvResult<T> result = await read(Strict with { R = owners });
            if (result.Error is not { IsAccessDenied: false, Code: not KvErrorCode.CollectionTooLarge } error)
                return result;
            if (!_isRingHidden)
            {
                await RefreshAsync(cancellation);
                break;
            }

            // Any other failure says nothing about the owners of other keys.
            if (error.Code == KvErrorCode.NotEnoughReplicas)
                NoteAbsence(all - owners + 1, error.Nodes ?? []);
            else
                progress.Announce($"warning: {key} is read from fewer owners ({error.Slug}), so a recent write may be missed");
        }

        return await read(Strict);
    }

    // No node is named if the cluster has fewer members than N.
    private void NoteAbsence(int owners, IReadOnlyList<string> nodes)
    {
        Interlocked.Exchange(ref _failedAt, progress.Time.GetTimestamp());
        if (Interlocked.Exchange(ref _unreachable, owners) < owners && nodes.Count > 0)
        {
            progress.Announce(
                $"warning: keys are read from fewer owners, so recent writes may be missed. Unreachable: {string.Join(", ", nodes)}");
        }
    }

    private async Task<(QuorumReport? Usual, KvError? Error)> QuorumOfAsync(EntryKey key, CancellationToken cancellation)
    {
        if (_quorums.TryGetValue(key.Bucket, out QuorumReport? known))
            return (known, null);
        KvResult<EntrySummary> read = await cluster.Store.HeadAsync(key, Strict, cancellation);
        return (read.ValueOrDefault?.Quorum is { } found ? _quorums.GetOrAdd(key.Bucket, found) : null, read.Error);
    }
}
