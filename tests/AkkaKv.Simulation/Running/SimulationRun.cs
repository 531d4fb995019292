using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Operators;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// One seed from start to verdict: a fault-free start, work under faults, healing, convergence, and the checkers over
/// everything that was recorded.
/// </summary>
public sealed class SimulationRun
{
    private const long Second = TimeSpan.TicksPerSecond;

    private readonly SimulationOptions _options;
    private readonly SimWorld _world;
    private readonly SimNetwork _network;
    private readonly LiveCheckers _checkers;
    private readonly WorkloadPlan _plan;
    private readonly History _history = new();
    private readonly ClientPool _clients;
    private readonly ClientSession[] _sessions;
    private readonly FaultInjector _faults;
    private readonly List<PlannedFault> _schedule;
    private readonly OperatorSession[] _operators;
    private readonly HealedCluster _healed;
    private readonly WatchWorkload? _watches;
    private readonly BucketWorkload? _buckets;
    private readonly BackupDrill _backups;
    private readonly IdSession[] _idSessions;
    private readonly StructureWorkload? _structures;
    private readonly StrongWorkload? _strong;
    private readonly TransferWorkload? _transfers;
    private readonly OrderedWorkload? _ordered;
    private readonly InstantWorkload? _instants;

    private SimulationRun(SimulationOptions options, WorldSeams seams)
    {
        _options = options;
        var streams = new SeedStreams(options.Seed);
        WorldShape drawn = ShapeOf(options, streams);
        drawn = options.Datacenters ? drawn.WithDatacenters(streams.Of("datacenters")) : drawn;
        drawn = options.Churn ? drawn.WithChurn() : drawn;
        drawn = options.Resets ? drawn.WithResets() : drawn;
        WorldShape shape = seams.Shape(options.Resize ? drawn.WithResizing() : drawn);
        _world = new SimWorld(streams, shape, seams);
        _network = new SimNetwork(_world);
        _world.Network = _network;
        _world.KeyFiles = options.Encryption ? new SimKeyFiles(_world) : null;
        _checkers = LiveCheckers.Watch(_world);
        _plan = WorkloadPlan.Draw(streams.Of("workload"), shape, options.Operations);
        _clients = new ClientPool(_world, _history);
        _sessions = new ClientSession[_plan.Sessions];
        for (int i = 0; i < _sessions.Length; i++)
        {
            int share = (options.Operations / _sessions.Length) + (i < options.Operations % _sessions.Length ? 1 : 0);
            _sessions[i] = new ClientSession(_world, _plan, _clients, _history, i, share);
        }

        _faults = new FaultInjector(_world, _network, _checkers.Reachability.Believes);
        _schedule = [.. options.Schedule?.Invoke(_plan.FaultTicks)
            ?? FaultSchedule.Draw(streams.Of("faults"), shape, _plan.FaultTicks, options.Faults)];
        _schedule.RemoveAll(fault => options.Without.Contains(fault.Index));
        _operators = shape.Changes ? [new OperatorSession(_world, _network, 0), new OperatorSession(_world, _network, 1)] : [];
        _healed = new HealedCluster(_world, _network, _checkers.Reachability, _plan, _clients, _history);
        _watches = shape.Watches ? new WatchWorkload(_world) : null;
        _buckets = options.Buckets ? new BucketWorkload(_world, _network, _plan.FaultTicks) : null;
        _backups = new BackupDrill(_world);
        _structures = options.Structures ? new StructureWorkload(_world, _plan.FaultTicks, isVaried: options.Seed % 2 == 1) : null;
        _transfers = options.Transfers ? new TransferWorkload(_world, _network, _plan.FaultTicks) : null;
        _strong = options.Strong ? new StrongWorkload(_world, _plan.FaultTicks) : null;
        _ordered = options.Ordered ? new OrderedWorkload(_world, _network, _plan.FaultTicks, isolates: options.Seed % 2 == 1) : null;
        _instants = options.Backups ? new InstantWorkload(_world, _transfers?.Bank, _plan.FaultTicks) : null;
        _idSessions =
            shape.Ids is { } ids ? [.. Enumerable.Range(0, ids.Sessions).Select(number => new IdSession(_world, ids, number))] : [];
    }

