using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.World;

/// <summary>The sizes, speeds and limits that a seed draws for the cluster before the run.</summary>
internal sealed record WorldShape
{
    /// <summary>The number of first members.</summary>
    public required int Nodes { get; init; }

    /// <summary>The number of machines, those of the first members before the others.</summary>
    public int Machines { get => field == 0 ? Nodes : field; init; }

    /// <summary>The members change during the run.</summary>
    public bool Changes { get; init; }

    /// <summary>N changes during the run, and clients use the default quorums.</summary>
    public bool Resizes { get; init; }

    /// <summary>Operators believe that silent nodes are lost, and declare them dead.</summary>
    public bool DeclaresLiving { get; init; }

    /// <summary>The time for which nodes that have left stay connected, in ticks.</summary>
    public long FarewellTime { get; init; } = 3 * TimeSpan.TicksPerSecond;

    /// <summary>The number of zones of the machines; 1 for none.</summary>
    public int Zones { get; init; } = 1;

    /// <summary>The layout at the start; null for none. Its N is <see cref="Replicas"/>.</summary>
    public DatacenterLayout? Datacenters { get; init; }

    /// <summary>What a message between datacenters takes beyond <see cref="Latency"/>, ticks.</summary>
    public long FarLatency { get; init; }

    public required int Partitions { get; init; }

    /// <summary>The cluster's N at the start.</summary>
    public required int Replicas { get; init; }

    /// <summary>Messages within a node are separate events, as between the event loops of a real one.</summary>
    public required bool LocalHops { get; init; }

    /// <summary>The largest number of event loops of a node; each process draws its own.</summary>
    public required int LoopsMax { get; init; }

    public required Durability Durability { get; init; }

    public required long SegmentBytes { get; init; }

    /// <summary>Sometimes so small that stores respond Busy.</summary>
    public required long PendingBytesMax { get; init; }

    /// <summary>Pending requests of one partition; sometimes so few that replicas respond Busy.</summary>
    public required int UnderWayMax { get; init; }

    /// <summary>Concurrent values beyond which a client's write is refused.</summary>
    public required int SiblingsMax { get; init; }

    public required int DotsPerBlock { get; init; }

    /// <summary>A message's usual latency, ticks; each one takes from this to three times as long.</summary>
    public required long Latency { get; init; }

    /// <summary>A sync's usual time, ticks.</summary>
    public required long SyncDelay { get; init; }

    /// <summary>The number of disks that may be lost in the run: the promise to keep writes ends at W of them.</summary>
    public required int LostDisksMax { get; init; }

    /// <summary>The interval of comparisons, ticks.</summary>
    public required long CompareInterval { get; init; }

    /// <summary>Leaves of all Merkle trees together; sometimes few, so that a leaf has several keys.</summary>
    public required int TreeLeaves { get; init; }

    /// <summary>The run takes a minute or so of virtual time, and something is away for much of it.</summary>
    public required bool IsLong { get; init; }

    /// <summary>
    /// The time after which deleted keys are reaped, ticks. Also the largest age of a backup when the restored node
    /// starts: an older state would restore deleted keys.
    /// </summary>
    public required long Grace { get; init; }

    /// <summary>Bytes of all hints of a node; sometimes few, so that some are dropped.</summary>
    public required long HintBytesMax { get; init; }

    /// <summary>Off where something other than the product writes into the stores and leaves objects that belong to no node.</summary>
    public bool StoresAreItsOwn { get; init; } = true;

    /// <summary>At the end the run waits until every deleted key is reaped.</summary>
    public required bool WaitsForReaping { get; init; }

    /// <summary>The settings of unique ids; null where no node makes any.</summary>
    public IdShape? Ids { get; init; }

    public FormatScenario Formats { get; init; }

    /// <summary>The level that the first processes allow.</summary>
    public FormatLevel FirstFormats => Formats == FormatScenario.Newest ? FormatLevels.Newest : FormatLevels.Previous;

    /// <summary>The level that all processes allow in the end.</summary>
    public FormatLevel LastFormats => Formats == FormatScenario.Held ? FirstFormats : FormatLevels.Newest;

    /// <summary>Values expire by the cluster's time, and markers replace them.</summary>
    public bool FreesExpired { get; init; }

    /// <summary>The nodes have the actors that evict.</summary>
    public bool Evicts { get; init; }

    /// <summary>No node has a setting for commands without a majority. Only the founding has recorded that they are refused.</summary>
    public bool RefusesByDefault { get; init; }

    internal const string TransactionBucket = "bank";

    /// <summary>The bucket of the transactions has a smaller N, where the cluster's own stays at three or more.</summary>
    public bool HasOwnN { get; init; }

    /// <summary>That N is a larger one instead, where the nodes suffice.</summary>
    public bool HasLargerN { get; init; }

    /// <summary>The clients of that bucket ask for a W of 1.</summary>
    public bool WritesAlone { get; init; }

    /// <summary>The quorum of the transactions' bucket, if it has one of its own.</summary>
    internal BucketDefaults? OwnQuorum() => this switch
    {
        { HasOwnN: true, HasLargerN: true, Replicas: >= 3 and var n } when Nodes > n => new(N: n + 1, R: n, W: n),
        { HasOwnN: true, Replicas: >= 3 and var n } => new(N: n - 1, R: (n / 2) + 1, W: (n / 2) + 1),
        _ => null,
    };

    /// <summary>Many keys die, and stores soon move them and their hints to tiny backlogs.</summary>
    public bool Churns { get; init; }

    /// <summary>In the runs whose hints expire.</summary>
    internal long HintLifetime => Grace * 3 / 4;

    /// <summary>The nodes remember the marks and ceilings of each other, as real ones always do.</summary>
    public bool ChecksDirectories { get; init; }

