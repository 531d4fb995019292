using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transfer;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using AkkaKv.Core.Watching;
using AkkaKv.Storage.Backlog;

namespace AkkaKv.Simulation.World;

/// <summary>
/// The options of a node's actors: hours become seconds, and batches are so small that a few keys take several.
/// </summary>
internal static class NodeTuning
{
    public static NodeOptions Of(SimWorld world, SimNode node, int loops, ClusterConfiguration? configuration)
    {
        WorldShape shape = world.Shape;
        int quorum = shape.Resizes ? (shape.Replicas / 2) + 1 : Math.Min(2, shape.Replicas);
        return new NodeOptions(
            node.Id,
            configuration?.Ring ?? world.Founding,
            new GatewayOptions
            {
                ContextSecret = SimWorld.Secret,
                Places = [],
                Quorum = new QuorumDefaults(shape.Replicas, quorum, quorum),
                Gateways = loops,
                WithoutMajority = shape.RefusesByDefault ? null : shape.Refuses ? WithoutMajority.Refuse : WithoutMajority.Accept,
                Buckets = BucketsOf(shape),
                DigestAboveBytes = world.Streams.Of("digests").Of(0, 0, 0, 0, 1, 80),
                PartWritesMax = world.Streams.Of("parts of entries").Of(1, 1024, 1024, 1024),
                RivalledMin = world.Streams.Of("forwarded pipelines").Of(0, 0, 2),
            },
            new ReplicaOptions(shape.SiblingsMax, shape.UnderWayMax)
            {
                Pages = shape.HasTinyPages ? TinyPages(world.Streams.Of("pages")) : new PageOptions(),
                Tree = new TreeOptions { Leaves = shape.TreeLeaves, SliceKeys = 4, PageKeys = 4,
                    ReservationTime = TimeSpan.FromSeconds(1) },
            })
        {
            Configuration = configuration,
            StoreId = node.StoreId,
            TopologyOptions = Speaking(shape) with
            {
                FormatsMax = node.FormatsMax,
                UpgradePatience = TimeSpan.FromMilliseconds(500),
                Secret = shape is { Formats: FormatScenario.Previous } or { Upgrades: true }
                    ? new ClusterSecret(node.StoreId, (ulong)node.Index + 1)
                    : null,
            },
            Ids = shape.Ids?.OptionsOf(world, node),
            Votes = true,
            Directories = shape.ChecksDirectories ? new() { Interval = TimeSpan.FromMilliseconds(250) } : null,
            Watches = shape.Watches ? WatchesOf(world.Streams.Of("watches")) : null,
            ExpiryInterval = shape.FreesExpired ? TimeSpan.FromMilliseconds(500) : null,
            Eviction = shape.Evicts ? EvictionScope.Caches : null,
            Transfer = Moving,
            AntiEntropy = Comparisons(shape),
            Hints = shape.Churns ? Churning(HintsOf(shape), world.Streams.Of("hints")) : HintsOf(shape),
            // As in the settings, the grace has a second at least. Without one, a node that lacks space would sweep without a pause.
            Reaping = new ReapOptions(new TimeSpan(Math.Max(shape.Grace, Second)), TimeSpan.FromSeconds(1), BatchKeysMax: 3)
            {
                AnswerTimeout = TimeSpan.FromSeconds(1),
                IdLifetimeMax = new TimeSpan(shape.Grace),
            },
        };
    }

    public static BacklogOptions TinyBacklog(RandomSource random) => new()
    {
        Delay = TimeSpan.FromMilliseconds(random.Of(0, 200, 2000)),
        BlockBytes = 160,
        ChunkBlocks = random.Of(1, 2),
        BufferKeys = random.Of(1, 2, 4),
        Fanout = 2,
    };

    // Some hints wait for longer than the grace although their target is back.
    private static HintOptions Churning(HintOptions usual, RandomSource random) =>
        (random.Chance(0.25) ? usual with { Lifetime = null, SpreadMax = TimeSpan.FromSeconds(25) } : usual)
            with { ListedKeysMax = 1, BatchKeysMax = random.Of(1, 3) };

    private static Dictionary<string, BucketDefaults> BucketsOf(WorldShape shape) =>
        shape.OwnQuorum() is { } own ? new() { [WorldShape.TransactionBucket] = own } : [];

