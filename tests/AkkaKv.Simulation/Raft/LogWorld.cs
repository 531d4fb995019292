using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Simulation.Virtual;

namespace AkkaKv.Simulation.Raft;

/// <summary>Nodes with replicated logs, and their clients, on virtual time. The logs are the product's; the store is a model.</summary>
internal sealed class LogWorld
{
    private const long FaultTicks = 6 * Second;
    private const long HealingTicksMax = 60 * Second;

    // Several times those of the busiest sound run.
    private const long EventsMax = 2_000_000;

    private readonly EventHeap _events = new();
    private readonly Action<string>? _tell;
    private long _eventCount;

    /// <param name="tell">Gets each event as a line.</param>
    public LogWorld(LogScenario scenario, LogMutation? mutation = null, Action<string>? tell = null)
    {
        (Scenario, Mutation, _tell) = (scenario, mutation ?? new LogMutation(), tell);
        (Network, Checker, Faults) = (new LogNetwork(this), new LogChecker(this), new LogFaults(this));
        Nodes = [.. Enumerable.Range(0, scenario.Nodes).Select(number => new LogNode(this, number))];
        Clients = [.. Nodes.Select(node => new LogClient(this, origin: node.Number + 1, node.Number))];
        foreach (LogPlan log in scenario.Logs.Where(static log => log.Ring == 0))
        {
            foreach (LogDisk disk in log.Members.Select(member => Nodes[member].Disk))
            {
                foreach (int key in Enumerable.Range(0, LogScenario.Keys).Where(log.Has))
                    disk.Add(log, new CopiedKey(Cell.First(key)));
                disk.Keep(disk.Count);
            }
        }

        RandomSource random = new SeedStreams(scenario.Seed).Of("starts");
        foreach (LogNode node in Nodes)
        {
            node.FirstStart = scenario.HasUnequalStarts ? (random.Micros(100, 2_000_000), 1 + (ulong)random.Next(50)) : node.FirstStart;
            After(node.FirstStart.At, node.Wake);
            node.Start();
        }
    }

    public LogScenario Scenario { get; }

    public LogMutation Mutation { get; }

    public LogNetwork Network { get; }

    public LogChecker Checker { get; }

    public LogFaults Faults { get; }

    public LogNode[] Nodes { get; }

    public LogClient[] Clients { get; }

    public long Now { get; private set; }

    /// <summary>The newest ring that was decided. The nodes learn it later.</summary>
    public int Ring { get; private set; }

    public ulong TermMax { get; private set; }

    /// <summary>The effects of all members so far, by the name of their type, or of their message's.</summary>
    public Dictionary<string, long> Counts { get; } = new(StringComparer.Ordinal);

    /// <returns>Null when every promise has held.</returns>
    public static LogViolationException? Judge(Action run)
    {
        try
        {
            run();
            return null;
        }
        catch (InvariantException broken)
        {
            return new LogViolationException(LogPromise.Invariants, broken.ToString());
        }
        catch (LogViolationException violation)
        {
            return violation;
        }
    }

    /// <summary>Runs a seed: faults, then healing, then silence.</summary>
    public LogViolationException? Run() => Judge(() =>
    {
        Array.ForEach(Clients, static client => client.WorkUntil(FaultTicks));
        Faults.InjectUntil(FaultTicks);
        ChangeRings(new SeedStreams(Scenario.Seed).Of("rings"));
        RunFor(FaultTicks);
        Heal();
        Checker.CheckEnd();
    });

    public void After(long ticks, Action action) => _events.Add(Now + ticks, action);

    public void RunFor(long ticks)
    {
        long end = Now + ticks;
        while (_events.TakeDue(end) is var (due, run))
        {
            if (++_eventCount > EventsMax)
                throw new LogViolationException(LogPromise.Silence, $"the run has more than {EventsMax} events");
            Now = due;
            run();
        }

        Now = end;
    }

