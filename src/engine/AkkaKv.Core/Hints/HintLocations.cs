using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Hints;

/// <summary>The destinations of one partition's hints: the target, or the owners when the target is no owner any more.</summary>
/// <remarks>
/// 1. A target that owns the partition in one half of the ring gets its hints alone.
/// 2. A target that is still a member may hold more than the ring says, because a request may name a larger N. It gets the
///    hints of such requests and of keys that it holds, and the owners get all. With the other hints it would get copies that no
///    node owns, after it has cleared the partition.
/// 3. A target that is no member gets nothing, and the owners get all: a write may have been acknowledged because of the hint,
///    and reads go to the owners.
/// </remarks>
internal sealed class HintLocations(int partition, RingSnapshot ring)
{
    /// <summary>The epoch of the ring that the destinations come from.</summary>
    public long Epoch => ring.Epoch;

    /// <summary>All nodes that must acknowledge a hint before it is removed; the target is first if it is among them.</summary>
    public NodeId[] Of(NodeId target)
    {
        if (IsOwner(target))
            return [target];
        NodeId[] owners = JointOwners.Of(ring, partition).Except(target);
        return ring.HasInEitherHalf(target) ? [target, .. owners] : owners;
    }

    /// <summary>
    /// The reachable members that can store this node's hints for the target, owners of the partition first. Empty unless this
    /// node is in no ring any more: before it leaves it hands its hints over, because the target may never come back.
    /// </summary>
    public IReadOnlyList<NodeId> SuccessorsOf(NodeId self, NodeId target, ReachabilitySnapshot known)
    {
        if (ring.Second is not null || ring.IsMember(self))
            return [];
        IEnumerable<NodeId> members = ring.OwnersOf(partition).Union(ring.MembersInOrder.Select(static member => member.Node));
        return [.. members.Where(member => member != target && known.IsReachable(member))];
    }

    /// <summary>
    /// The reachable owners, which get what is handed over as well. Two nodes that leave may choose the same successor, and what
    /// was on two disks must not end on one.
    /// </summary>
    public IReadOnlyList<NodeId> OwnersAmong(ReachabilitySnapshot known, NodeId but) =>
        [.. ring.OwnersOf(partition).Where(owner => owner != but && known.IsReachable(owner))];

    /// <summary>Whether the node owns the partition in one half of the ring.</summary>
    public bool IsOwner(NodeId node) => ring.OwnsInEitherHalf(node, partition);

    /// <summary>The same by another N; false for 0.</summary>
    public bool IsOwner(NodeId node, int n) => n > 0 && JointOwners.Of(ring, partition, Math.Min(n, ObjectBounds.OwnersMax)).Contains(node);
}
