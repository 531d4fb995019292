using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Disk;
using AkkaKv.Simulation.Virtual;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A cluster in one thread on virtual time. All events are in one heap; all random numbers come from one seed.
/// </summary>
internal sealed class SimWorld
{
    public const string Cluster = "simulation";

    public static readonly ReadOnlyMemory<byte> Secret = "simulation"u8.ToArray();

    private readonly EventHeap _events = new();
    private readonly RandomSource _hops;

    // The events so far at the present time.
    private int _eventsAtOnce;

    public SimWorld(SeedStreams streams, WorldShape shape, WorldSeams seams)
    {
        Streams = streams;
        Shape = shape;
        Seams = seams;
        Disks = new SimDisks(this);
        _hops = streams.Of("hop-delay");
        Nodes = new SimNode[shape.Machines];
        RandomSource clocks = streams.Of("clocks");
        for (int i = 0; i < Nodes.Length; i++)
            Nodes[i] = new SimNode(i, ClockOf(clocks)) { Disk = Disks.Make(i, 1), Member = MemberOf(i), IsDeployed = i < shape.Nodes };
        foreach (SimNode node in Nodes)
            node.FormatsMax = shape.FirstFormats;
        Founding = new RingTopology(1, shape.Partitions, shape.Replicas, [.. Nodes.Take(shape.Nodes).Select(node => node.Member)])
        {
            Datacenters = shape.Datacenters,
        };
        LivingDead = new LivingDead(this);
        Damaged = new DamagedRecords(this);
        Observers.Add(Damaged);
        Line = new ConfigurationHistory(this);
        Calls = new PendingCalls(this);
        Deployment = new Deployment(this);
    }

    public SeedStreams Streams { get; }

    public WorldShape Shape { get; }

    public WorldSeams Seams { get; }

    public Trace Trace { get; } = new();

    public Excuses Excuses { get; } = new();

    /// <summary>They see what happens. The run adds its checkers here.</summary>
    public WorldObservers Observers { get; } = new();

    public SimNode[] Nodes { get; }

    /// <summary>The connections between the nodes; set before any of them starts.</summary>
    public INodeNetwork Network { get; set; } = null!;

    /// <summary>Null in a run without encryption; set before any node starts.</summary>
    public SimKeyFiles? KeyFiles { get; set; }

    /// <summary>The first members of the cluster.</summary>
    public RingTopology Founding { get; }

    /// <summary>Every configuration that any node ever had.</summary>
    public ConfigurationHistory Line { get; }

    /// <summary>The nodes that were declared dead and live on.</summary>
    public LivingDead LivingDead { get; }

    /// <summary>The worker numbers that operators give to data directories, where the members do not lease them.</summary>
    public AssignedWorkers Workers { get; } = new();

    /// <summary>The checks wait until no request is under way. Clients that poll without an end begin no poll meanwhile.</summary>
    public bool AwaitsQuiet { get; set; }

    /// <summary>The faults have ended.</summary>
    public bool IsHealed { get; set; }

    /// <summary>Requests of operators and of id clients.</summary>
    public PendingCalls Calls { get; }

    /// <summary>Which machines run, and the configurations that their processes start with.</summary>
    public Deployment Deployment { get; }

    /// <summary>The machines that should have a process, in order.</summary>
    public IEnumerable<SimNode> Deployed => Nodes.Where(static node => node.IsDeployed);

    /// <summary>The members of the newest adopted configuration, in the order of the machines.</summary>
    public IReadOnlyList<SimNode> Members => Line.Members;

    /// <summary>The newest adopted ring.</summary>
    public RingSnapshot Ring => Line.Ring;

    /// <summary>Virtual time since the start, in ticks of 100 ns.</summary>
    public long Now { get; private set; }

    /// <summary>The first broken promise; the run ends there.</summary>
    public Violation? Violation { get; private set; }

    /// <summary>The disks of the nodes.</summary>
    public SimDisks Disks { get; }

    /// <summary>The records that disks have damaged under running processes.</summary>
    public DamagedRecords Damaged { get; }

    /// <summary>The counters of the actors of all nodes, by <see cref="Counter"/>.</summary>
    public long[] Counted { get; } = new long[Enum.GetValues<Counter>().Length];

    /// <summary>What the simulator itself counts.</summary>
    public RunCounts Counts { get; } = new();

    /// <summary>Messages to actors and nodes that do not exist.</summary>
    public long DroppedUnknownAddress { get; set; }