    /// <returns>The time that it has taken.</returns>
    public TimeSpan RunUntil(string what, Func<bool> isReached)
    {
        long began = Now;
        for (; !isReached(); RunFor(TimeSpan.TicksPerMillisecond * 5))
        {
            if (Now - began > HealingTicksMax)
                throw new LogViolationException(LogPromise.Convergence, $"this never holds: {what}");
        }

        return new TimeSpan(Now - began);
    }

    /// <summary>Requires that all members fall silent, and stay so.</summary>
    public void RequireSilence()
    {
        RunFor(10 * Second);
        long before = Counts.Values.Sum();
        RunFor(60 * Second);
        if (Counts.Values.Sum() - before is > 0 and var effects)
            throw new LogViolationException(LogPromise.Silence, $"the members have had {effects} effects in an idle minute");
    }

    public void Tell(string text) => _tell?.Invoke($"{Now / (double)TimeSpan.TicksPerMillisecond,10:0.000} {text}");

    public void Tell(LogHost host, RaftEffect effect)
    {
        string kind = ((effect as SendMessage)?.Message ?? (object)effect).GetType().Name;
        Counts[kind] = Counts.GetValueOrDefault(kind) + 1;
        TermMax = Math.Max(TermMax, host.Member.Term);
        if (_tell is null)
            return;
        LogEntry[] entries = (effect as SaveEntries)?.Entries ?? ((effect as SendMessage)?.Message as AppendRequest)?.Entries ?? [];
        Tell($"{host.Plan} node {host.Node.Number} rank {host.Rank}: {effect} {string.Join(' ', entries.Select(static one => one.Id))}");
    }

    // The barrier of a real change waits for more: here the next ring may come while learners still lack everything.
    private void ChangeRings(RandomSource random) => After(random.Micros(100_000, 2_000_000), () =>
    {
        if (Ring + 1 < Scenario.Rings && Scenario.Logs.Where(log => log.Ring == Ring).All(Checker.HasCommitted))
        {
            int ring = ++Ring;
            Tell($"ring {ring} is decided");
            Array.ForEach(Nodes, node => After(random.Micros(1000, 500_000), () => node.Learn(ring)));
        }

        if (Ring + 1 < Scenario.Rings)
            ChangeRings(random);
    });

    // A group must not need all its members. The others may have recovered by then, which only helps.
    private void RequireProgressWithout(LogNode absent)
    {
        RunFor(2 * Second);
        Array.ForEach(Nodes, static node => node.Start());
        absent.Stop(absent.Disk.Written);
        RunFor(2 * Second);
        foreach (LogPlan log in Scenario.Logs.Where(log => log.Ring == Scenario.Rings - 1 && Checker.HasCommitted(log)))
        {
            RaftMember[] sound = [.. log.Members.Select(member => Nodes[member].HostOf(log)?.Member).OfType<RaftMember>()
                .Where(static member => !member.IsRecovering)];
            if (sound.Length > log.Voters / 2 && !Checker.HasLostCopies)
                RunUntil($"{log} commits without node {absent.Number}", () => Array.Exists(sound, HasCommittedAll));
        }

        static bool HasCommittedAll(RaftMember member) => member.Leader is not null && member.Log.Commit == member.Log.Last.Index;
    }

    private void Heal()
    {
        Network.Faults = 0;
        RequireProgressWithout(Nodes[(int)(Scenario.Seed % (ulong)Nodes.Length)]);
        Array.ForEach(Nodes, static node => node.Start());
        Network.RefreshViews();
        RunUntil("the last ring is decided", () => Ring + 1 == Scenario.Rings);
        RunUntil("every call has ended", () => Array.TrueForAll(Clients, static client => client.IsIdle));
        RequireSilence();
        foreach (LogPlan log in Scenario.Logs)
        {
            RaftMember[] members = [.. log.Members.Select(member => Nodes[member].HostOf(log)!.Member)];
            if (Array.Exists(members, one => one.IsRecovering || !one.Log.HasStart || one.Log.Applied.Last != members[0].Log.Last))
                throw new LogViolationException(LogPromise.Convergence, $"the members of {log} are silent, and not all have applied it");
        }
    }
}