    private static WorldShape ShapeOf(SimulationOptions options, SeedStreams streams)
    {
        WorldShape shape = WorldShape.Draw(streams.Of("shape"), options.Nodes);
        RandomSource random = streams.Of("changes");
        bool changes = random.Chance(0.5);
        if (options.Resize || options.Changes == Occurrence.Always || (options.Changes == Occurrence.Sometimes && changes))
            shape = WithChanges(shape, random, streams);
        options = options.Buckets && !options.Ordered ? options with { Ordered = true, NoWatches = true } : options;
        return shape with
        {
            Watches = options is { Ordered: true, NoWatches: false },
            LoopsMax = options.Loops ?? shape.LoopsMax,
            PendingBytesMax = options.Roomy ? 1 << 20 : shape.PendingBytesMax,
            UnderWayMax = options.Roomy ? 16_384 : shape.UnderWayMax,
            Refuses = options.Refuse,
            HasTinyPages = options.Pages,
            Lists = options.Listings,
            Batches = options.Batches,
            FreesExpired = true,
            RefusesByDefault = options is { Refuse: true, Founded: true, Formats: FormatScenario.Newest } && streams.Of("rule").Chance(0.5),
            HasOwnN = options is { OwnN: true, Formats: FormatScenario.Newest, Resize: false, Datacenters: false },
            WritesAlone = options is { Refuse: false, Datacenters: false } && streams.Of("alone").Chance(0.3),
            HasLargerN = options.Changes == Occurrence.Never && streams.Of("larger").Chance(0.5),
            Ids = IdShape.Draw(streams.Of("ids"), shape, options.Resets ? Occurrence.Always : options.Ids),
            Strong = options.Strong || options.Transfers || options.Ordered,
            Formats = options.Formats,
        };
    }

    private static WorldShape WithChanges(WorldShape shape, RandomSource random, SeedStreams streams)
    {
        WorldShape changing = shape.WithChanges(random);
        RandomSource living = streams.Of("living-dead");
        return living.Chance(0.35) ? changing.WithLivingDead(living) : changing;
    }

    /// <summary>Runs a seed.</summary>
    public static RunResult Of(SimulationOptions options) => Of(options, new WorldSeams());

    /// <summary>Runs a seed and prints every event as it happens.</summary>
    public static RunResult Told(SimulationOptions options, Action<string> tell)
    {
        var run = new SimulationRun(options, new WorldSeams());
        run._world.Trace.Tell = tell;
        return run.Run();
    }

    /// <summary>Runs a seed with parts of the product replaced.</summary>
    public static RunResult Of(SimulationOptions options, WorldSeams seams) => new SimulationRun(options, seams).Run();

    private RunResult Run()
    {
        RunEvidence? evidence = null;
        if (BeginQuietly() && WorkUnderFaults() && _healed.Converge(_faults))
        {
            evidence = new RunEvidence(_world, _checkers.Dots, _plan.Keys, _history, _healed.Final);
            foreach (IRunChecker checker in RunCheckers.All)
            {
                checker.Check(evidence, story => _world.Fail(checker.Promise, story));
                if (_world.Violation is not null)
                    break;
            }

            _buckets?.Check();
            _watches?.Check();
            _structures?.Check();
            _strong?.Check();
            _transfers?.Check();
            _ordered?.Check();
            if (_options.Pages)
                new PageChecker(_world).Check();
            RunDrills();
        }

        return ResultOf(evidence?.NewThenOld ?? 0, evidence?.SessionMisses ?? 0);
    }

    private void RunDrills()
    {
        // The last checks of these workloads cut links and restart nodes.
        if (_ordered is not null || _transfers is not null)
            _healed.Reconnect();
        new IdRevival(_world).Run();
        new SilenceDrill(_world, _network, _checkers.Reachability).Run();
        new DeclaredDeadDrill(_world).Run();
        if (_options.Resets && _world.Violation is null)
            RunDirectoryDrill();
        if (_options.Founders && _world.Violation is null)
            RunFoundingDrill();
        if (_options.NoRestore)
            return;
        new BackupCrashDrill(_world, _backups.Checkpoints).Run();
        new RestoreDrill(_world).Run();
    }

    private void RunDirectoryDrill()
    {
        DirectoryFault fault = _world.Streams.Of("directory-drill").Of<DirectoryFault>(Enum.GetValues<DirectoryFault>());
        if (new DirectoryDrill(_options.Seed, _world.Seams).Run(fault) is { } broken)
            _world.Fail(broken.Promise, $"in the drill {fault}: {broken.Story}");
    }

