using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.Raft;

/// <summary>Links that lose, repeat and reorder messages, and the failure detectors that watch them.</summary>
internal sealed class LogNetwork(LogWorld world)
{
    private readonly RandomSource _random = new SeedStreams(world.Scenario.Seed).Of("network");

    private readonly List<(uint Senders, uint Receivers)> _cuts = [];

    public double Faults { get; set; } = world.Scenario.MessageFaults;

    /// <summary>The usual time of a message from one node to another, beside its jitter.</summary>
    public Func<int, int, long> Latency { get; set; } =
        (from, to) => from == to ? 0 : world.Scenario.LatencyTicks * (2 + ((from + to) % 2));

    public bool IsCut(int from, int to) =>
        from != to && _cuts.Exists(cut => (cut.Senders & (1u << from)) != 0 && (cut.Receivers & (1u << to)) != 0);

    /// <summary>A late message may reach the next process of its receiver.</summary>
    public void Send(int from, int to, Action deliver)
    {
        if (IsCut(from, to) || _random.Chance(Faults))
            return;
        for (int copies = _random.Chance(Faults) ? 2 : 1; copies > 0; copies--)
            world.After(Latency(from, to) + (_random.Chance(Faults) ? _random.Micros(5000, 2_000_000) : _random.Micros(100, 800)), deliver);
    }

    public void Cut(uint senders, uint receivers, long ticks)
    {
        _cuts.Add((senders, receivers));
        world.After(ticks, () => _cuts.Remove((senders, receivers)));
    }

    /// <summary>Lets each failure detector see the present faults after a while. It does not notice a pause.</summary>
    public void RefreshViews()
    {
        foreach (LogNode node in world.Nodes.Where(static node => node.IsUp))
        {
            long delay = _random.Chance(world.Scenario.SlowDetections) ? _random.Micros(50_000, 1_000_000) : _random.Micros(500, 20_000);
            node.After(delay, () => node.See(ViewOf(node)));
        }
    }

    private uint ViewOf(LogNode node) => world.Nodes
        .Where(other => other.IsUp && !IsCut(other.Number, node.Number))
        .Aggregate(0u, static (view, other) => view | (1u << other.Number));
}
