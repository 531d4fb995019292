using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Eviction;

/// <summary>The buckets that a node evicts from.</summary>
public enum EvictionScope
{
    /// <summary>Those with an agreed size.</summary>
    Caches,

    /// <summary>When it lacks space, all other ordinary buckets too.</summary>
    AllBuckets,
}

/// <summary>Keeps the caches of one event loop within their sizes and the node's space. See ADR 157.</summary>
/// <remarks>
/// It only chooses keys. Each leaves by a client's delete, so a wrong choice costs a miss and never shows an older value.
/// The first owner of a partition acts first. Each further owner acts at a higher mark, because those before it may lack keys after an
/// absence, or have more space. So all owners learn of each use.
/// </remarks>
internal sealed class EvictionActor(EvictionScope scope, GatewayOptions gateway) : Actor
{
    // What each rank adds to the mark. The reserve above a node's limit leaves less room than a bucket's size does.
    private const double SizeStep = 0.06;
    private const double SpaceStep = 0.02;

    // An event loop with less than this share of its part of the node's keys makes space one step later.
    private const double SmallLoopShare = 0.9;

    // The store only estimates what an eviction frees, so a large shortage is met in steps.
    private const double ExcessShareMax = 0.125;

    private const int BatchKeysMax = 256;
    private const long ReviewBytesMax = 64 << 10;

    private static readonly TimeSpan ReviewInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SearchPause = TimeSpan.FromMilliseconds(1);

    // The uses of this time share a message to each owner.
    private static readonly TimeSpan ReportDelay = TimeSpan.FromMilliseconds(10);

    private readonly EvictionWindow[] _windows = [.. Enumerable.Range(0, RankedPartitions.Ranks).Select(static _ => new EvictionWindow())];
    private readonly UnmetBytes _aboveSizes = new();

    // Their names are those of the present generations.
    private (string Bucket, long Bytes)[] _caches = [];

    // Null until the ring and the reachability are known, and while no bucket evicts.
    private (RankedPartitions AsLeader, RankedPartitions[] OfCaches)? _ranks;
    private RingSnapshot? _ring;
    private ReachabilitySnapshot? _reachability;

    // Those of the ring; null until a key is evicted in it.
    private GroupMap? _groups;
    private TimerId? _timer;
    private bool _awaitsPages;

    private bool HasWork => _caches.Length > 0 || scope == EvictionScope.AllBuckets;

