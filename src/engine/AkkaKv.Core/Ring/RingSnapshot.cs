using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>
/// The owners and fallbacks of every partition: an immutable, pure function of a <see cref="RingTopology"/>, safe to share
/// between event loops. Each partition has one walk over all members: the owners first, then the fallbacks. Every
/// preference list is a prefix of that walk.
/// </summary>
/// <remarks>
/// Invariants: a walk contains each member once. Its first min(N, S) nodes are computed eagerly; the rest is computed from
/// the same scores at first use. Two loops may compute the same array at the same time; either result is kept.
/// </remarks>
public sealed class RingSnapshot
{
    private readonly DatacenterPlacement _placement;
    private readonly NodeId[] _owners;
    private readonly NodeId[]?[] _walks;
    private readonly Dictionary<NodeId, int> _indexes;
    private readonly int[] _replicas;

    private RingSnapshot(RingTopology topology, RingMember[] members, RingSnapshot? before)
    {
        Topology = topology with { Members = members };
        MembersInOrder = members;
        OwnersPerPartition = Math.Min(topology.ReplicaCount, members.Length);
        if (topology.SecondHalf() is { } second)
            Second = Of(second, before);
        HasFarLinks = topology.Datacenters is not null
            ? members.Concat(topology.SecondMembers ?? []).Any(one => (one.Datacenter ?? members[0].Datacenter) != members[0].Datacenter)
            : Second is { HasFarLinks: true };
        if (before?.WithSamePlaces(topology, members) is { } same)
        {
            (_placement, _owners, _walks, _indexes) = (same._placement, same._owners, same._walks, same._indexes);
            _replicas = same._replicas;
            return;
        }

        _placement = new DatacenterPlacement(members, topology);
        _owners = new NodeId[topology.Partitions * OwnersPerPartition];
        _walks = new NodeId[topology.Partitions][];
        _indexes = [];
        _replicas = new int[members.Length];
        for (int i = 0; i < members.Length; i++)
            _indexes.Add(members[i].Node, i);
        for (int slot = 0; slot < _owners.Length; slot++)
            Own(slot, _placement.OwnerOf(slot / OwnersPerPartition, slot % OwnersPerPartition));
    }

    /// <summary>
    /// The second half of a joint ring, while the cluster's members change: requests write to its owners as well, and read
    /// from this ring's owners only. Null when nothing changes.
    /// </summary>
    public RingSnapshot? Second { get; }

    /// <summary>The topology that this ring was computed from, with its members ordered by name.</summary>
    public RingTopology Topology { get; }

    /// <summary>The topology's epoch; larger is newer.</summary>
    public long Epoch => Topology.Epoch;

    /// <inheritdoc cref="RingTopology.Revision"/>
    public long Revision => Topology.Revision;

    /// <inheritdoc cref="RingTopology.Buckets"/>
    public BucketCatalog Buckets => Topology.Buckets;

    /// <inheritdoc cref="RingTopology.OwnersEpoch"/>
    public long OwnersEpoch => Topology.OwnersEpoch;

    /// <summary>
    /// The formats that this node may write. It must accept all that its release reads, because another node may have the next ring.
    /// </summary>
    public FormatLevel Formats => Topology.Formats;

    /// <inheritdoc cref="RingTopology.IsFounded"/>
    internal bool IsFounded => Topology.IsFounded;

    /// <summary>Q.</summary>
    public int Partitions => Topology.Partitions;

    /// <summary>N, the owners of a partition unless a request says otherwise.</summary>
    public int ReplicaCount => Topology.ReplicaCount;

    /// <summary>min(N, S): the actual number of owners of a partition.</summary>
    public int OwnersPerPartition { get; }

    /// <summary>The members by the ordinal order of their names.</summary>
    public IReadOnlyList<RingMember> MembersInOrder { get; }

    /// <summary>The members are in more than one datacenter.</summary>
    public bool HasFarLinks { get; }

    /// <summary>Added to each wait after which a silent owner counts as late. It suits a round trip between continents.</summary>
    internal TimeSpan FarPatience => HasFarLinks ? TimeSpan.FromMilliseconds(300) : TimeSpan.Zero;

    /// <summary>The ranks of each datacenter's owners in this half, in the order in which leaders prefer them.</summary>
    internal IReadOnlyList<(string? Datacenter, int First, int Count)> DatacenterRanks => _placement.Ranks;

    /// <summary>Computes the ring.</summary>
    /// <param name="before">An older ring whose arrays are reused where they are equal. The result does not depend on it.</param>
    /// <exception cref="InvariantException">When the topology has problems; see <see cref="RingTopology.Problems"/>.</exception>
    public static RingSnapshot Of(RingTopology topology, RingSnapshot? before = null)
    {
        IReadOnlyList<Reason> problems = topology.Problems();
        Invariant.Require(problems.Count == 0, "a ring is made from a sound topology", Reason.Join(problems));
        RingMember[] members = [.. topology.Members];
        Array.Sort(members, static (left, right) => left.Node.CompareTo(right.Node));
        return new RingSnapshot(topology, members, before);
    }