    /// <summary>Structured values have tiny pages.</summary>
    public bool HasTinyPages { get; init; }

    /// <summary>Clients list and count keys; stores cache objects, and some reads wait for the disk.</summary>
    public bool Lists { get; init; }

    /// <summary>The sessions send several reads and writes at once, which share a coordinator.</summary>
    public bool Batches { get; init; }

    /// <summary>Commands are refused without a majority.</summary>
    public bool Refuses { get; init; }

    /// <summary>The nodes start on the directories of an earlier release, which have no logs.</summary>
    public bool Upgrades { get; init; }

    /// <summary>The nodes have an event log and a feed.</summary>
    public bool Watches { get; init; }

    /// <summary>Replicas converge without reads, through anti-entropy.</summary>
    public required bool RepairsItself { get; init; }

    /// <summary>The R or W with which a client asks for a majority. Where N changes it is null, the default.</summary>
    internal int? Majority => Resizes ? null : (Replicas / 2) + 1;

    /// <summary>The limits cause Busy without any fault.</summary>
    public bool IsCrowded => PendingBytesMax < 64 << 10 || UnderWayMax < 1000;

    public static WorldShape Draw(RandomSource random, int nodes) => new()
    {
        Nodes = nodes,
        Partitions = random.Of(1, 4, 8, 16),
        Replicas = Math.Min(nodes, random.Of(1, 2, 3, 3, 3, 3, 3, 3, 4, 5)),
        LocalHops = random.Chance(0.4),
        Durability = random.Of(Durability.Always, Durability.Always, Durability.Always, Durability.Always, Durability.Always,
            Durability.Always, Durability.Interval, Durability.None),
        SegmentBytes = random.Of(8L << 10, 16L << 10, 32L << 10, 64L << 10),
        PendingBytesMax = random.Of(700, 4L << 10, 1L << 20, 1L << 20),
        UnderWayMax = random.Of(2, 5, 16_384, 16_384, 16_384, 16_384),
        SiblingsMax = random.Of(3, 20, 100, 100),
        DotsPerBlock = random.Of(1, 3, 20, 1024),
        Latency = random.Micros(20, 5_000),
        SyncDelay = random.Micros(20, 3_000),
        LostDisksMax = random.Of(0, 1, 1, 2),
        CompareInterval = random.Micros(500_000, 4_000_000),
        TreeLeaves = random.Of(32, 2048, 262_144),
        RepairsItself = random.Chance(0.8),
        LoopsMax = random.Of(1, 1, 1, 2, 3),
        IsLong = random.Chance(0.08),
        Grace = random.Of(12, 20) * TimeSpan.TicksPerSecond,
        HintBytesMax = random.Of(2L << 10, 100L << 10, 1L << 30, 1L << 30),
        WaitsForReaping = random.Chance(0.25),
    };

    /// <summary>
    /// The same shape with changing members. The new owners of a partition fetch and compare what the default list
    /// names, so that some node always compares.
    /// </summary>
    public WorldShape WithChanges(RandomSource random)
    {
        int founders = random.Between(1, Math.Min(Nodes, 5));
        return this with
        {
            Changes = true,
            Nodes = founders,
            Machines = Math.Max(Nodes, Math.Min(Nodes + 4, 9)),
            Replicas = random.Of(1, 2, 3, 3, 3, 3, 4),
            Zones = random.Of(1, 1, 2, 3),
            RepairsItself = true,
        };
    }

    /// <summary>The same with an absence that outlasts the grace, and time to reap after it.</summary>
    public WorldShape WithChurn() => this with { Churns = true, IsLong = true, Grace = 8 * TimeSpan.TicksPerSecond };

    /// <summary>The same with disks that are reset, and with counters where a majority of the disks always remains.</summary>
    public WorldShape WithResets() => this with
    {
        ChecksDirectories = true,
        RepairsItself = true,
        LostDisksMax = Math.Max(1, LostDisksMax),
        Ids = Ids is null ? null : Ids with { Counts = !Changes && Math.Max(1, LostDisksMax) <= Nodes / 2 },
    };

    /// <summary>The same with operators who also change N. The members must change already.</summary>
    public WorldShape WithResizing() => this with
    {
        Resizes = true,
        Replicas = Math.Min(Replicas, Nodes),
    };

    /// <summary>
    /// The same with operators who declare dead what lives. The longer the farewells, the longer those may ask for
    /// something.
    /// </summary>
    public WorldShape WithLivingDead(RandomSource random) => this with
    {
        DeclaresLiving = true,
        FarewellTime = random.Of(10, 20) * TimeSpan.TicksPerSecond,
    };

    /// <summary>The same in two or three datacenters.</summary>
    public WorldShape WithDatacenters(RandomSource random)
    {
        int count = random.Of(2, 2, 3);
        int replicas = random.Between(count, Math.Clamp(Nodes, count, 6));
        return this with
        {
            Nodes = Math.Max(Nodes, count),
            Machines = Math.Max(Machines, count),
            Replicas = replicas,
            Datacenters = DrawLayout(random, count, replicas),
            FarLatency = random.Micros(1_000, 40_000),
            Formats = FormatScenario.Newest,
        };
    }

    /// <summary>Each datacenter gets a replica, and any of them may come first.</summary>
    public static DatacenterLayout DrawLayout(RandomSource random, int count, int replicas)
    {
        int first = random.Next(count);
        int[] further = [.. Enumerable.Range(0, replicas - count).Select(_ => random.Next(count))];
        return DatacenterLayout.Of(string.Join(
            ',', Enumerable.Range(0, count).Select(at => $"site-{(first + at) % count}={1 + further.Count(one => one == at)}")))!;
    }
}
