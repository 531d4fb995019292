using System.Text;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>The order in which the owners of a partition try to be its leader.</summary>
/// <remarks>It depends only on the set of owners. So partitions with the same owners share a leader, and with it their messages.</remarks>
public static class LeaderOrder
{
    /// <summary>The owners of an earlier datacenter come first.</summary>
    public static NodeId[] Of(RingSnapshot ring, int partition) =>
        [.. ring.DatacenterRanks.SelectMany(ranks => Of(ring.OwnersOf(partition).Slice(ranks.First, ranks.Count)))];

    public static NodeId[] Of(IReadOnlyList<NodeId> owners)
    {
        ulong ofSet = owners.Aggregate(0UL, static (sum, owner) => sum ^ HashOf(owner, seed: 0));
        return [.. owners.OrderBy(owner => HashOf(owner, ofSet))];
    }

    private static ulong HashOf(NodeId node, ulong seed) => StableHash.Of(Encoding.UTF8.GetBytes(node.Name), seed);
}
