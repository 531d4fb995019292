using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>One log: the partitions that have the same members in one ring.</summary>
/// <param name="Members">The nodes, by their ranks. The voters come first.</param>
internal sealed record LogPlan(int Ring, int[] Partitions, int[] Members, int Voters)
{
    public bool Has(int key) => Partitions.Contains(key % LogScenario.Partitions);

    public bool Precedes(LogPlan other) => other.Ring == Ring + 1 && Partitions.Intersect(other.Partitions).Any();

    public override string ToString() => $"log {Ring}/{Partitions[0]}";
}

/// <summary>What a seed draws for a run of the replicated logs.</summary>
/// <param name="Logs">Of all rings. A change of the members adds two rings: one with the new owners as learners, and the new one.</param>
internal sealed record LogScenario(ulong Seed, int Nodes, LogPlan[] Logs)
{
    public const int Partitions = 3;
    public const int Keys = 2 * Partitions;

    /// <summary>Has the limits of all members, but not their ranks.</summary>
    public RaftOptions Limits { get; init; } = new(Self: 0, Voters: 1);

    /// <summary>Half of the requests are answered before their sync, as with the durability <c>interval</c>.</summary>
    public bool IsRelaxed { get; init; }

    /// <summary>Most disks of a log may be lost at once. Its members must then continue, but may lose entries.</summary>
    public bool IsLossy { get; init; }

    /// <summary>The share of the messages that are lost, and of those that are repeated or very late.</summary>
    public double MessageFaults { get; init; }

    /// <summary>The share of the changes that a node's failure detector notices late, so that the views differ.</summary>
    public double SlowDetections { get; init; }

    /// <summary>The members get different starts of the first logs, and some get theirs late.</summary>
    public bool HasUnequalStarts { get; init; }

    /// <summary>A message between two nodes takes two or three times as long.</summary>
    public long LatencyTicks { get; init; }

    /// <summary>Each seed has only some kinds, so that these pile up.</summary>
    public LogFault[] Faults { get; init; } = [];

    public int FaultMicrosMax { get; init; }

    /// <summary>How often a fault follows a step of an election at once.</summary>
    public double TriggerChance { get; init; }

    public int Rings => Logs[^1].Ring + 1;

    /// <summary>One log on all nodes, with the default limits and a sound network.</summary>
    public static LogScenario Plain(ulong seed, int nodes) =>
        new(seed, nodes, [new LogPlan(0, [.. Enumerable.Range(0, Partitions)], [.. Enumerable.Range(0, nodes)], nodes)]);

    public static LogScenario Draw(ulong seed)
    {
        RandomSource random = new SeedStreams(seed).Of("scenario");
        int nodes = random.Of(3, 3, 4, 5, 5, 6);
        int[][] owners = DrawOwners(random, nodes);
        List<LogPlan> logs = [.. Group(0, owners, owners)];
        for (int changes = random.Of(0, 0, 1, 1, 2); changes > 0; changes--)
        {
            (int[][] next, int ring) = (DrawOwners(random, nodes), logs[^1].Ring + 1);
            logs.AddRange([.. Group(ring, owners, next), .. Group(ring + 1, next, next)]);
            owners = next;
        }

        double shareOfFaults = random.Of(0.2, 0.5, 1);
        return new LogScenario(seed, nodes, [.. logs])
        {
            Limits = new RaftOptions(Self: 0, Voters: 1)
            {
                Timeout = TimeSpan.FromMilliseconds(random.Of(20, 50, 250)),
                AppendBytesMax = random.Of(1, 1, 300, 1 << 18),
                InFlightBytesMax = random.Of(1, 1000, 1 << 20),
                TailBytesMax = random.Of(1000, 1 << 20),
                CacheBytesMax = random.Of(0, 500, 1 << 20),
            },
            IsRelaxed = random.Chance(0.3),
            IsLossy = random.Chance(0.1),
            MessageFaults = random.Of(0, 0.01, 0.05, 0.15),
            SlowDetections = random.Of(0, 0.3, 0.6),
            Faults =
            [
                random.Of(LogFault.Kill, LogFault.Isolation, LogFault.Split),
                .. Enum.GetValues<LogFault>().Where(_ => random.Chance(shareOfFaults)),
            ],
            FaultMicrosMax = random.Of(50_000, 300_000, 1_000_000),
            TriggerChance = random.Of(0, 0.1, 0.4),
            HasUnequalStarts = random.Chance(0.2),
            LatencyTicks = random.Of(0, 0, 0, 2) * TimeSpan.TicksPerMillisecond,
        };
    }

    private static int[][] DrawOwners(RandomSource random, int nodes)
    {
        int count = Math.Min(nodes, random.Of(1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5));
        var owners = new int[Partitions][];
        for (int at = 0; at < Partitions; at++)
        {
            owners[at] = at > 0 && random.Chance(0.7)
                ? owners[at - 1]
                : [.. Enumerable.Range(0, nodes).OrderBy(_ => random.NextUInt64()).Take(count).Order()];
        }

        return owners;
    }

    private static IEnumerable<LogPlan> Group(int ring, int[][] voters, int[][] next) =>
        Enumerable.Range(0, Partitions)
            .GroupBy(partition => $"{string.Join(',', voters[partition])} {string.Join(',', next[partition])}", StringComparer.Ordinal)
            .Select(static group => (Partitions: group.ToArray(), First: group.First()))
            .Select(one => new LogPlan(ring, one.Partitions, [.. voters[one.First].Union(next[one.First])], voters[one.First].Length));
}
