using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>
/// The members that this node believes to be reachable. An opinion that corrects itself and never changes the membership.
/// </summary>
/// <param name="Version">Grows with each change of opinion.</param>
/// <param name="Reachable">The reachable members, including this node.</param>
public sealed record ReachabilitySnapshot(long Version, IReadOnlySet<NodeId> Reachable)
{
    public bool IsReachable(NodeId node) => Reachable.Contains(node);
}
