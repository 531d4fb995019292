using System.Collections.Frozen;
using System.Numerics;
using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The facts on which a coordinator works: the ring and the reachable members at the time of planning.</summary>
public sealed class RequestPlan
{
    private readonly IReadOnlySet<NodeId> _reachable;
    private RingSnapshot? _before;
    private uint? _reachableRanks;

    // Boxed, so that the plans of other requests stay small.
    private StrongBox<JointQuorum>? _byDatacenter;
    private NodeId[]? _nearFirst;

    /// <param name="reachable">The members believed reachable; others receive no request.</param>
    public RequestPlan(StoreKey key, Quorum quorum, RingSnapshot ring, IReadOnlySet<NodeId> reachable)
    {
        Key = ring.Buckets.Current(key);
        Quorum = quorum.For(ring.ReplicaCount);
        Ring = ring;
        _reachable = reachable;
        Partition = ring.PartitionOf(key);
        Targets = quorum.Defaults is not null ? JointOwners.Of(ring, Partition) : JointOwners.Of(ring, Partition, quorum.N);
    }

    public StoreKey Key { get; }

    public int Partition { get; }

    internal RingSnapshot Ring { get; }

    public Quorum Quorum { get; private set; }

    /// <summary>The node that has taken the request from its client. Its datacenter is the local one.</summary>
    internal NodeId Origin => ReplyTo.Node;

    /// <summary>A read whose owners and fallbacks are only those of the local datacenter.</summary>
    internal bool IsLocalRead { get; private set; }

    internal bool WritesByDatacenter => _byDatacenter is not null;

    /// <summary>The ranks of the owners in the local datacenter.</summary>
    internal (int First, int Count) NearRanks => Ring.HasFarLinks && !IsLocalRead && Owners.Count == RingOwners
        ? Ring.RanksOf(Ring.DatacenterOf(Origin))
        : (0, Owners.Count);

    /// <inheritdoc cref="RingSnapshot.FarPatience"/>
    internal TimeSpan FarPatience =>
        IsLocalRead || (WritesByDatacenter && Quorum.Named.W == Quorums.Local) ? TimeSpan.Zero : Ring.FarPatience;

    /// <summary>The epoch of the ring by which the request is planned.</summary>
    public long Epoch => Ring.Epoch;

    /// <inheritdoc cref="RingTopology.Revision"/>
    public long Revision => Ring.Revision;

    /// <summary>The nodes that a write goes to. Beyond <see cref="Owners"/>, some only while the cluster's members change.</summary>
    public JointOwners Targets { get; private set; }

    /// <summary>The key's owners, by preference: reads and writes go to them.</summary>
    public PreferenceList Owners => Targets.First;

    /// <summary>The ranks among <see cref="Targets"/> that must hold a write durably.</summary>
    public JointQuorum WriteQuorum =>
        _byDatacenter?.Value ?? Targets.QuorumOf(Quorum.W, Quorum.For((Ring.Second ?? Ring).ReplicaCount).W);

    /// <summary>The ranks below this one are owners by the ring's own N. Only they get the keys of transfers and anti-entropy.</summary>
    internal int RingOwners => Ring.OwnersPerPartition;

    /// <summary>What another node needs to plan the request for another N; null when its N cannot change.</summary>
    internal NamedQuorum? Named => Quorum.Defaults is not null ? Quorum.Named : null;

    internal bool MayOverlapSyncs => Targets.Count > 1;

    /// <summary>Nodes without disk space for the write. They are treated as unreachable.</summary>
    public IReadOnlySet<NodeId> Full { get; init; } = FrozenSet<NodeId>.Empty;

    /// <summary>Seals the version vector of a reply into the client's context token.</summary>
    public required ContextSeal Seal { get; init; }

    /// <summary>The receiver of the reply.</summary>
    public required Address ReplyTo { get; init; }

    /// <summary>The ticket of the reply.</summary>
    public ulong ReplyTicket { get; init; }

