using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Runs;

/// <summary>What one event loop knows of a node, which may be its own.</summary>
internal sealed class Peer(NodeId node)
{
    // The response that would end a silence may have been lost.
    private static readonly TimeSpan SilenceKept = TimeSpan.FromSeconds(5);

    public NodeId Node => node;

    /// <summary>Every node has its first loop, whose response has the true number.</summary>
    public int Loops { get; set; } = 1;

    /// <summary>When a read was sent that has no response yet, and is late; null for none.</summary>
    public TimeSpan? SilentSince { get; set; }

    /// <summary>When it last left an operation of any partition without a response.</summary>
    public TimeSpan DoubtedAt { get; set; } = TimeSpan.MinValue;

    public TimeSpan SilenceAt(TimeSpan now) => SilentSince is { } since && now - since < SilenceKept ? now - since : TimeSpan.Zero;
}

/// <summary>The way to the primary of a partition, in one term.</summary>
internal sealed class PrimaryRoute(int partition, PrimaryResponse found, Peer peer, TimeSpan now)
{
    // Two monotonic clocks drift apart by less than one part in so many. NTP corrects each by at most half of that.
    private const int DriftParts = 1000;

    private static readonly TimeSpan DriftMax = TimeSpan.FromMilliseconds(5);

    private TimeSpan _clockOffset = found.Now - now;

    public int Partition => partition;

    public OrderRoute Way { get; } = found.Route;

    public ulong Term { get; } = found.Term;

    public Peer Peer => peer;

    /// <summary>The partition's event loop at the primary.</summary>
    public int Loop { get; } = partition % found.Loops;

    public Address Batches => new(peer.Node, ActorRole.Batches, (ulong)Loop);

    public TimeSpan HeardAt { get; private set; } = now;

    /// <summary>At most the primary's monotonic clock minus this node's, so that a deadline is too early rather than too late.</summary>
    public TimeSpan ClockOffsetAt(TimeSpan own) => _clockOffset - new TimeSpan((own - HeardAt).Ticks / DriftParts);

    public bool SharesLoopWith(PrimaryRoute other) => Peer == other.Peer && Loop == other.Loop;

    // A slow response shows too small an offset.
    public void OnHeard(TimeSpan own, TimeSpan primary)
    {
        TimeSpan least = ClockOffsetAt(own) - DriftMax;
        (HeardAt, _clockOffset) = (own, primary - own > least ? primary - own : least);
    }
}

/// <summary>The routes of one event loop to the primaries of all partitions.</summary>
internal sealed class RouteTable
{
    // After this time a route in use is compared with better ones, and an unused one is quiet.
    private static readonly TimeSpan ReviewPeriod = TimeSpan.FromSeconds(5);

    // The drift of the clocks would take too much of a write's time after that.
    private static readonly TimeSpan QuietTimeMax = TimeSpan.FromMinutes(10);

    // A search lasts this much longer than its request needs, so that the next requests need not prolong it.
    private static readonly TimeSpan SearchMargin = TimeSpan.FromMilliseconds(50);

    // The primary responds by the deadline. This margin only matters when that response is lost.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    // Each operation that follows a silent one could have an unknown outcome too.
    private static readonly TimeSpan NearSilenceMax = TimeSpan.FromMilliseconds(300);

    private readonly Dictionary<NodeId, Peer> _peers = [];
    private Entry[] _entries = [];

    public RingSnapshot Ring { get; private set; } = null!;

    public ReachabilitySnapshot Reachability { get; private set; } = null!;

    public IReadOnlySet<NodeId> Reachable => Reachability.Reachable;

    public bool IsKnown => Ring is not null && Reachability is not null;

    /// <summary>The transactions of this event loop need each <see cref="RouteResponse"/> too.</summary>
    public bool AreStepsWaiting { get; set; }

    public void Adopt(RingSnapshot ring, ReachabilitySnapshot reachability)
    {
        (Ring, Reachability) = (ring, reachability);
        foreach (ref Entry entry in _entries.AsSpan())
        {
            (entry.ReviewAt, entry.Owners) = (TimeSpan.Zero, null);
            if (entry.Route is { } route && IsCut(route))
                entry.Route = null;
        }
    }

    /// <summary>That of the present route; 0 without one.</summary>
    public ulong TermOf(int partition) => EntryOf(partition).Route?.Term ?? 0;

    public bool IsCut(PrimaryRoute route) => !Reachability.IsReachable(route.Way.Via ?? route.Way.Owner);

    /// <param name="deadline">The end of the caller's wait.</param>
    /// <param name="isRead">A read can be repeated, so it may try an old route.</param>
    /// <returns>Null while the partition searches.</returns>
    public PrimaryRoute? Find(IActorContext context, StoreKey key, TimeSpan deadline, bool isRead)
    {
        (int partition, TimeSpan now) = (Ring.PartitionOf(key), context.Now);
        ref Entry entry = ref EntryOf(partition);
        PrimaryRoute? route = entry.Route is { } known && (isRead || CarriesWrites(known, now)) ? known : null;
        if (route is null ? deadline <= entry.SearchesUntil : now < entry.ReviewAt)
            return route;
        entry.SearchesSince = now < entry.SearchesUntil ? entry.SearchesSince : now;
        (entry.ReviewAt, entry.SearchesUntil) = (now + ReviewPeriod, deadline + SearchMargin);
        var order = new Address(context.Self.Node, ActorRole.Order, (ulong)partition);
        context.Send(order, new RouteRequest(entry.SearchesUntil, context.Self with { Role = ActorRole.Runs }));
        return route;
    }