    private void RunFoundingDrill()
    {
        FoundingFault fault = _world.Streams.Of("founding-drill").Of<FoundingFault>(Enum.GetValues<FoundingFault>());
        if (new FoundingDrill(_options.Seed, fault, _world.Seams).Run() is { } broken)
            _world.Fail(broken.Promise, $"in the drill {fault}: {broken.Story}");
    }

    private bool BeginQuietly()
    {
        foreach (SimNode node in _world.Deployed)
            _world.Boot(node);
        bool areConnected = _world.RunUntil(() => _network.IsWhole, 10 * Second);
        Require(areConnected, "nodes that are up connect", "the nodes did not find each other in 10 s");

        // The first reports on the directories take a sync and two round trips.
        if (_world.Shape.ChecksDirectories)
            _world.RunUntil(() => _checkers.Reachability.AllBelieve(_world.Members), _world.Now + (10 * Second));

        // The gateways learn of the connections a moment later.
        _world.Wait(Second / 100);
        foreach (ClientSession session in _sessions)
            session.Start();

        // A little longer than the last operation, so that its replication ends undisturbed.
        long deadline = _world.Now + (60 * Second);
        int quiet = Math.Min(_options.Operations, WorkloadPlan.QuietOperations) * _sessions.Length;
        _world.RunUntil(() => _history.Operations.Count >= quiet && CountOf(OperationOutcome.Pending) == 0, deadline);

        // A new cluster orders nothing while a founder is away.
        if (_options.Founded)
            _world.RunUntil(() => _world.Members.All(_world.Line.KnowsFounding), deadline);
        return _world.Violation is null;
    }

    private bool WorkUnderFaults()
    {
        _backups.Start();
        _faults.Start(_schedule);
        if (_options.Memory)
            MemoryShortage.Start(_world, _plan.FaultTicks);
        if (_world.Shape.FirstFormats < _world.Shape.LastFormats)
            RollingUpgrade.Start(_world, _plan.FaultTicks / 2);
        foreach (ClientSession session in _sessions)
            session.StartBusy();
        foreach (OperatorSession one in _operators)
            one.Start();
        foreach (IdSession session in _idSessions)
            session.Start();
        _buckets?.Start();
        if (_world.Shape.Lists)
            new ListingWorkload(_world).Start(_plan.FaultTicks);
        _watches?.Start();
        _structures?.Start();
        _strong?.Start();
        _transfers?.Start();
        _ordered?.Start();
        _instants?.Start();
        long end = _world.Now + _plan.FaultTicks;
        long deadline = end + (3_600 * Second);
        bool areOver = _world.RunUntil(
            () => Array.TrueForAll(_sessions, session => session.IsOver) && _buckets?.IsOver is not false
                && _structures?.IsOver is not false && _strong?.IsOver is not false && _transfers?.IsOver is not false
                && _ordered?.IsOver is not false && _instants?.IsOver is not false,
            deadline);
        Require(areOver, "every session ends", "clients were still at work after an hour");
        _world.RunUntil(static () => false, Math.Max(end, _world.Now));
        foreach (OperatorSession one in _operators)
            one.Stop();
        foreach (IdSession session in _idSessions)
            session.Stop();
        return _world.Violation is null;
    }

    private int CountOf(OperationOutcome outcome) => _history.Operations.Count(operation => operation.Outcome == outcome);

    private void Require(bool condition, string promise, string story)
    {
        if (!condition)
            _world.Fail(promise, story);
    }

    private RunResult ResultOf(long newThenOld, long sessionMisses)
    {
        var counts = new RunCounts(
            _history.Operations.Count, CountOf(OperationOutcome.Ok), CountOf(OperationOutcome.NotAttempted),
            CountOf(OperationOutcome.Indeterminate), newThenOld, sessionMisses, _world.Disks.Losses.Count,
            _world.OrdersTaken, _world.Line.Changes, _world.LivingDead.Count, _world.Compactions, _world.KeyFiles?.Retired ?? 0);
        int[] planned = [.. _schedule.Select(static fault => fault.Index)];
        string[] transcript = _world.Violation is null ? [] : [.. _world.Trace.LastLines()];
        return new RunResult(
            _options, _world.Violation, _world.Shape.ToString(), _world.Trace.Hash, _world.Trace.Events, _world.Now, counts,
                _faults.Injected, planned, _world.Counted, transcript, _world.Excuses,
            _strong?.Counts ?? default,
            _ordered?.Counts ?? default, _transfers?.Counts ?? default, _watches?.Counts ?? default, _buckets?.Counts ?? default);
    }
}