    /// <summary>Receives the responses to clients.</summary>
    public Action<int, Message> Reply { get; set; } = static (_, _) => { };

    /// <summary>The messages of a batch bear the number of its first operation. This has the operation of each key.</summary>
    public Dictionary<(int First, StoreKey Key), int> Batched { get; } = [];

    /// <summary>Called when a process has died.</summary>
    public Action<SimNode> NodeDied { get; set; } = static _ => { };

    private NodeClock ClockOf(RandomSource clocks) =>
        new(this, clocks.Between(-5_000, 5_000) * TimeSpan.TicksPerMillisecond, clocks.Between(-100, 100) * 1e-6);

    public void At(long due, Action run) => _events.Add(Math.Max(due, Now), run);

    public void After(long delay, Action run) => At(Now + delay, run);

    public SimNode NodeOf(NodeId node) => Nodes[SimNode.IndexOf(node)];

    public IEnumerable<SimNode> PeersOf(SimNode node) => Nodes.Where(peer => peer != node);

    public SimNode[] OwnersOf(StoreKey key) => [.. Ring.OwnersOf(Ring.PartitionOf(key)).Select(NodeOf)];

    /// <summary>The owners of the key, in the order in which they campaign for its log.</summary>
    public SimNode[] CandidatesOf(StoreKey key) => [.. LeaderOrder.Of(Ring, Ring.PartitionOf(key)).Select(NodeOf)];

    /// <summary>
    /// Runs events until the condition holds, virtual time reaches the deadline, or a promise is broken.
    /// </summary>
    /// <returns>True when the condition holds.</returns>
    public bool RunUntil(Func<bool> done, long deadline)
    {
        while (Violation is null)
        {
            if (done())
                return true;
            if (_events.TakeDue(deadline) is not var (due, run))
            {
                Now = Math.Max(Now, deadline);
                return done();
            }

            (_eventsAtOnce, Now) = (due == Now ? _eventsAtOnce + 1 : 0, due);
            if (_eventsAtOnce > 100_000)
                Fail("time passes", "Actors keep each other busy without waiting for anything.");
            run();
        }

        return false;
    }

    public void Wait(long ticks) => RunUntil(static () => false, Now + ticks);

    /// <summary>Evaluates a costly condition at intervals, until it is false or a promise is broken.</summary>
    /// <returns>True when it still holds after the limit.</returns>
    public bool Persists(Func<bool> condition, long limitTicks, long intervalTicks)
    {
        for (long deadline = Now + limitTicks; Violation is null && condition(); Wait(intervalTicks))
        {
            if (Now >= deadline)
                return true;
        }

        return false;
    }

    /// <summary>Starts a call, and runs until it reports its result. Returns the default if a promise is broken first.</summary>
    public T? Await<T>(Action<Action<T>> start)
    {
        (bool isDone, T? result) = (false, default(T));
        start(found => (isDone, result) = (true, found));
        RunUntil(() => isDone, long.MaxValue);
        return result;
    }

    public void Fail(string promise, string story) => Violation ??= new Violation(promise, story);