    private static PageOptions TinyPages(RandomSource random) => new()
    {
        Shape = new PageShape(InlineBytesMax: random.Of(40, 120, 400), LeafBytesMax: random.Of(200, 600), ChildrenMax: random.Of(4, 6)),
        CacheBytes = random.Of(16 << 10, 1 << 20, 1 << 24),
        HeadBytesMax = random.Of(1, 300),
        ChangeListPlacesMax = random.Of(4, 20, 200),
        ChangeListBytesMax = 1 << 18,
        StepPages = random.Of(2, 16),
        FetchBytes = random.Of(1 << 10, 1 << 14),
        FetchTimeout = TimeSpan.FromMilliseconds(100),
        UpkeepInterval = TimeSpan.FromMilliseconds(300),
        Grace = TimeSpan.FromMilliseconds(random.Of(10, 1000)),
        WholeHintBytesMax = random.Of(0, 1000, int.MaxValue),
        FarBytesPerSecondMax = random.Of(0, 1 << 16, 1 << 20),
    };

    // The smallest log holds about four events.
    private static WatchOptions WatchesOf(RandomSource random) => new(random.Of(10_000, 50_000, 1 << 22), TimeSpan.FromMilliseconds(500))
    {
        LogLifetime = TimeSpan.FromSeconds(random.Of(4, 300)),
        FeedLifetime = TimeSpan.FromMilliseconds(500),
        PullPause = TimeSpan.FromMilliseconds(random.Of(10, 100, 400)),
        BatchBytesMax = random.Of(1000, 1 << 20),
        PageBytesMax = random.Of(5000, 1 << 17),
        ExaminedEventsMax = random.Of(30, 20_000),
        HistoryBytesMax = random.Of(700, 1 << 19),
        HistoryKeysMax = random.Of(2, 5, 1000),
        ValueBytesMax = random.Of(150, 1 << 15),
    };

    private static TransferOptions Moving { get; } = new()
    {
        PartitionsMax = 2,
        BatchBytes = 1024,
        MergesMax = 2,
        PullersMax = 2,
        PullTimeout = TimeSpan.FromSeconds(1),
        RetryDelay = TimeSpan.FromMilliseconds(50),
        RetryDelayMax = TimeSpan.FromSeconds(1),
        TriesMax = 2,
        ClearKeys = 3,
        HintsPoll = TimeSpan.FromMilliseconds(200),
        PauseMax = TimeSpan.FromMilliseconds(100),
    };

    private static TopologyOptions Speaking(WorldShape shape) => shape.Changes || shape.Ids is not null
        ? new TopologyOptions
        {
            PollInterval = TimeSpan.FromMilliseconds(200),
            // A living node that was declared dead learns of it only through this message, as late as in a real
            // cluster.
            DigestInterval = shape.DeclaresLiving ? new TopologyOptions().DigestInterval : TimeSpan.FromMilliseconds(500),
            ProposalTimeout = TimeSpan.FromSeconds(1),
            AnswerTimeout = TimeSpan.FromSeconds(2),
            GatherTimeout = TimeSpan.FromMilliseconds(300),
            FarewellTime = new TimeSpan(shape.FarewellTime),
            UnconfirmedEpochsMax = 3,
        }
        : new TopologyOptions();

    // A cluster that does not repair itself never compares.
    private static AntiEntropyOptions Comparisons(WorldShape shape) => new()
    {
        Interval = shape.RepairsItself ? new TimeSpan(shape.CompareInterval) : TimeSpan.FromDays(365),
        ExchangesMax = shape.RepairsItself ? 1 : 0,
        StepTimeout = TimeSpan.FromSeconds(1),
        RebuildPoll = TimeSpan.FromMilliseconds(50),
        RetryDelay = TimeSpan.FromMilliseconds(200),
        PauseMax = TimeSpan.FromMilliseconds(100),
        StepKeys = 8,
        StepMoves = 4,
        MovesMax = 2,
    };

    private static HintOptions HintsOf(WorldShape shape) => new()
    {
        BytesMax = shape.HintBytesMax,

        // Where hints expire, only the disks hold a write.
        Lifetime = shape is { LostDisksMax: 0, DeclaresLiving: false } ? new TimeSpan(shape.HintLifetime) : null,
        SpreadMax = TimeSpan.FromMilliseconds(300),
        BatchKeysMax = 3,
        BatchTimeout = TimeSpan.FromSeconds(1),
        Pause = TimeSpan.FromMilliseconds(20),
        BackoffMin = TimeSpan.FromMilliseconds(50),
        BackoffMax = TimeSpan.FromSeconds(1),
        DamagePatience = TimeSpan.FromSeconds(1),
        SweepPause = TimeSpan.FromSeconds(1),
    };
}
