using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>
/// The owners of one partition while the cluster's members change: those by the first half of the ring, which requests read
/// from and write to, and those by the second, which requests only write to. A node may be in both lists.
/// </summary>
/// <remarks>
/// Invariants: every node has one rank. The ranks of the first list come first, in its order; the nodes that only the second
/// names follow, in its order. The second list is empty where both name the same nodes: one quorum says it all.
/// </remarks>
public readonly struct JointOwners
{
    private readonly PreferenceList _added;
    private readonly uint _secondRanks;

    private JointOwners(PreferenceList first, PreferenceList second)
    {
        First = first;
        bool isSame = second.Count == first.Count && second.Span.IndexOfAnyExcept(first.Span) < 0;
        if (isSame || second.Count == 0)
            return;
        Second = second;
        _added = second.Without(first);
        foreach (NodeId node in second)
            _secondRanks |= 1u << RankOf(node);
    }

    public PreferenceList First { get; }

    public PreferenceList Second { get; }

    /// <summary>The number of distinct nodes.</summary>
    public int Count => First.Count + _added.Count;

    /// <summary>A majority of each list.</summary>
    public JointQuorum Majorities => new(
        QuorumHalf.OfFirst(First.Count, (First.Count / 2) + 1), Second.Count == 0 ? default : new(_secondRanks, (Second.Count / 2) + 1));

    /// <summary>The node of a rank.</summary>
    public NodeId this[int rank] => rank < First.Count ? First[rank] : _added[rank - First.Count];

    /// <summary>The owners by each half's own N.</summary>
    public static JointOwners Of(RingSnapshot ring, int partition) =>
        new(ring.OwnersOf(partition), ring.Second?.OwnersOf(partition) ?? default);

    /// <param name="n">The owners of each half; at most as many as the half has members.</param>
    public static JointOwners Of(RingSnapshot ring, int partition, int n) =>
        new(ring.OwnersOf(partition, n), ring.Second?.OwnersOf(partition, n) ?? default);

    /// <summary>Some of the owners of the first half.</summary>
    internal JointOwners Slice(int first, int count) => new(First.Slice(first, count), default);

    /// <summary>A majority of some of these owners.</summary>
    internal QuorumHalf MajorityOf(PreferenceList owners)
    {
        uint ranks = 0;
        foreach (NodeId owner in owners)
            ranks |= 1u << RankOf(owner);
        return new QuorumHalf(ranks, (owners.Count / 2) + 1);
    }

    /// <summary>A majority of each datacenter in each half of the ring, whose owners these are.</summary>
    internal List<QuorumHalf> DatacenterMajorities(RingSnapshot ring, int partition)
    {
        var parts = new List<QuorumHalf>();
        for (RingSnapshot? half = ring; half is not null; half = half.Second)
        {
            foreach ((_, int first, int count) in half.DatacenterRanks)
                parts.Add(MajorityOf(half.OwnersOf(partition).Slice(first, count)));
        }

        return parts;
    }

    /// <summary>The node's rank, or −1.</summary>
    public int RankOf(NodeId node)
    {
        int rank = First.RankOf(node);
        if (rank >= 0)
            return rank;
        int added = _added.RankOf(node);
        return added < 0 ? -1 : First.Count + added;
    }

    public bool Contains(NodeId node) => RankOf(node) >= 0;

    /// <summary>The other nodes of both lists.</summary>
    public NodeId[] Except(NodeId node) => [.. First.Concat(_added).Where(owner => owner != node)];

    /// <summary>True for a node that only the second list names.</summary>
    public bool IsAdded(NodeId node) => _added.Contains(node);

    /// <summary>
    /// The quorum of a write, with a W for each list. A second list of fewer than its W nodes must agree as a whole; a first one
    /// has been checked against the request before.
    /// </summary>
    public JointQuorum QuorumOf(int first, int second) => Second.Count == 0
        ? new(QuorumHalf.OfFirst(First.Count, Math.Max(first, Math.Min(second, First.Count))), QuorumHalf.Empty)
        : new(QuorumHalf.OfFirst(First.Count, first), new QuorumHalf(_secondRanks, Math.Min(second, Second.Count)));
}