    /// <summary>
    /// Runs work of a process. A power failure ends the process; any other exception is a fault of the product.
    /// </summary>
    public void Guard(SimNode node, Action work)
    {
        try
        {
            work();
        }
        catch (ProcessDiedException)
        {
            Crash(node, losesPower: false);
            After(TimeSpan.TicksPerMillisecond * 20, () => Boot(node));
        }
        catch (PowerCutException)
        {
            Crash(node, losesPower: true);
            After(TimeSpan.TicksPerMillisecond * 300, () => Boot(node));
        }
#pragma warning disable CA1031 // Whatever an actor throws would have stopped its node: that is what is reported.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Fail("a node stops only when it is stopped", $"{node.Id} stopped itself: {failure}");
        }
    }

    public void Boot(SimNode node)
    {
        if (node.IsUp || !node.IsDeployed || Violation is not null || Deployment.AsksFirst(node))
            return;
        node.Boots++;
        node.PausedUntil = 0;
        var life = new NodeLifecycle(this, node);
        Trace.Note(Now, node.Index, $"starts, process {node.Boots}, disk {node.Disks}");
        try
        {
            life.Store.Open(OptionsOf(node));
        }
        catch (PowerCutException)
        {
            Disks.LosePower(node);
            Retry(node, "lost power while opening its store");
            return;
        }
        catch (StoreOpenException failure)
        {
            node.Disk.LoseProcess();
            OnOpenFailed(node, failure);
            return;
        }

        if (OutdatedLog.IsToReplace(life.Store.Log))
        {
            Disks.SetAside(node, StoredConfiguration.Of(life.Store));
            Boot(node);
            return;
        }

        node.RenewsActor = false;
        node.StoreId = life.Store.Log.Identity.VoterId;
        node.Life = life;
        Observers.Notify(observer => observer.StoreOpened(node, life.Store));
        if (node.IsRotten)
            Damaged.Find(node);
        ClusterConfiguration? configuration = Deployment.ConfigurationOf(node);
        Network.NodeStarts(node, configuration);
        Guard(node, () => life.Start(NodeTuning.Of(this, node, life.Loops, configuration)));
        Observers.Notify(observer => observer.ProcessStarted(life));
        Network.NodeUp(node);
    }

    public void Crash(SimNode node, bool losesPower)
    {
        if (!node.IsUp)
            return;
        Trace.Note(Now, node.Index, losesPower ? "loses power" : "is killed");
        node.Life = null;
        if (losesPower)
            Disks.LosePower(node);
        else
            node.Disk.LoseProcess();

        Observers.Notify(observer => observer.ProcessDied(node));
        Network.NodeDown(node, losesPower);
        NodeDied(node);
    }

    /// <summary>Replaces the running process, if there is one.</summary>
    public void Restart(SimNode node)
    {
        if (!node.IsUp)
            return;
        Crash(node, losesPower: false);
        Boot(node);
    }

    /// <summary>The machine is lost permanently, and its disk with it.</summary>
    public void Bury(SimNode node)
    {
        Crash(node, losesPower: false);
        node.IsDead = true;
        node.IsDeployed = false;
        LivingDead.Ended(node);
        Trace.Note(Now, node.Index, "is lost permanently");
        Disks.LoseData(node);
    }

    public long HopDelay() => _hops.Next(400);

    private void OnOpenFailed(SimNode node, StoreOpenException failure)
    {
        if (failure.InnerException is IOException and not EncryptionKeyException)
        {
            Retry(node, "could not open its store: " + failure.InnerException.Message);
        }
        else if (node.IsRotten)
        {
            Disks.Replace(node);
            Boot(node);
        }
        else
        {
            Fail("a store opens again after any crash", $"{node.Id}: {failure.Message}");
        }
    }

    private void Retry(SimNode node, string why)
    {
        Trace.Note(Now, node.Index, why);
        After(TimeSpan.TicksPerMillisecond * 200, () => Boot(node));
    }

    private RingMember MemberOf(int machine) =>
        new(SimNode.NameOf(machine), 1, Shape.Zones == 1 ? "" : "zone-" + (machine % Shape.Zones))
        {
            Endpoint = $"node-{machine + 1}:7000",
            Http = $"node-{machine + 1}:8000",
            Datacenter = Shape.Datacenters?.DatacenterAt(machine),
        };

    public StoreOptions OptionsOf(SimNode node)
    {
        RandomSource identities = Streams.Of("identity-" + node.Index, node.Boots);
        return Seams.Store(new StoreOptions
        {
            Node = node.Id.Name,
            Cluster = Cluster,
            Time = node.Clock,
            DrawId = identities.NextUInt64,
            Partitions = Shape.Partitions,
            Durability = Shape.Durability,
            SegmentBytes = Shape.SegmentBytes,
            PendingBytesMax = Shape.PendingBytesMax,
            MemoryBytesMax = node.MemoryBytesMax,
            Backlog = Shape.Churns ? NodeTuning.TinyBacklog(Streams.Of("backlog-" + node.Index, node.Boots)) : new(),
            DotsPerBlock = Shape.DotsPerBlock,
            DotsPerReservation = 8L * Shape.DotsPerBlock,
            SpaceInterval = TimeSpan.FromMilliseconds(100),
            CompactionInterval = TimeSpan.FromMilliseconds(100),
            CompactionPieceBytes = (int)Shape.SegmentBytes / 4,
            FreedSliceBytes = Shape.SegmentBytes / 2,
            ScrubDelay = TimeSpan.FromSeconds(2),
            ScrubInterval = TimeSpan.FromSeconds(5),
            RenewWriter = node.RenewsActor,
            Encryption = KeyFiles?.OptionsOf(node),
        });
    }
}

/// <summary>A broken promise and its description.</summary>
public sealed record Violation(string Promise, string Story);
