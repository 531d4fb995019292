using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The latest status of each member that this node has received. Holds at most one status per member.</summary>
internal sealed class MemberStatuses
{
    private readonly SortedDictionary<NodeId, (TopologyPollResponse Status, TimeSpan At)> _received = [];
    private readonly SortedDictionary<NodeId, TimeSpan> _unreachableSince = [];

    // Members that were unreachable after their last status, so that another program may run there now.
    private readonly SortedSet<NodeId> _mayHaveRestarted = [];
    private ReachabilitySnapshot? _reachable;

    // When a member last became reachable.
    private TimeSpan _lastArrival;

    /// <summary>See <see cref="TopologyOptions.ClockAheadMax"/>.</summary>
    public TimeSpan ClockAheadMax { get; init; } = new TopologyOptions().ClockAheadMax;

    public IReadOnlyList<TopologyPollResponse> All => [.. _received.Values.Select(received => received.Status)];

    public TopologyPollResponse? Of(NodeId node) =>
        _received.TryGetValue(node, out (TopologyPollResponse Status, TimeSpan At) received) ? received.Status : null;

    /// <summary>
    /// The data directory that the node reported for this epoch; 0 when it has not. An older report may describe a lost
    /// disk.
    /// </summary>
    public ulong StoreIdOf(NodeId node, long epoch) => Of(node) is { } status && status.Epoch == epoch ? status.StoreId : 0;

    /// <summary>By how much the wall clock that the node reported is too far ahead of every other reachable member's.</summary>
    /// <param name="now">The monotonic clock.</param>
    /// <returns>Zero when it is not too far ahead.</returns>
    public TimeSpan ClockAhead(NodeId node, TimeSpan now)
    {
        long latest = 0;
        foreach (NodeId other in _received.Keys)
            latest = Math.Max(latest, other == node || !IsReachable(other) ? 0 : WallOf(other, now));
        var ahead = TimeSpan.FromMilliseconds(PeerClocks.AheadOf(latest, WallOf(node, now)));
        return ahead > ClockAheadMax ? ahead : TimeSpan.Zero;
    }

    /// <summary>The format level that the node's running process allows; null while it is unknown.</summary>
    public FormatLevel? FormatsOf(NodeId node) => CurrentOf(node)?.Formats;

    /// <summary>The status of the node's running process; null while it is unknown. An earlier one may name a lost directory.</summary>
    public TopologyPollResponse? CurrentOf(NodeId node) => _mayHaveRestarted.Contains(node) ? null : Of(node);

    public bool IsReachable(NodeId node) => _reachable?.IsReachable(node) ?? false;

    /// <summary>When the node became unreachable; null when it is reachable.</summary>
    public TimeSpan? UnreachableSince(NodeId node) => _unreachableSince.TryGetValue(node, out TimeSpan since) ? since : null;

    /// <summary>True when the node has been unreachable for so long, and no other member has come in that time.</summary>
    public bool IsAbsent(NodeId node, TimeSpan patience, TimeSpan now) =>
        now - UnreachableSince(node) >= patience && now - _lastArrival >= patience;

    public bool HasRespondedSince(NodeId node, TimeSpan when) =>
        _received.TryGetValue(node, out (TopologyPollResponse Status, TimeSpan At) received) && received.At >= when;

    // Members without ids report no clock.
    private long WallOf(NodeId node, TimeSpan now) =>
        _received.TryGetValue(node, out (TopologyPollResponse Status, TimeSpan At) received)
        && received.Status.Workers is { Count: > 0 } need
            ? need.NowMillis + (long)(now - received.At).TotalMilliseconds
            : 0;

    /// <returns>True when anything changed on which a decision may depend.</returns>
    public bool Take(TopologyPollResponse status, TimeSpan now)
    {
        TopologyPollResponse? before = Of(status.From);
        _received[status.From] = (status, now);
        _mayHaveRestarted.Remove(status.From);
        return before is null || before.Epoch != status.Epoch || before.EnteredEpoch != status.EnteredEpoch
            || before.StoreId != status.StoreId || before.Formats != status.Formats
            || before.Workers?.Process != status.Workers?.Process || before.Workers?.GivesUp != status.Workers?.GivesUp
            || before.Workers?.ByHand != status.Workers?.ByHand || before.Workers?.Layout != status.Workers?.Layout
            || before.Work.IsDone != status.Work.IsDone || before.Work.Epoch != status.Work.Epoch;
    }

    public void Take(ReachabilitySnapshot reachable, IReadOnlyList<RingMember> everyone, TimeSpan now)
    {
        _reachable = reachable;
        Watch(everyone, now);
    }

    /// <summary>Removes nodes that are no longer members, and records since when members are unreachable.</summary>
    public void Watch(IReadOnlyList<RingMember> everyone, TimeSpan now)
    {
        var present = new SortedSet<NodeId>(everyone.Select(member => member.Node));
        foreach (NodeId node in (NodeId[])[.. _received.Keys, .. _unreachableSince.Keys])
        {
            if (present.Contains(node))
                continue;
            _received.Remove(node);
            _unreachableSince.Remove(node);
        }

        foreach (NodeId node in present)
        {
            if (!IsReachable(node))
                _unreachableSince.TryAdd(node, now);
            else if (_unreachableSince.Remove(node))
                _lastArrival = now;
        }

        _mayHaveRestarted.IntersectWith(present);
        _mayHaveRestarted.UnionWith(_unreachableSince.Keys);
    }
}
