using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;

namespace AkkaKv.Core.Transfer;

/// <summary>Chooses the source of a partition: a reachable owner, preferably a near one that leaves it and serves few others.</summary>
internal sealed class SourceChoice
{
    private readonly SortedDictionary<NodeId, int> _chosen = [];
    private readonly SortedDictionary<NodeId, TimeSpan> _lostSince = [];
    private ReachabilitySnapshot? _reachability;

    public void Adopt(ReachabilitySnapshot reachability) => _reachability = reachability;

    public bool IsReachable(NodeId node) => _reachability is null || _reachability.IsReachable(node);

    /// <summary>The best source; null when none is reachable.</summary>
    /// <param name="except">A source that has failed: chosen only when there is no other.</param>
    public NodeId? Choose(PartitionFetch fetch, NodeId? except)
    {
        NodeId? best = null;
        foreach (NodeId source in fetch.Sources)
        {
            if (IsReachable(source) && source != except && (best is not { } before || IsBetter(fetch, source, before)))
                best = source;
        }

        if (best is null && except is { } failed && IsReachable(failed))
            best = failed;
        if (best is { } chosen)
            _chosen[chosen] = _chosen.GetValueOrDefault(chosen) + 1;
        return best;
    }

    /// <summary>An unreachable node, and for how long it has been unreachable; none when all are reachable.</summary>
    public Reason Lost(IEnumerable<NodeId> nodes, TimeSpan now)
    {
        foreach (NodeId node in nodes)
        {
            if (IsReachable(node))
                _lostSince.Remove(node);
            else if (_lostSince.TryAdd(node, now) || _lostSince.ContainsKey(node))
                return NodeReasons.UnreachableFor(node.Name, (long)(now - _lostSince[node]).TotalSeconds);
        }

        return Reason.None;
    }

    private bool IsBetter(PartitionFetch fetch, NodeId source, NodeId before)
    {
        if (fetch.Far.Contains(source) != fetch.Far.Contains(before))
            return fetch.Far.Contains(before);
        bool leaves = fetch.Leaving.Contains(source);
        if (leaves != fetch.Leaving.Contains(before))
            return leaves;
        return _chosen.GetValueOrDefault(source) < _chosen.GetValueOrDefault(before);
    }
}
