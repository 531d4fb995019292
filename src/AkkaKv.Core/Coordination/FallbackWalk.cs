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
}
