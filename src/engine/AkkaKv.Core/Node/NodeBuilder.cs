using AkkaKv.Api;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Buckets;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Expiry;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Histories;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Origins;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transfer;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Upgrades;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Node;

/// <summary>The options of one node's actors.</summary>
/// <param name="Self">This node. Not a member while it joins or after it has left.</param>
/// <param name="Topology">The members of a new cluster, from the settings.</param>
public sealed record NodeOptions(NodeId Self, RingTopology Topology, GatewayOptions Gateway, ReplicaOptions Replica)
{
    /// <summary>Settings of hinted handoff.</summary>
    public HintOptions Hints { get; init; } = new();

    /// <summary>Settings of the removal of deleted keys.</summary>
    public ReapOptions Reaping { get; init; } = ReapOptions.Default;

    /// <summary>The time between two looks for expired values in a partition; null keeps them until they are reaped.</summary>
    public TimeSpan? ExpiryInterval { get; init; }

    /// <summary>Null leaves out the actors that evict.</summary>
    public EvictionScope? Eviction { get; init; }

    /// <summary>Settings of anti-entropy.</summary>
    public AntiEntropyOptions AntiEntropy { get; init; } = new();

    /// <summary>Settings of partition transfers during a membership change.</summary>
    public TransferOptions Transfer { get; init; } = new();

    /// <summary>
    /// The newest configuration that the node knows: from its disk or, for a new node, from the cluster that it joins; null
    /// for a new cluster with <see cref="Topology"/>.
    /// </summary>
    public ClusterConfiguration? Configuration { get; init; }

    /// <summary>The id of the node's data directory, by which it votes.</summary>
    public ulong StoreId { get; init; }

    /// <summary>Settings of membership changes and leases.</summary>
    public TopologyOptions TopologyOptions { get; init; } = new();

    /// <summary>Settings of failure detection.</summary>
    public MembershipOptions Membership { get; init; } = new();

    /// <summary>Settings of watches. With null the builder leaves their actors out; a real node then uses its limits.</summary>
    public WatchOptions? Watches { get; init; }

    /// <summary>Settings of unique ids; null disables them.</summary>
    public IdOptions? Ids { get; init; }

    /// <summary>Whether the node catches up after a loss of data, and is a member of the logs that order writes.</summary>
    public bool Votes { get; init; }

    /// <summary>
    /// Null leaves out the check of data directories, which needs <see cref="Votes"/>. With it the host must follow
    /// <see cref="PeersAdmitted"/>, and report its connections to <see cref="ActorRole.Directories"/> instead of membership.
    /// </summary>
    public DirectoryOptions? Directories { get; init; }

    /// <summary><see cref="Gateway"/>, with what follows from the other options.</summary>
    public GatewayOptions CompleteGateway() => Gateway with { Votes = Votes };
}

/// <summary>An actor that a host starts with the node.</summary>
public sealed record ActorPlan(ActorRole Role, ulong Number, Func<Actor> Make);