    public override void Start(IActorContext context)
    {
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged changed: OnRing(context, changed.Ring); break;
            case ReachabilityChanged changed: OnReachability(context, changed.Snapshot); break;
            case StoreEvictionDue: Review(context); break;
            case PagesDue: _awaitsPages = false; Review(context); break;
            case ReviewDue: OnReviewDue(context); break;
            case EvictionEnded ended: OnEnded(context, ended); break;
            case UsesNoted: context.StartTimer(ReportDelay, new ReportDue()); break;
            case ReportDue: ReportUses(context); break;
            case KeysUsed used when _ring is not null: UseReports.Receive(context, used, _ring, gateway.Gateways); break;
            case KeysUsed: break; // No key is tracked before the first ring.
            default: throw new InvariantException($"the eviction does not handle {message.GetType().Name}");
        }
    }

    private static IEvictionIndex IndexOf(IActorContext context) => context.Store.Eviction!;

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        (string Bucket, long Bytes)[] caches =
        [
            .. from entry in ring.Buckets.Entries
               where entry.Settings?.EvictAboveBytes is not null
               select (ring.Buckets.StoredNameOf(entry.Name), entry.Settings!.EvictAboveBytes!.Value),
        ];
        (bool isChanged, _ring, _groups, _caches) = (_ring is null || !caches.SequenceEqual(_caches), ring, null, caches);
        KeyUses.Of(context).Buckets = HasWork ? ring.Buckets : null;
        Rank(context);
        if (!isChanged)
            return;
        IndexOf(context).Track([.. caches.Select(static cache => cache.Bucket)], tracksAll: scope == EvictionScope.AllBuckets);
        if (_timer is { } earlier)
            context.CancelTimer(earlier);
        OnReviewDue(context);
    }

    private void OnReachability(IActorContext context, ReachabilitySnapshot reachability)
    {
        _reachability = reachability;
        Rank(context);
        Review(context);
    }

    // Commands go to the leader. Plain requests prefer the first owners, and a bucket's own N may leave out the others.
    private void Rank(IActorContext context)
    {
        _ranks = null;
        _aboveSizes.Forget();
        if (_ring is not { } ring || _reachability is not { } reachability || !HasWork)
            return;
        RankedPartitions asLeader = By(partition => LeaderOrder.Of(ring, partition));
        _ranks = (asLeader, Array.ConvertAll(_caches, cache => Of(StoreKey.BucketOf(cache.Bucket))));

        RankedPartitions Of(string bucket) => RedisDatabases.TakesCommands(bucket)
            ? asLeader
            : By(partition => [.. ring.OwnersOf(partition).Take(gateway.DefaultsOf(bucket).N ?? int.MaxValue)]);

        RankedPartitions By(Func<int, NodeId[]> owners) => RankedPartitions.Of(context.Self, gateway.Gateways, ring, reachability, owners);
    }

    // The keys that the search has not found yet are the coldest, but those that it has found may already be too many.
    private void OnReviewDue(IActorContext context)
    {
        bool isSearching = IndexOf(context).Search();
        if (isSearching)
            _aboveSizes.Forget();
        _timer = isSearching || HasWork ? context.StartTimer(isSearching ? SearchPause : ReviewInterval, new ReviewDue()) : null;
        Review(context);

        // A full inbox may have dropped the notice of the first use.
        ReportUses(context);
    }

    private void ReportUses(IActorContext context)
    {
        if (KeyUses.Of(context).Take() is [_, ..] keys && _reachability is { } reachability)
            UseReports.Send(context, keys, _ring!, reachability);
    }

    private void OnEnded(IActorContext context, EvictionEnded ended)
    {
        _windows[ended.Rank].OnEnded(ended, context.Now);
        Review(context);
    }

    private void Review(IActorContext context)
    {
        IEvictionIndex index = IndexOf(context);
        index.Lag = EvictionLag.None;

        // A store that has failed would never show the effect of a delete.
        if (_ranks is not var (asLeader, ofCaches) || context.Store.IsReadOnly)
            return;

        // No live key may leave in the place of an expired one.
        if (!index.TrySetExpiredAside(context.ClusterNow.ToUnixTimeMilliseconds()))
        {
            context.StartTimer(SearchPause, new StoreEvictionDue());
            return;
        }

        (long reviewBytes, long aboveSizes) = (ReviewBytesMax, 0);
        for (int at = 0; at < _caches.Length; at++)
        {
            aboveSizes += Shrink(context, _caches[at].Bucket, ofCaches[at], (double)_caches[at].Bytes / _ring!.Partitions);
            reviewBytes = Math.Min(reviewBytes, _caches[at].Bytes / _ring.Partitions);
        }

        // The reserve above the node's limit is too small to wait for a rise.
        bool lagsForSpace = MakeSpace(context, asLeader), lagsForSize = _aboveSizes.HaveRisenTo(aboveSizes);
        index.Lag = lagsForSpace ? EvictionLag.Space : lagsForSize ? EvictionLag.Size : EvictionLag.None;
        index.NotifyAfter(reviewBytes, context.Self);
    }

    /// <returns>Whether new writes must wait for the evictions.</returns>
    private bool MakeSpace(IActorContext context, RankedPartitions ranked)
    {
        IEvictionIndex index = IndexOf(context);
        if (index.ExcessShare is not (> 0 and var excess) || ranked.All.Count == 0)
            return false;

        // The store's figures still include the keys whose deletes are under way, and the pages of deleted ones.
        long held = index.SizeOf(bucket: null, ranked.All).Bytes + _windows.Sum(static window => window.UnderWay.Bytes);

        // The event loop whose deletes end first would meet each excess alone, and so lose all its keys.
        double step = held < SmallLoopShare * ranked.ShareOfNode * index.BytesOfNode ? SpaceStep : 0;
        double share = Math.Min(excess - step - ((double)index.FreeingBytes / Math.Max(1, held)), ExcessShareMax);
        if (Shrink(context, bucket: null, ranked, held * (1 - share) / ranked.All.Count) > 0)
            return true;

        // A few large values fill the reserve before they fill a window. The end of a sweep causes no review.
        bool lags = excess > ExcessShareMax && (index.FreeingBytes > 0 || Array.Exists(_windows, static one => one.UnderWay.Keys > 0));
        if (lags && !_awaitsPages)
            context.StartTimer(SearchPause, new PagesDue());
        _awaitsPages |= lags;
        return lags;
    }

    /// <param name="bucket">Null makes space in all buckets. One bucket keeps its last key, which may exceed a whole share.</param>
    /// <returns>The bytes that a full window has left over.</returns>
    private long Shrink(IActorContext context, string? bucket, RankedPartitions ranked, double bytesPerPartition)
    {
        (double step, int keptKeys) = bucket is null ? (SpaceStep, 0) : (SizeStep, 1);
        long unmet = 0;
        for (int rank = 0; rank < RankedPartitions.Ranks; rank++)
        {
            TrackedSize size = IndexOf(context).SizeOf(bucket, ranked[rank]);
            long bytes = size.Bytes - long.CreateSaturating(bytesPerPartition * ranked[rank].Count * (1 + (rank * step)));
            for (long keys = Math.Min(size.Keys - keptKeys, _windows[rank].RoomAt(context.Now)); bytes > 0 && keys > 0;)
            {
                List<StoreKey> taken = [];
                long freed = IndexOf(context).TakeColdest(bucket, ranked[rank], new(Math.Min(keys, BatchKeysMax), bytes), taken);
                (keys, bytes) = (keys - taken.Count, bytes - freed);
                Delete(context, taken, new EvictionEnded(rank, new TrackedSize(taken.Count, freed)));
            }

            unmet += _windows[rank].IsFull ? Math.Max(0, bytes) : 0;
        }

        return unmet;
    }

    private void Delete(IActorContext context, List<StoreKey> keys, EvictionEnded ended)
    {
        Invariant.Require(keys.Count > 0, "the index has the keys that it counts", ended.Rank);
        _windows[ended.Rank].OnBegun(ended.Size);

        // A delete names no generation, so that of a retired key would remove its successor. The purge takes retired keys.
        keys.RemoveAll(_ring!.Buckets.IsRetired);
        context.Spawn(ActorRole.Request, new EvictionCoordinator(keys, _groups ??= new GroupMap(_ring), ended, context.Self));
    }

    private sealed record ReviewDue : Message;

    private sealed record ReportDue : Message;

    private sealed record PagesDue : Message;
}
