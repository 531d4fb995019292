using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Tests.Simulation.World;

namespace AkkaKv.Persistence.Tests.Simulation.Clients;

/// <summary>What a seed draws before its run. Each fault is absent from some seeds, so that it does not hide the others.</summary>
internal sealed class Scenario(VirtualTime time)
{
    private const int Waves = 7;

    private static readonly string[] KindsOfKeys =
        ["events/", "events/", "events/", "tags/", "pages/", "chunks/", "logs/", "log/", "index", "order", "all", "snapshots/"];

    public int Processes { get; } = time.Pick([1, 2, 2, 3, 3, 4]);

    /// <summary>Of each process.</summary>
    public int Actors { get; } = time.Pick([1, 2, 3]);

    public string[] Ids { get; } = [.. "abcdefghijkl"[..time.Pick([3, 6, 12])].Select(static id => $"{id}")];

    /// <summary>With 5 s, a wave meets the checkpoints of idle logs.</summary>
    public TimeSpan WavePeriod { get; } = TimeSpan.FromSeconds(time.Pick([0.7, 2, 5, 5.1, 11]));

    public TimeSpan End => Waves * WavePeriod;

    public bool BeginsInLayout1 { get; } = time.Chance(0.35);

    public TimeSpan UpgradeAt => _upgradeWave * WavePeriod;

    public int Restores { get; } = time.Pick([0, 0, 0, 0, 1, 1, 2]);

    public double Erasures { get; } = time.Pick([0, 0.2, 0.5]);

    public double Deletions { get; } = time.Pick([0, 0.03, 0.15]);

    /// <summary>The share of events that need several keys.</summary>
    public double LargeEvents { get; } = time.Chance(0.03) ? 0.03 : 0;

    public double Starvation { get; } = time.Pick([0, 0.005]);

    /// <summary>The real times, and mostly tiny sizes, which reach every boundary often.</summary>
    public LayoutOptions Options { get; } = time.Chance(0.04) ? new LayoutOptions() : new LayoutOptions
    {
        Logs = 4,
        ActiveLogs = time.Pick([1, 3, 4]),
        Slots = time.Pick([8, 16]),
        TailBytes = 100,
        PageBytesMin = 300,
        PageBytesMax = 500,
        ChunksMax = 3,
        ChunkBytesMax = 450,
    };

    public FaultRates Faults { get; } = new()
    {
        Delay = time.Pick([0, 0.005, 0.03]),
        Stall = time.Pick([0, 0.0005, 0.002]),
        SlowKeys = time.Chance(0.4) ? null : time.Pick(KindsOfKeys),
        Unknown = time.Pick([0, 0.01, 0.05]),
        Crash = time.Pick([0, 0.001, 0.003]),
        Pause = time.Pick([0, 0.001]),
        ClockJump = time.Pick([0, 0.002]),
        Outage = time.Pick([0, 0, 0.0005, 0.0015]),
        Full = time.Pick([0, 0, 0, 0.001]),
        WatchGap = time.Pick([0, 0, 0.05]),
    };

    private readonly int _upgradeWave = time.Random.Next(1, Waves - 2);

    public TimeSpan UntilNextWave(TimeSpan now) => WavePeriod - TimeSpan.FromTicks(now.Ticks % WavePeriod.Ticks);
}
