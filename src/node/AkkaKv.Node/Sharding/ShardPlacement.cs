using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Node.Sharding;

/// <summary>The node on which a shard belongs by the ring. Safe for several threads.</summary>
/// <param name="ring">The newest ring that this node knows; null before the first.</param>
internal sealed class ShardPlacement(Func<RingSnapshot?> ring)
{
    /// <summary>The first node that can take the shard: one of its owners if possible, else a fallback.</summary>
    /// <returns>Null when the ring or the shard is unknown, or when no node can take it.</returns>
    public NodeId? NodeOf(string shard, Func<NodeId, bool> canTake) =>
        ring() is { } known && PartitionShards.FirstPartitionOf(shard, known.Partitions) is { } partition
            ? NodeOf(known, partition, canTake)
            : null;

    /// <summary>The partitions whose shards belong on a node.</summary>
    public IReadOnlyList<int> PartitionsOf(NodeId node, Func<NodeId, bool> canTake) => ring() is { } known
        ? [.. Enumerable.Range(0, known.Partitions)
            .Where(partition => NodeOf(known, PartitionShards.FirstPartitionOf(partition, known.Partitions), canTake) == node)]
        : [];

    private static NodeId? NodeOf(RingSnapshot ring, int partition, Func<NodeId, bool> canTake) =>
        FirstOf(ring.OwnersOf(partition), canTake) ?? FirstOf(ring.FallbacksOf(partition, ring.OwnersPerPartition), canTake);

    private static NodeId? FirstOf(PreferenceList nodes, Func<NodeId, bool> canTake) =>
        nodes.Where(canTake).Select(static node => (NodeId?)node).FirstOrDefault();
}
