using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Groups;

/// <summary>All that a request needs to find a log. It stays valid under later rings.</summary>
/// <param name="Voters">In the order in which they try to lead.</param>
public sealed record LogAddress(LogName Name, NodeId[] Voters);

/// <summary>The partitions that share one log, and its members.</summary>
/// <param name="Members">By rank: the voters, and then the learners.</param>
/// <param name="Partitions">In rising order.</param>
internal sealed record Group(LogAddress Address, NodeId[] Members, int[] Partitions)
{
    public LogName Name => Address.Name;

    public int Voters => Address.Voters.Length;

    /// <returns>−1 for a node that is no member.</returns>
    public int RankOf(NodeId node) => Array.IndexOf(Members, node);
}

/// <summary>The groups of one ring. Every node computes the same ones. Immutable.</summary>
internal sealed class GroupMap
{
    private readonly Group[] _byPartition;

    public GroupMap(RingSnapshot ring)
    {
        (Ring, _byPartition) = (ring, new Group[ring.Partitions]);
        List<Group> all = [];
        foreach (IGrouping<string, int> same in Enumerable.Range(0, ring.Partitions).GroupBy(at => string.Join(' ', PrimaryOrder.Of(ring, at))))
        {
            NodeId[] voters = PrimaryOrder.Of(ring, same.First());
            var name = new LogName((ulong)ring.OwnersEpoch, (ushort)(Token.FirstOf(same.First(), ring.Partitions).Value >> 48));
            all.Add(new Group(new LogAddress(name, voters), voters, [.. same]));
            foreach (int partition in same)
                _byPartition[partition] = all[^1];
        }

        All = all;
    }

    public RingSnapshot Ring { get; }

    public IReadOnlyList<Group> All { get; }

    public Group Of(StoreKey key) => _byPartition[Ring.PartitionOf(key)];
}
