using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Operators;
using AkkaKv.Simulation.Upgrades;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// One seed from start to verdict: a fault-free start, work under faults, healing, convergence, and the checkers over
/// everything that was recorded.
/// </summary>
public sealed class SimulationRun
{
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
    private readonly BackupDrill _backups;
    private readonly IdSession[] _idSessions;
    private readonly TransferWorkload? _transfers;
    private readonly IWorkload[] _workloads;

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
        _backups = new BackupDrill(_world);
        _transfers = options.Transfers ? new TransferWorkload(_world, _network, _plan.FaultTicks) : null;
        _workloads = [.. WorkloadsOf(options, _plan.FaultTicks).OfType<IWorkload>()];
        _idSessions =
            shape.Ids is { } ids ? [.. Enumerable.Range(0, ids.Sessions).Select(number => new IdSession(_world, ids, number))] : [];
    }

    // They start and are checked in this order.
    private IWorkload?[] WorkloadsOf(SimulationOptions options, long ticks) =>
    [
        options.Buckets ? new BucketWorkload(_world, _network, ticks) : null,
        options.Caches ? new CacheWorkload(_world, ticks) : null,
        _world.Shape.Lists ? new ListingWorkload(_world, ticks) : null,
        options is { Ordered: true, NoWatches: false } ? new WatchWorkload(_world) : null,
        options.History ? new HistoryWorkload(_world, ticks) : null,
        options.Structures ? new StructureWorkload(_world, ticks, isVaried: options.Seed % 2 == 1) : null,
        options.Strong ? new StrongWorkload(_world, ticks) : null,
        options.Stock ? new StockWorkload(_world, ticks) : null,
        _transfers,
        options.Ordered ? new OrderedWorkload(_world, _network, ticks, isolates: options.Seed % 2 == 1) : null,
        options.Backups ? new InstantWorkload(_world, _transfers?.Bank, ticks) : null,
        options.Purges ? new PurgeWorkload(_world, ticks) : null,
    ];

    private static WorldShape ShapeOf(SimulationOptions options, SeedStreams streams)
    {
        WorldShape shape = WorldShape.Draw(streams.Of("shape"), options.Nodes);
        RandomSource random = streams.Of("changes");
        bool changes = random.Chance(0.5);
        if (options.Resize || options.Changes == Occurrence.Always || (options.Changes == Occurrence.Sometimes && changes))
            shape = WithChanges(shape, random, streams);
        options = (options.Buckets || options.Caches) && !options.Ordered ? options with { Ordered = true, NoWatches = true } : options;
        options = options.FullStop ? options with { Formats = FormatScenario.Newest } : options;
        return shape with
        {
            Upgrades = options.FullStop,
            Watches = options is { Ordered: true, NoWatches: false } or { History: true },
            LoopsMax = options.Loops ?? shape.LoopsMax,
            PendingBytesMax = options.Roomy ? 1 << 20 : shape.PendingBytesMax,
            UnderWayMax = options.Roomy ? 16_384 : shape.UnderWayMax,
            Refuses = options.Refuse,
            HasTinyPages = options.Pages,
            Lists = options.Listings,
            Batches = options.Batches,
            FreesExpired = true,
            Evicts = options.Caches,
            RefusesByDefault = options is { Refuse: true, Founded: true, Formats: FormatScenario.Newest } && streams.Of("rule").Chance(0.5),
            HasOwnN = options is { OwnN: true, Formats: FormatScenario.Newest, Resize: false, Datacenters: false },
            WritesAlone = options is { Refuse: false, Datacenters: false } && streams.Of("alone").Chance(0.3),
            HasLargerN = options.Changes == Occurrence.Never && streams.Of("larger").Chance(0.5),
            Ids = IdShape.Draw(streams.Of("ids"), shape, options.Resets ? Occurrence.Always : options.Ids),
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
        if ((_options.FullStop ? BeginAfterFullStop() : BeginQuietly()) && WorkUnderFaults() && _healed.Converge(_faults))
        {
            var evidence = new RunEvidence(_world, _checkers.Dots, _plan.Keys, _history, _healed.Final);
            foreach (IRunChecker checker in RunCheckers.All)
            {
                checker.Check(evidence, story => _world.Fail(checker.Promise, story));
                if (_world.Violation is not null)
                    break;
            }

            foreach (IWorkload workload in _workloads)
                workload.Check();
            if (_options.Pages)
                new PageChecker(_world).Check();
            RunDrills();
        }

        return Result();
    }

    private void RunDrills()
    {
        // The last checks of these workloads cut links and restart nodes.
        if (_options.Ordered || _options.Transfers)
            _healed.Reconnect();
        new IdRevival(_world).Run();
        new SilenceDrill(_world, _network, _checkers.Reachability).Run();
        new DeclaredDeadDrill(_world).Run();
        if (_options.Resets)
            RunDrill<DirectoryFault>("directory-drill", fault => new DirectoryDrill(_options.Seed, _world.Seams).Run(fault));
        if (_options.Founders)
            RunDrill<FoundingFault>("founding-drill", fault => new FoundingDrill(_options.Seed, fault, _world.Seams).Run());
        if (_options.NoRestore)
            return;
        new BackupCrashDrill(_world, _backups.Checkpoints).Run();
        new RestoreDrill(_world).Run();
    }

    private void RunDrill<TFault>(string stream, Func<TFault, Violation?> run)
        where TFault : struct, Enum
    {
        TFault fault = _world.Streams.Of(stream).Of<TFault>(Enum.GetValues<TFault>());
        if (_world.Violation is null && run(fault) is { } broken)
            _world.Fail(broken.Promise, $"in the drill {fault}: {broken.Story}");
    }

    // The clients and the faults do not wait for the upgrade.
    private bool BeginAfterFullStop()
    {
        new FullStop(_world).Start(_transfers?.Bank ?? new Bank(_world));
        return _world.Violation is null;
    }

    private bool BeginQuietly()
    {
        foreach (SimNode node in _world.Deployed)
            _world.Boot(node);
        if (!_world.RunUntil(() => _network.IsWhole, 10 * Second))
            _world.Fail("nodes that are up connect", "the nodes did not find each other in 10 s");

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
        foreach (IWorkload workload in _workloads)
            workload.Start();
        long end = _world.Now + _plan.FaultTicks;
        long deadline = end + (3_600 * Second);
        if (!_world.RunUntil(() => _sessions.All(static one => one.IsOver) && _workloads.All(static one => one.IsOver), deadline))
            _world.Fail("every session ends", "clients were still at work after an hour");
        _world.RunUntil(static () => false, Math.Max(end, _world.Now));
        foreach (OperatorSession one in _operators)
            one.Stop();
        foreach (IdSession session in _idSessions)
            session.Stop();
        return _world.Violation is null;
    }

    private int CountOf(OperationOutcome outcome) => _history.Operations.Count(operation => operation.Outcome == outcome);

    private RunResult Result()
    {
        RunCounts counts = _world.Counts;
        counts.Add(RunCount.Operations, _history.Operations.Count);
        counts.Add(RunCount.Succeeded, CountOf(OperationOutcome.Ok));
        counts.Add(RunCount.NotAttempted, CountOf(OperationOutcome.NotAttempted));
        counts.Add(RunCount.Indeterminate, CountOf(OperationOutcome.Indeterminate));
        counts.Add(RunCount.LostDisks, _world.Disks.Losses.Count);
        counts.Add(RunCount.LivingDead, _world.LivingDead.Count);
        int[] planned = [.. _schedule.Select(static fault => fault.Index)];
        string[] transcript = _world.Violation is null ? [] : [.. _world.Trace.LastLines()];
        return new RunResult(
            _options, _world.Violation, _world.Shape.ToString(), _world.Trace.Hash, _world.Trace.Events, _world.Now, counts,
            _faults.Injected, planned, _world.Counted, transcript, _world.Excuses);
    }
}
