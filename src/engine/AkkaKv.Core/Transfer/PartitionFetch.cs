using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Transfer;

/// <summary>A partition that a node will own, and must compare or copy first.</summary>
/// <param name="MustCopy">The node does not own it before the change.</param>
/// <param name="Sources">
/// The owners before the change that it may fetch from, in their order: without this node and those declared dead.
/// </param>
/// <param name="Leaving">The sources that will not own it after the change: they have the time to serve copies.</param>
internal sealed record PartitionFetch(int Partition, bool MustCopy, IReadOnlyList<NodeId> Sources, IReadOnlyList<NodeId> Leaving)
{
    /// <summary>The sources in other datacenters.</summary>
    public IReadOnlyList<NodeId> Far { get; init; } = [];

    /// <summary>Every partition that the node will own and whose owners, or their order, will change; ascending.</summary>
    public static IReadOnlyList<PartitionFetch> Plan(NodeId self, RingSnapshot before, RingSnapshot after, IReadOnlyList<NodeId> gone) =>
    [
        .. after.PartitionsOf(self)
            .Where(partition => !before.OwnersOf(partition).Span.SequenceEqual(after.OwnersOf(partition).Span))
            .Select(partition => Of(self, partition, before, after, gone)),
    ];

    private static PartitionFetch Of(NodeId self, int partition, RingSnapshot before, RingSnapshot after, IReadOnlyList<NodeId> gone)
    {
        List<NodeId> sources = [.. before.OwnersOf(partition).Where(owner => owner != self && !gone.Contains(owner))];
        List<NodeId> leaving = sources.FindAll(source => !after.Owns(source, partition));
        return new PartitionFetch(partition, !before.Owns(self, partition), sources, leaving)
        {
            Far = sources.FindAll(source => !before.AreNear(self, source)),
        };
    }
}