    /// <summary>The gateway that takes the <see cref="RequestEnded"/>.</summary>
    public required Address Gateway { get; init; }

    /// <summary>Members that can replace an unavailable owner, in order; none of them counts for a strict quorum.</summary>
    public PreferenceList Fallbacks => Ring.HasFarLinks
        ? new(_nearFirst ??= FindNearFirst(), 0, _nearFirst.Length)
        : Ring.FallbacksOf(Partition, Quorum.N);

    /// <summary>Makes a new plan that of a plain read, whose R may be local.</summary>
    internal RequestPlan ForPlainRead()
    {
        if (Quorum.Named.R == Quorums.Local && NearRanks is var (first, count) && count < Owners.Count)
        {
            (Targets, _reachableRanks) = (Targets.Slice(first, count), null);
            (Quorum, IsLocalRead) = (Quorum with { R = (count / 2) + 1 }, true);
        }

        return this;
    }

    /// <summary>Makes a new plan that of a plain write, whose W may be local or each.</summary>
    internal RequestPlan ForPlainWrite()
    {
        if (Quorums.IsByDatacenter(Quorum.Named.W))
        {
            _byDatacenter = new(DatacenterQuorum.Of(this));
            Quorum = Quorum with { W = WriteQuorum.First.Needed };
        }

        return this;
    }

    /// <summary>A local read as one of a majority of all owners.</summary>
    internal RequestPlan Everywhere() => Copy(Quorum, Ring, _before);

    /// <summary>The owners in the order in which they are asked: those of the local datacenter first.</summary>
    internal int RankAt(int turn) => (NearRanks.First + turn) % Owners.Count;

    /// <summary>A write that counts by datacenter begins in the local one.</summary>
    internal bool MayCoordinate(int rank) => IsReachable(rank) && (!WritesByDatacenter || WriteQuorum.First.Has(rank));

    // A node that joined after the request was planned has no reachability yet: a message to it is the way to find out.
    public bool IsReachable(NodeId node) =>
        !Full.Contains(node) && (_reachable.Contains(node) || (_before is not null && !_before.HasInEitherHalf(node)));

    public bool IsReachable(int rank) => (ReachableRanks() & (1u << rank)) != 0;

    /// <summary>Whether the node may keep the write for an owner. A node that is a target itself would count twice.</summary>
    public bool CanStandIn(NodeId node) => IsReachable(node) && !Targets.IsAdded(node);

    /// <summary>The same request, planned by a newer ring.</summary>
    public RequestPlan Under(RingSnapshot ring) => With(Quorum, ring, _before ?? Ring);

    internal RequestPlan Within(TimeSpan timeout) => With(Quorum with { Timeout = timeout }, Ring, _before);

    internal RequestPlan With(Quorum quorum) => With(quorum, Ring, _before);

    private RequestPlan With(Quorum quorum, RingSnapshot ring, RingSnapshot? before)
    {
        RequestPlan plan = Copy(quorum, ring, before);
        return IsLocalRead ? plan.ForPlainRead() : WritesByDatacenter ? plan.ForPlainWrite() : plan;
    }

    private RequestPlan Copy(Quorum quorum, RingSnapshot ring, RingSnapshot? before) => new(Key, quorum, ring, _reachable)
    {
        Seal = Seal,
        ReplyTo = ReplyTo,
        ReplyTicket = ReplyTicket,
        Gateway = Gateway,
        Full = Full,
        _before = before,
    };

    public int ReachableOwners => BitOperations.PopCount(ReachableRanks() & ((1ul << Owners.Count) - 1));

    /// <summary>True when no reachable owner comes before the node.</summary>
    public bool IsFirstReachableOwner(NodeId node) => Owners.Contains(node) && !Enumerable.Range(0, Owners.RankOf(node)).Any(MayCoordinate);

    public Address ReplicaOf(int rank) => new(Targets[rank], ActorRole.Replica, (ulong)Partition);

    public Address HintsOf(NodeId node) => new(node, ActorRole.Hints, (ulong)Partition);

