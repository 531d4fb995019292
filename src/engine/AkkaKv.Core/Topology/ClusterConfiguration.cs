using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>
/// One epoch in the history of configurations: the members of the cluster and the change in progress. Epoch e + 1 is decided
/// once, by a majority of the <see cref="Members"/> of epoch e.
/// </summary>
/// <param name="Epoch">1 for the first configuration.</param>
/// <param name="ClusterId">Drawn when the cluster was founded; 0 before. Nodes of clusters with different ids refuse each other.</param>
/// <param name="Partitions">Q.</param>
/// <param name="ReplicaCount">N before the change, unless a request overrides it.</param>
/// <param name="Members">The members before the change, ordered by name.</param>
public sealed record ClusterConfiguration(long Epoch, ulong ClusterId, int Partitions, int ReplicaCount, IReadOnlyList<RingMember> Members)
{
    // A history of configurations that abandons a change takes the next block of generations.
    private const long GenerationsPerHistory = 1 << 20;

    public TopologyPhase Phase { get; init; }

    /// <summary>The members after the change, ordered by name; null when settled.</summary>
    public IReadOnlyList<RingMember>? Next { get; init; }

    /// <summary>N after the change; null when it and the datacenters stay.</summary>
    public int? NextReplicaCount { get; init; }

    /// <summary>Divides N among the datacenters before the change; null for none.</summary>
    public DatacenterLayout? Datacenters { get; init; }

    /// <summary>The same after the change; null when it stays.</summary>
    public DatacenterLayout? NextDatacenters { get; init; }

    /// <summary>
    /// Members before or after the change that the operator declared dead, ordered by name. The change neither waits for
    /// them nor fetches from them.
    /// </summary>
    public IReadOnlyList<NodeId> Gone { get; init; } = [];

    /// <summary>
    /// Whether the change is being aborted. Then <see cref="TopologyPhase.WriteBothReadOld"/> requires no work and is followed
    /// by <see cref="TopologyPhase.WriteNew"/>, in which the members before the change are the new members and nodes that were
    /// to join clear what they fetched, because a copy on a node that does not own it would survive the key's deletion.
    /// </summary>
    public bool IsTakenBack { get; init; }

    /// <summary>The staged changes that are not committed, in the order of staging.</summary>
    public IReadOnlyList<StagedChange> Staged { get; init; } = [];

    /// <summary>The epoch in which the current ring (the owners for reads and writes, and the active formats) was introduced.</summary>
    public long RingEpoch { get; init; } = 1;

    /// <inheritdoc cref="RingTopology.OwnersEpoch"/>
    public long OwnersEpoch => RingEpoch == Formats.ActiveSince ? Formats.OwnersEpoch : RingEpoch;

    /// <summary>The formats that the members must read, and those that they write.</summary>
    public ClusterFormats Formats { get; init; } = ClusterFormats.Baseline;

    /// <summary>The bounds on the numbers of an earlier cluster, which this one continues.</summary>
    public NumberFloors Floors { get; init; } = NumberFloors.None;

    /// <inheritdoc cref="RingTopology.Buckets"/>
    public BucketCatalog Buckets { get; init; } = BucketCatalog.Empty;

    /// <inheritdoc cref="RingTopology.Revision"/>
    internal long RingRevision => ClusterId == 0 ? 0 : Math.Max(RingEpoch, Buckets.Epoch);

    /// <inheritdoc cref="RingTopology.Secret"/>
    public ClusterSecret? Secret { get; init; }

    /// <summary>The leases of worker numbers for ids; null until the members have agreed on an id layout.</summary>
    public WorkerLeases? Workers { get; init; }

    /// <summary>The number of latest epochs that changed only <see cref="Workers"/> or <see cref="Buckets"/>.</summary>
    public long LeaseEpochs { get; init; }

    /// <summary>
    /// The latest epoch that changed anything but leases and buckets. It identifies the nodes' work, and a node that has
    /// entered it has also entered this epoch. So renewing a lease does not disturb a change in progress.
    /// </summary>
    public long WorkEpoch => Epoch - LeaseEpochs;

