using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// Hands out the fallbacks of one request: the nodes that follow the owners on the key's walk and are believed reachable, each
/// at most once.
/// </summary>
/// <remarks>A mutable part of its request: never copy it.</remarks>
internal struct FallbackWalk(RequestPlan plan)
{
    private int _next;
    private NodeId[] _taken = [];

    /// <returns>False when no fallback is left.</returns>
    public bool TryTake(out NodeId node)
    {
        while (_next < plan.Fallbacks.Count)
        {
            node = plan.Fallbacks[_next++];
            if (plan.CanStandIn(node))
                return true;
        }

        node = default;
        return false;
    }

    /// <summary>As <see cref="TryTake"/>, to hold a write for the owner of a rank.</summary>
    public bool TryTakeFor(int rank, out NodeId node)
    {
        if (!plan.WritesByDatacenter)
            return TryTake(out node);
        foreach (NodeId fallback in plan.Fallbacks)
        {
            if (_taken.Contains(fallback) || !DatacenterQuorum.MayReplace(plan, fallback, rank))
                continue;
            (node, _taken) = (fallback, [.. _taken, fallback]);
            return true;
        }

        node = default;
        return false;
    }
}
