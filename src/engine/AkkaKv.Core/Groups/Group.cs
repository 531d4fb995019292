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

    public int Majority => (Voters / 2) + 1;

    /// <returns>−1 for a node that is no member.</returns>
    public int RankOf(NodeId node) => Array.IndexOf(Members, node);

    /// <summary>In the order of the alphabet.</summary>
    public string[] NamesOf(uint ranks) =>
        [.. Members.Where((_, rank) => (ranks & (1u << rank)) != 0).Select(static node => node.Name).Order(StringComparer.Ordinal)];

    /// <summary>The members among some nodes, as a mask.</summary>
    public uint RanksOf(IReadOnlyCollection<NodeId> nodes)
    {
        uint ranks = 0;
        for (int rank = 0; rank < Members.Length; rank++)
            ranks |= nodes.Contains(Members[rank]) ? 1u << rank : 0;
        return ranks;
    }
}

/// <summary>The groups of one ring. Every node computes the same ones. Immutable.</summary>
internal sealed class GroupMap
{
    private readonly Group[] _byPartition;

    public GroupMap(RingSnapshot ring)
    {
        (Ring, Generation, _byPartition) = (ring, (ulong)Math.Max(1, ring.Topology.Generation), new Group[ring.Partitions]);
        (RingSnapshot voting, Next) = ring.Topology.IsSecondOlder ? (ring.Second!, ring) : (ring, ring.Second);
        List<Group> all = [];
        foreach (IGrouping<string, int> same in Enumerable.Range(0, ring.Partitions).GroupBy(at => NameOf(voting, at) + NameOf(Next, at)))
        {
            int first = same.First();
            NodeId[] voters = LeaderOrder.Of(voting, first);
            var name = new LogName(Generation, (ushort)(Token.FirstOf(first, ring.Partitions).Value >> 48));
            NodeId[] members = [.. voters.Union(Next is null ? [] : LeaderOrder.Of(Next, first))];
            all.Add(new Group(new LogAddress(name, voters), members, [.. same]));
            foreach (int partition in same)
                _byPartition[partition] = all[^1];
        }

        All = all;
    }

    /// <summary>The <see cref="LogName.Epoch"/> of all its logs.</summary>
    public ulong Generation { get; }

    /// <summary>In both joint phases: the half with the new owners, which are learners unless they vote. Else null.</summary>
    public RingSnapshot? Next { get; }

    public RingSnapshot Ring { get; }

    public IReadOnlyList<Group> All { get; }

    public Group Of(StoreKey key) => _byPartition[Ring.PartitionOf(key)];

    public Group Of(int partition) => _byPartition[partition];

    // The lengths keep any two lists of names apart.
    private static string NameOf(RingSnapshot? half, int partition) =>
        half is null ? "" : string.Concat(LeaderOrder.Of(half, partition).Select(static node => $"{node.Name.Length}:{node.Name}")) + "/";
}
