using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>One member of the cluster, as described by the operator.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Weight">Its share of the partitions relative to the other members, 0.1 to 100.</param>
/// <param name="Zone">Its failure domain: a rack or an availability zone. Members with the same text share one.</param>
public sealed record RingMember(NodeId Node, double Weight = 1, string Zone = "")
{
    public const double WeightMin = 0.1;
    public const double WeightMax = 100;

    /// <summary>Its site, which contains its zone; null in a ring without datacenters.</summary>
    public string? Datacenter { get; init; }

    /// <summary>Its address for other nodes, host:port; empty in hosts without a network.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>Its URL for clients; empty when unknown.</summary>
    public string Http { get; init; } = "";

    /// <summary>
    /// Whether the members agreed on these addresses after it had joined. Then they count for every node. Otherwise the settings of a
    /// node may say how it reaches the member, because nodes may see each other at different addresses.
    /// </summary>
    public bool IsMoved { get; init; }

    /// <summary>
    /// The name by which partitions are placed when it is not the node's own: that of the node it replaced, so that a
    /// replacement moves no other partition. Empty for its own name.
    /// </summary>
    public string Place { get; init; } = "";

    /// <summary>The name by which partitions are placed.</summary>
    public string PlaceName => Place.Length > 0 ? Place : Node.Name;

    /// <summary>The id of its data directory, by which it votes; 0 while unknown.</summary>
    public ulong StoreId { get; init; }

    /// <summary>Whether the lists agree, member by member, in all that the placement of partitions depends on.</summary>
    internal static bool HaveSamePlaces(IReadOnlyList<RingMember> left, IReadOnlyList<RingMember> right) =>
        left.Select(PlacementOf).SequenceEqual(right.Select(PlacementOf));

    private static (NodeId, double, string, string, string?) PlacementOf(RingMember member) =>
        (member.Node, member.Weight, member.Zone, member.Place, member.Datacenter);
}

/// <summary>
/// The members of the cluster. Every node computes the same ring from it; the order of the members does not matter.
/// </summary>
/// <param name="Epoch">Its number in the history of configurations; larger is newer.</param>
/// <param name="Partitions">Q, a power of two up to 65,536; never changes in a cluster's life.</param>
/// <param name="ReplicaCount">N: the number of owners of a partition unless a request overrides it, 1 to 15.</param>
/// <param name="Members">1 to 1,024 members with distinct names.</param>
public sealed record RingTopology(long Epoch, int Partitions, int ReplicaCount, IReadOnlyList<RingMember> Members)
{
    /// <summary>
    /// The second half of a joint ring: the members of the ring before or after a change. Requests write to the owners of
    /// both halves and read from the owners among <see cref="Members"/> only. Null when nothing changes.
    /// </summary>
    public IReadOnlyList<RingMember>? SecondMembers { get; init; }

    /// <summary>N of the second half while N changes; null when both halves have the same.</summary>
    public int? SecondReplicaCount { get; init; }

    /// <summary>Divides N among the datacenters of the members; null for none.</summary>
    public DatacenterLayout? Datacenters { get; init; }

    /// <summary>That of the second half. It counts only with a <see cref="SecondReplicaCount"/>.</summary>
    public DatacenterLayout? SecondDatacenters { get; init; }

    /// <summary>The active format level. A higher one begins a new epoch.</summary>
    public FormatLevel Formats { get; init; } = FormatLevels.Newest;

    /// <summary>Null until the members have agreed on one. That begins a new epoch.</summary>
    public ClusterSecret? Secret { get; init; }

    /// <summary>All founders have met, so the owners vote.</summary>
    public bool IsFounded { get; init; } = true;

    /// <summary>New rounds and terms lie above these. Higher floors begin a new epoch, which ends the running ones.</summary>
    public NumberFloors Floors { get; init; } = NumberFloors.None;

    /// <summary>The generations and settings of buckets. They change within an epoch of the ring.</summary>
    public BucketCatalog Buckets { get; init; } = BucketCatalog.Empty;