/// <summary>
/// The actors of a node, in the order in which a host starts them. The only class that depends on all rooms.
/// </summary>
public static class NodeBuilder
{
    /// <exception cref="InvariantException">When the node is not a member of the new cluster, or an option is out of bounds.</exception>
    public static IReadOnlyList<ActorPlan> Of(NodeOptions options)
    {
        bool isSettled = options.Configuration is null or { Phase: TopologyPhase.Settled };
        ClusterConfiguration first = options.Configuration ?? TopologyActor.FirstOf(options.Topology);
        bool isMember = StagedChanges.Has(first.Everyone, options.Self);
        Invariant.Require(isMember || options.Configuration is not null, "a node is a member of the cluster that it begins", options.Self);
        bool isOfSettings = options.Configuration is null;
        NodeId[] members = [.. new SortedSet<NodeId>(first.Everyone.Select(member => member.Node)) { options.Self }];
        options = options with { Topology = first.Ring, Gateway = options.CompleteGateway() };
        options = options with { TopologyOptions = TopologyOf(options), Replica = ReplicaOptionsOf(options, first) };
        var plans = new List<ActorPlan>
        {
            new(ActorRole.RingManager, 0, () =>
                new RingManagerActor(options.Topology, ConfirmersOf(options), first.KnowsOther(options.Self, options.StoreId))),
            new(ActorRole.Membership, 0, () => new MembershipActor(members, options.Membership)),
            new(ActorRole.Agreement, 0, () => new AcceptorActor(options.StoreId, new ConfigurationDecisions(first))),
            new(ActorRole.Topology, 0, () => new TopologyActor(
                IdPlans.WithWorkers(options.Self, options.TopologyOptions, options.Ids), first, isOfSettings, options.StoreId)),
        };

        TreeShape trees = TreeShape.Of(options.Topology.Partitions, options.Replica.Tree.Leaves);
        plans.Add(new ActorPlan(
            ActorRole.AntiEntropy, 0, () => new AntiEntropyActor(options.AntiEntropy, trees) { Refill = RefillOf(options, first) }));

        options.Transfer.Require();
        plans.Add(new ActorPlan(ActorRole.Transfer, 0, () => new TransferActor(options.Transfer)));

        int loops = options.Gateway.Gateways;

        // A cluster has no log before its founding.
        LogTails? tails = options.Votes ? new LogTails(trees.Partitions, hasLogs: first.ClusterId != 0) : null;
        var own = new OwnMembers();
        for (int loop = 0; loop < loops && tails is not null; loop++)
            plans.Add(new ActorPlan(ActorRole.Apply, (ulong)loop, () => new ApplyActor(tails, own)));

        // For every partition, owned or not: a request may use a larger N than the default, and the ring may change.
        for (int partition = 0; partition < options.Topology.Partitions; partition++)
            plans.Add(ReplicaOf(options, trees, partition));
        for (int partition = 0; partition < options.Topology.Partitions; partition++)
            plans.Add(HintsOf(options, partition));
        for (int partition = 0; partition < options.Topology.Partitions; partition++)
            plans.Add(new ActorPlan(ActorRole.Reaper, (ulong)partition, () => new ReapActor(options.Reaping, isSettled)));
        for (int partition = 0; partition < options.Topology.Partitions; partition++)
            plans.Add(new ActorPlan(
                ActorRole.TransferSource, (ulong)partition, () => new TransferSourceActor(options.Transfer, options.Topology.Partitions)));
        for (int gateway = 0; gateway < options.Gateway.Gateways; gateway++)
            plans.Add(new ActorPlan(ActorRole.Gateway, (ulong)gateway, () => new GatewayActor(options.Gateway)));
        plans.Add(new ActorPlan(ActorRole.Buckets, 0, () => new BucketActor(options.Gateway)));
        for (int loop = 0; loop < options.Gateway.Gateways; loop++)
            plans.Add(new ActorPlan(ActorRole.Purge, (ulong)loop, () => new PurgeActor(options.Gateway.Gateways)));
        if (options.Watches is { } watches)
        {
            plans.Add(new ActorPlan(ActorRole.EventLog, 0, () => new EventLogActor(watches)));
            plans.Add(new ActorPlan(ActorRole.EventFeed, 0, () => new EventFeedActor(watches)));
            plans.Add(new ActorPlan(ActorRole.History, 0, () => new HistoryActor(watches, options.Gateway)));
        }

        for (int partition = 0; partition < options.Topology.Partitions && options.ExpiryInterval is { } interval; partition++)
            plans.Add(new ActorPlan(ActorRole.Expiry, (ulong)partition, () => new ExpiryActor(interval, options.Gateway)));
        plans.AddRange(BoundToDirectory(options, first));
        plans.AddRange(tails is not null ? LogsOf(options, first, tails, own) : []);
        for (int loop = 0; loop < loops && options.Eviction is { } scope; loop++)
            plans.Add(new ActorPlan(ActorRole.Eviction, (ulong)loop, () => new EvictionActor(scope, options.Gateway)));
        return plans;
    }