    /// <summary>
    /// The members before and after the change without those declared dead, ordered by name. A member of both is described as it will
    /// be: a member that moves is reached at its new address from the commit on, and at the old one when the change is aborted.
    /// </summary>
    public IReadOnlyList<RingMember> Everyone
    {
        get
        {
            var everyone = new SortedDictionary<NodeId, RingMember>();
            IReadOnlyList<RingMember> next = Next ?? [];
            foreach (RingMember member in IsTakenBack ? next.Concat(Members) : Members.Concat(next))
            {
                if (!Gone.Contains(member.Node))
                    everyone[member.Node] = member;
            }

            return [.. everyone.Values];
        }
    }

    /// <summary>Whether nodes must do work in this epoch: fetch and compare partitions, or clear them.</summary>
    public bool HasWork => Phase == TopologyPhase.WriteNew || (Phase == TopologyPhase.WriteBothReadOld && !IsTakenBack);

    /// <summary>The topology from which the ring is computed.</summary>
    public RingTopology Ring => Phase switch
    {
        TopologyPhase.Settled => RingOf(Members, ReplicaCount),
        TopologyPhase.WriteBothReadOld => RingOf(Members, ReplicaCount) with
        {
            SecondMembers = Next, SecondReplicaCount = NextReplicaCount, SecondDatacenters = NextDatacenters,
        },
        TopologyPhase.WriteBothReadNew => NextRing() with
        {
            SecondMembers = Members, SecondReplicaCount = NextReplicaCount is null ? null : ReplicaCount, SecondDatacenters = Datacenters,
            IsSecondOlder = true,
        },
        TopologyPhase.WriteNew => IsTakenBack ? RingOf(Members, ReplicaCount) : NextRing(),
        _ => throw new InvariantException($"every phase has a ring; {Phase} has none"),
    };

    /// <summary>Names the replicated logs; 0 in a cluster without them. It rises at a commit, and again with the last phase.</summary>
    internal long Generation { get; init; }

    /// <inheritdoc cref="RingTopology.LacksLogs"/>
    internal bool LacksLogs => ClusterId != 0 && Generation == 0;

    internal long NextGeneration => Generation == 0 ? 0 : Generation + 1;

    /// <summary>For a new history. Its settled ring continues the present logs, unless a change has left these between two rings.</summary>
    internal long RefoundedGeneration => Generation == 0 || Phase == TopologyPhase.Settled
        ? Generation
        : (((Generation / GenerationsPerHistory) + 1) * GenerationsPerHistory) + 1;

    /// <summary>True for a generation whose logs have no predecessors.</summary>
    internal static bool IsFirst(long generation) => generation % GenerationsPerHistory == 1;

    /// <summary>The topology at the end of the change, unless that is aborted.</summary>
    public RingTopology NextRing() =>
        RingOf(Next ?? Members, NextReplicaCount ?? ReplicaCount) with { Datacenters = NextDatacenters ?? Datacenters };

    /// <summary>A copy with the next epoch, to be modified further.</summary>
    internal ClusterConfiguration Following() => this with { Epoch = Epoch + 1, LeaseEpochs = 0 };

    /// <summary>
    /// Whether the node is a member under another data directory than this one. Then it has lost its state, and this
    /// configuration, which came from another node or a backup, may be arbitrarily old.
    /// </summary>
    /// <param name="storeId">The id of the node's data directory; 0 for a node without one, which returns false.</param>
    public bool KnowsOther(NodeId node, ulong storeId) => ClusterId != 0 && storeId != 0
        && Members.Concat(Next ?? []).FirstOrDefault(member => member.Node == node && member.StoreId != 0) is { } known
        && known.StoreId != storeId;

    private RingTopology RingOf(IReadOnlyList<RingMember> members, int replicaCount) =>
        new(RingEpoch, Partitions, replicaCount, members)
        {
            Formats = Formats.Active, OwnersEpoch = OwnersEpoch, Floors = Floors, Buckets = Buckets, Datacenters = Datacenters,
            IsFounded = ClusterId != 0, Secret = Secret, Generation = Generation,
        };
}