    /// <summary>The epoch of the last change of the ring or of its buckets; larger is newer.</summary>
    /// <remarks>0 before the founding, because the founding of an earlier release began no new epoch.</remarks>
    public long Revision => IsFounded ? Math.Max(Epoch, Buckets.Epoch) : 0;

    /// <summary>The epoch of the last change of the owners: before <see cref="Epoch"/> if only formats or floors rose since.</summary>
    public long OwnersEpoch { get => field == 0 ? Epoch : field; init => field = value == Epoch ? 0 : value; }

    /// <summary>Names the replicated logs of this ring; 0 in a cluster without them.</summary>
    internal long Generation { get; init; }

    /// <summary>The cluster was founded without logs, and has not got any since.</summary>
    internal bool LacksLogs => IsFounded && Generation == 0;

    /// <summary>The second half has the owners before the change.</summary>
    internal bool IsSecondOlder { get; init; }

    /// <summary>Limits the length of a preference list, and so the size of version vectors.</summary>
    public const int ReplicaCountMax = 15;

    /// <summary>Limits the time to compute a ring. Larger than any cluster for which the balance was measured.</summary>
    public const int MembersMax = 1024;

    private DatacenterLayout? DatacentersOfSecond => SecondReplicaCount is null ? Datacenters : SecondDatacenters;

    /// <summary>The second half as a topology of its own; null when nothing changes.</summary>
    public RingTopology? SecondHalf() => SecondMembers is { } second
        ? this with
        {
            Members = second,
            ReplicaCount = SecondReplicaCount ?? ReplicaCount,
            Datacenters = DatacentersOfSecond,
            SecondMembers = null,
            IsSecondOlder = false,
            SecondReplicaCount = null,
            SecondDatacenters = null,
        }
        : null;

    /// <summary>All problems; empty when it is valid.</summary>
    public IReadOnlyList<Reason> Problems()
    {
        var problems = new List<Reason>();
        if (Epoch < 0)
            problems.Add(RingReasons.Epoch(Epoch));
        if (!Token.IsPartitionCount(Partitions))
            problems.Add(RingReasons.Partitions(Token.PartitionsMax, Partitions));
        if (ReplicaCount is < 1 or > ReplicaCountMax)
            problems.Add(RingReasons.ReplicaCount(ReplicaCountMax, ReplicaCount));
        if (SecondReplicaCount is < 1 or > ReplicaCountMax)
            problems.Add(RingReasons.ReplicaCount(ReplicaCountMax, SecondReplicaCount.Value));
        if (Members is null || Members.Count is < 1 or > MembersMax)
            problems.Add(RingReasons.MemberCount(MembersMax, Members?.Count ?? 0));
        else
            AddMemberProblems(Members, Datacenters, problems);
        if (SecondMembers is { Count: >= 1 and <= MembersMax } second)
            AddMemberProblems(second, DatacentersOfSecond, problems);
        else if (SecondMembers is not null)
            problems.Add(RingReasons.SecondMemberCount(MembersMax, SecondMembers.Count));
        return problems;
    }

    private static void AddMemberProblems(IReadOnlyList<RingMember> members, DatacenterLayout? layout, List<Reason> problems)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (RingMember member in members)
        {
            if (string.IsNullOrEmpty(member.Node.Name))
                problems.Add(RingReasons.NoName());
            else if (!names.Add(member.Node.Name))
                problems.Add(RingReasons.SameName(member.Node.Name));
            if (!(member.Weight is >= RingMember.WeightMin and <= RingMember.WeightMax))
                problems.Add(RingReasons.Weight(member.Node.Name, RingMember.WeightMin, RingMember.WeightMax, member.Weight));
            if (member.Zone is null)
                problems.Add(RingReasons.NoZone(member.Node.Name));
            if (member.Datacenter is null && layout is not null)
                problems.Add(DatacenterReasons.Unnamed(member.Node.Name));
            if (member.Datacenter is { } datacenter && layout?.ReplicasOf(datacenter) is not > 0)
                problems.Add(DatacenterReasons.Unlisted(member.Node.Name, datacenter));
        }
    }
}