    /// <summary>For how long the last primary of a key has been silent, or the search for one has lasted.</summary>
    public TimeSpan DelayOf(StoreKey key, TimeSpan now)
    {
        ref Entry entry = ref EntryOf(Ring.PartitionOf(key));
        TimeSpan silence = entry.Last?.SilenceAt(now) ?? TimeSpan.Zero;
        return entry.Route is null && now - entry.SearchesSince > silence ? now - entry.SearchesSince : silence;
    }

    public void OnFound(IActorContext context, RouteResponse response)
    {
        ref Entry entry = ref EntryOf(response.Partition);
        (entry.Route, entry.ReviewAt, entry.SearchesUntil) = (null, context.Now + ReviewPeriod, TimeSpan.Zero);
        if (response.Primary is not { } found)
            return;
        Peer peer = PeerOf(found.Route.Owner);
        (peer.Loops, entry.Last, entry.Route) = (found.Loops, peer, new PrimaryRoute(response.Partition, found, peer, context.Now));
    }

    public void OnEnded(RouteEnded ended)
    {
        if (EntryOf(ended.Partition).Route is { } route && route.Way.Owner == ended.Term.Primary && route.Term <= ended.Term.Term)
            Forget(route);
    }

    /// <summary>Judges an operation without a response, and forgets its route if the primary is silent.</summary>
    public (bool IsLate, bool IsLost) Review(PrimaryRoute route, TimeSpan sentAt, TimeSpan deadline, TimeSpan now)
    {
        TimeSpan silenceMax = NearSilenceMax + (2 * Ring.FarPatience);
        (bool isLate, bool isLost) = (now - sentAt > silenceMax, IsCut(route) || now >= deadline + Grace);
        if (isLost || (isLate && now - route.HeardAt > silenceMax))
            Doubt(route, now);
        return (isLate, isLost);
    }

    /// <summary>The primary is silent. Writes to its quiet partitions then search first too.</summary>
    public void Doubt(PrimaryRoute route, TimeSpan now)
    {
        route.Peer.DoubtedAt = now;
        Forget(route);
    }

    /// <summary>Does nothing if a search has replaced the route.</summary>
    public void Forget(PrimaryRoute route)
    {
        if (_entries[route.Partition].Route == route)
            _entries[route.Partition].Route = null;
    }

    /// <summary>The reachable owners that reads ask: this node first, and the others in an order that many partitions share.</summary>
    public Peer[] OwnersOf(IActorContext context, int partition) => EntryOf(partition).Owners ??= FindOwners(context.Self.Node, partition);

    /// <summary>The votes that an operation asks for. The primary raises them to a majority.</summary>
    public (int W, bool NeedsEachDatacenter) VotesOf(IActorContext context, in Quorum quorum, OrderedOperation operation, int partition)
    {
        // A bucket whose writes need each datacenter can still be read in a transaction while one of them is away.
        bool isEach = quorum.Named.W == Quorums.Each;
        if (operation is CommandOperation { IsRead: true } || (isEach && operation.IsReadingStep))
            return (quorum.R, false);

        // They also stand for a write's read: with a larger R, unordered writes may be on fewer owners.
        int w = quorum.VotesIn(Ring);
        return (quorum.R <= w ? w : Math.Clamp(OwnersOf(context, partition).Length, w, quorum.R), isEach && Ring.HasFarLinks);
    }

    public Peer PeerOf(NodeId node) => _peers.TryGetValue(node, out Peer? peer) ? peer : _peers[node] = new Peer(node);

    // A write to a lost primary has an unknown outcome, while a search only takes time. The failure detector watches no detour.
    private static bool CarriesWrites(PrimaryRoute route, TimeSpan now) => now - route.HeardAt <= ReviewPeriod
        || (route.Way.Via is null && route.HeardAt > route.Peer.DoubtedAt && now - route.HeardAt <= QuietTimeMax);

    private Peer[] FindOwners(NodeId self, int partition) =>
        [.. PrimaryOrder.Of(Ring, partition).Where(Reachability.IsReachable)
            .OrderBy(owner => (owner != self, !Ring.AreNear(owner, self))).Select(PeerOf)];

    // A loop without ordered writes has no table.
    private ref Entry EntryOf(int partition)
    {
        if (_entries.Length == 0)
            _entries = new Entry[Ring.Partitions];
        return ref _entries[partition];
    }

    private record struct Entry(
        PrimaryRoute? Route, Peer? Last, Peer[]? Owners, TimeSpan ReviewAt, TimeSpan SearchesSince, TimeSpan SearchesUntil);
}