    /// <summary>The quorum's figures for the reply.</summary>
    public QuorumReport Report(int needed, int got, NodeId coordinator) =>
        new(Quorum.N, needed, got, Overlaps, coordinator.Name);

    // A local write need not meet a read in another datacenter.
    private bool Overlaps => Ring.HasFarLinks && Quorum.Named.IsByDatacenter
        ? Quorum.Named is { R: Quorums.Local, W: Quorums.Each }
        : Quorum.Overlapping;

    /// <summary>The error when too few nodes are reachable before anything is sent; null when enough are.</summary>
    /// <remarks>
    /// One owner at least, also in a sloppy quorum: only an owner makes dots, and only an owner knows whether a key
    /// exists. Fallbacks may replace the others.
    /// </remarks>
    public KvError? Shortage(int needed)
    {
        int owners = ReachableOwners;
        if (owners >= needed)
            return null;
        int reachable = Quorum.Strict ? owners : owners + CountFallbacks(needed - owners);
        if (owners > 0 && reachable >= needed)
            return null;
        IReadOnlyList<string> missing = NamesWhere(rank => !IsReachable(rank), Owners.Count);
        return QuorumErrors.Unreachable(needed, Owners.Count, owners, reachable, Quorum.Strict, missing);
    }

    /// <summary>As <see cref="Shortage"/>, for a write: by both halves of the quorum.</summary>
    public KvError? WriteShortage()
    {
        KvError? shortage = WritesByDatacenter
            ? DatacenterQuorum.Shortage(this)
            : Shortage(Quorum.W) ?? (WriteQuorum.IsJoint ? JointShortage() : null);
        IReadOnlyList<string> full = shortage is null ? [] : TargetsWhere(rank => Full.Contains(Targets[rank]));
        return full.Count == 0 ? shortage : ReplicaErrors.InsufficientStorage(full);
    }

    private KvError? JointShortage()
    {
        JointQuorum quorum = WriteQuorum;
        uint reachable = ReachableRanks();
        if (quorum.Second.IsReachedBy(reachable))
            return null;
        int missing = quorum.MissingFrom(reachable);
        int others = Quorum.Strict ? 0 : CountFallbacks(missing);
        if (!Quorum.Strict && others >= missing)
            return null;
        int needed = quorum.Second.Needed;
        int owners = quorum.Second.CountOf(reachable);
        string[] names = [.. Targets.Second.Where(node => !IsReachable(node)).Select(node => node.Name)];
        return QuorumErrors.UnreachableDuringChange(needed, Targets.Second.Count, owners, others, Quorum.Strict, names);
    }

    internal uint ReachableRanks() => _reachableRanks ??= FindReachableRanks();

    private uint FindReachableRanks()
    {
        uint ranks = 0;
        for (int rank = 0; rank < Targets.Count; rank++)
            ranks |= IsReachable(Targets[rank]) ? 1u << rank : 0;
        return ranks;
    }

    /// <summary>The names of the owners whose rank matches.</summary>
    public IReadOnlyList<string> NamesWhere(Func<int, bool> predicate) => NamesWhere(predicate, Owners.Count);

    /// <summary>The names of the targets whose rank matches.</summary>
    public IReadOnlyList<string> TargetsWhere(Func<int, bool> predicate) => NamesWhere(predicate, Targets.Count);

    private List<string> NamesWhere(Func<int, bool> predicate, int ranks) =>
        [.. Enumerable.Range(0, ranks).Where(predicate).Select(rank => Targets[rank].Name)];

    private int CountFallbacks(int enough)
    {
        int count = 0;
        foreach (NodeId node in Fallbacks)
        {
            if (count == enough)
                break;
            count += CanStandIn(node) ? 1 : 0;
        }

        return count;
    }

    private NodeId[] FindNearFirst() => [.. Ring.FallbacksOf(Partition, Quorum.N)
        .Where(node => !IsLocalRead || Ring.AreNear(node, Origin)).OrderBy(node => !Ring.AreNear(node, Origin))];
}