    private static List<ActorPlan> BoundToDirectory(NodeOptions options, ClusterConfiguration first)
    {
        (ulong id, bool isChecked) = (options.StoreId, options.Directories is not null);
        Invariant.Require(options.Votes || !isChecked, "a node that checks its directory can catch up");
        List<ActorPlan> plans = options.Ids is { } ids
            ? [.. IdPlans.Of(options.Self, ids with { StoreId = id, Floors = first.Floors, HasCeilings = isChecked })]
            : [];
        if (options.Votes)
            plans.Add(new(ActorRole.Recovery, 0, () => new RecoveryActor(id, first.Partitions) { Subscriber = DirectoriesOf(options) }));
        if (options.Directories is not { } checks)
            return plans;
        checks = checks with { BucketReplicaCounts = [.. options.TopologyOptions.Buckets.Select(static bucket => bucket.N)] };
        plans.Add(new(ActorRole.Directories, 0, () => new DirectoryActor(checks, first, id, options.Ids, options.Gateway.Gateways)));
        return plans;
    }

    private static Address? DirectoriesOf(NodeOptions options) =>
        options.Directories is null ? null : new Address(options.Self, ActorRole.Directories, 0);

    private static TopologyOptions TopologyOf(NodeOptions options) => options.TopologyOptions with
    {
        Recovers = options.Votes,
        Subscriber = DirectoriesOf(options),
        Logs = options.Votes ? new Address(options.Self, ActorRole.Groups, 0) : null,
        Buckets = [.. options.Gateway.Buckets.Where(static one => one.Value.N is not null)
            .OrderBy(static one => one.Key, StringComparer.Ordinal).Select(static one => (one.Key, one.Value.N!.Value))],
    };

    private static ReplicaOptions ReplicaOptionsOf(NodeOptions options, ClusterConfiguration first) =>
        options.Replica with { BeginsClosed = first.LacksLogs || UpgradeRules.IsLate(first, options.Self) };

    private static ActorPlan ReplicaOf(NodeOptions options, TreeShape trees, int partition) =>
        new(ActorRole.Replica, (ulong)partition, () => new ReplicaActor(options.Replica, trees)
        {
            Completeness = options.Votes ? Completeness.Refilling : Completeness.Complete,
            MakeView = (request, self) => new ViewCoordinator(request, self, options.Replica.StepBytesMax),
        });

    private static List<ActorPlan> LogsOf(NodeOptions options, ClusterConfiguration first, LogTails tails, OwnMembers own) =>
    [
        .. Enumerable.Range(0, options.Gateway.Gateways)
            .Select(loop => new ActorPlan(ActorRole.Origin, (ulong)loop, () => new OriginActor(options.Gateway))),
        new(ActorRole.Upgrade, 0, () => new UpgradeActor(first)),
        new(ActorRole.Groups, 0, () => new GroupActor(options.Gateway, options.Replica, first, options.StoreId, tails, own)),
    ];

    private static Refill? RefillOf(NodeOptions options, ClusterConfiguration first)
    {
        ulong[] buckets = [.. options.TopologyOptions.Buckets.Select(static one => RefillRecord.HashOf(one.Name, one.N)).Order()];

        // A node without a directory id never founds a cluster.
        DirectoryChecked? directory = first.ClusterId == 0 && options.StoreId != 0
            ? null
            : new(first.KnowsOther(options.Self, options.StoreId), first.RingEpoch);
        return options.Votes ? new Refill(first.Partitions, buckets, directory) { Subscriber = DirectoriesOf(options) } : null;
    }

    private static List<Address> ConfirmersOf(NodeOptions options) =>
    [
        .. Enumerable.Range(0, options.Topology.Partitions).Select(at => new Address(options.Self, ActorRole.Replica, (ulong)at)),
        .. Enumerable.Range(0, options.Gateway.Gateways).Select(at => new Address(options.Self, ActorRole.Gateway, (ulong)at)),
        .. options.TopologyOptions.Logs is { } logs ? [logs] : (Address[])[],
    ];

    private static ActorPlan HintsOf(NodeOptions options, int partition)
    {
        int partitions = options.Topology.Partitions;
        var place = new HintPartition(
            Token.FirstOf(partition, partitions).Value, Token.LastOf(partition, partitions).Value, options.Hints.ShareOf(partitions));
        return new ActorPlan(ActorRole.Hints, (ulong)partition, () => new HintActor(options.Hints, place));
    }
}