    /// <summary>The partition of a key.</summary>
    public int PartitionOf(StoreKey key) => new Token(key.Hash).PartitionIn(Topology.Partitions);

    /// <summary>The default preference list: min(N, S) owners.</summary>
    public PreferenceList OwnersOf(int partition)
    {
        RequirePartition(partition);
        return new PreferenceList(_owners, partition * OwnersPerPartition, OwnersPerPartition);
    }

    /// <summary>
    /// The first min(n, S) nodes of the partition's walk; n from 1 to 15. A list for a smaller n is a prefix of this one.
    /// </summary>
    public PreferenceList OwnersOf(int partition, int n)
    {
        RequirePartition(partition);
        RequireCount(n);
        return n <= OwnersPerPartition
            ? new PreferenceList(_owners, partition * OwnersPerPartition, n)
            : new PreferenceList(WalkOf(partition), 0, Math.Min(n, MembersInOrder.Count));
    }

    /// <summary>
    /// All members that are not in <see cref="OwnersOf(int, int)"/>, in the order in which they replace an owner that is
    /// down.
    /// </summary>
    public PreferenceList FallbacksOf(int partition, int n)
    {
        RequirePartition(partition);
        RequireCount(n);
        int owners = Math.Min(n, MembersInOrder.Count);
        return new PreferenceList(WalkOf(partition), owners, MembersInOrder.Count - owners);
    }

    /// <summary>By this half, or else by the second; null for none.</summary>
    public string? DatacenterOf(NodeId node) =>
        (_indexes.TryGetValue(node, out int index) ? MembersInOrder[index].Datacenter : null) ?? Second?.DatacenterOf(node);

    /// <summary>False for nodes of different datacenters.</summary>
    public bool AreNear(NodeId one, NodeId other) => !HasFarLinks || DatacenterOf(one) == DatacenterOf(other);

    /// <summary>The ranks of a datacenter's owners in this half. One without owners, as while it is added, uses all.</summary>
    internal (int First, int Count) RanksOf(string? datacenter)
    {
        foreach ((string? name, int first, int count) in _placement.Ranks)
        {
            if (name == datacenter)
                return (first, count);
        }

        return (0, OwnersPerPartition);
    }

    /// <summary>Whether the node is a member.</summary>
    public bool IsMember(NodeId node) => _indexes.ContainsKey(node);

    /// <summary>Whether the node is a member in one of the two halves.</summary>
    public bool HasInEitherHalf(NodeId node) => IsMember(node) || Second?.IsMember(node) == true;

    /// <summary>Whether the node is one of the partition's default owners.</summary>
    public bool Owns(NodeId node, int partition) => OwnersOf(partition).Contains(node);

    /// <summary>Whether the node is one of the partition's default owners in one of the two halves.</summary>
    public bool OwnsInEitherHalf(NodeId node, int partition) => Owns(node, partition) || Second?.Owns(node, partition) == true;

    /// <summary>The number of default preference lists that contain the node; 0 if it is not a member.</summary>
    public int ReplicasOf(NodeId node) => _indexes.TryGetValue(node, out int index) ? _replicas[index] : 0;

    /// <summary>The partitions that the node owns by default, ascending. Walks the whole ring.</summary>
    public IReadOnlyList<int> PartitionsOf(NodeId node) => [.. Enumerable.Range(0, Partitions).Where(partition => Owns(node, partition))];

    // The half of this ring whose members have the same places: places depend on names, weights, zones and datacenters.
    private RingSnapshot? WithSamePlaces(RingTopology topology, RingMember[] members)
    {
        bool isSame = topology.Partitions == Partitions
            && topology.ReplicaCount == ReplicaCount
            && topology.Datacenters == Topology.Datacenters
            && RingMember.HaveSamePlaces(members, MembersInOrder);
        return isSame ? this : Second?.WithSamePlaces(topology, members);
    }

    private void Own(int slot, int member)
    {
        _owners[slot] = MembersInOrder[member].Node;
        _replicas[member]++;
    }

    private NodeId[] WalkOf(int partition) => Volatile.Read(ref _walks[partition]) ?? MakeWalk(partition);

    private NodeId[] MakeWalk(int partition)
    {
        var walk = new NodeId[MembersInOrder.Count];
        OwnersOf(partition).Span.CopyTo(walk);
        int rank = OwnersPerPartition;
        foreach (int member in _placement.FallbacksOf(partition))
            walk[rank++] = MembersInOrder[member].Node;
        Volatile.Write(ref _walks[partition], walk);
        return walk;
    }

    private void RequirePartition(int partition) =>
        Invariant.Require((uint)partition < (uint)Partitions, "a partition is less than their number", partition);

    private static void RequireCount(int n) =>
        Invariant.Require(n is >= 1 and <= RingTopology.ReplicaCountMax, "a preference list has 1 to 15 nodes", n);
}
