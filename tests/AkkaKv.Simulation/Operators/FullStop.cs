using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Operators;

/// <summary>The upgrade to replicated logs: all nodes die under load, and start with logs. The operator checks nothing before.</summary>
internal sealed class FullStop(SimWorld world, SimNetwork network) : IWorldObserver
{
    private readonly RandomSource _random = world.Streams.Of("full-stop");

    // The earliest time of the stop; null once it has begun.
    private long? _dueAt;
    private long _delayMax;

    /// <summary>A stop at a random time would rarely meet the milliseconds of a commit, so it waits some time for one.</summary>
    /// <param name="ticks">The nodes stop before this time has passed.</param>
    public void Start(long ticks)
    {
        (_dueAt, _delayMax) = (world.Now + (long)(ticks * _random.NextDouble() / 2), ticks / 4);
        world.Observers.Add(this);
        world.After(ticks * 3 / 4, () => Begin(_random.Of<SimNode>([.. world.Deployed])));
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        if (world.Now >= _dueAt && write.Key.IsDecision && _random.Chance(0.2))
            world.After(1, () => Begin(node));
    }

    // The member behind misses writes, and has some that no other gets.
    private void Begin(SimNode behind)
    {
        if (_dueAt is null)
            return;
        _dueAt = null;
        long commit = 4 * (world.Shape.Latency + world.Shape.SyncDelay);
        long delay = (long)(Math.Min(_delayMax, _random.Of(commit, commit, TimeSpan.TicksPerSecond / 2)) * _random.NextDouble());
        bool isCut = _random.Chance(0.7);
        foreach (SimLink link in network.Links.Where(link => isCut && (link.From == behind.Index) != (link.To == behind.Index)))
            network.Block(link, delay + 1);
        world.After(delay, () => Stop(behind));
    }

    private void Stop(SimNode behind)
    {
        world.Trace.Note(world.Now, -1, "all nodes stop, and start with logs");
        bool losesPower = MayLosePower();
        foreach (SimNode node in world.Nodes)
            world.Crash(node, losesPower);
        world.UseLog();
        bool isLate = _random.Chance(0.6);
        foreach (SimNode node in world.Nodes)
        {
            long delay = node == behind && isLate ? _random.Micros(500_000, 8_000_000) : _random.Micros(1, 400_000);
            world.After(delay, () => world.Boot(node));
            if (_random.Chance(0.3))
                world.After(delay + _random.Micros(1, 2_000_000), () => Interrupt(node));
        }
    }

    private void Interrupt(SimNode node)
    {
        if (world.IsHealed || !node.IsUp)
            return;
        world.Crash(node, MayLosePower());
        world.After(_random.Micros(1, 1_000_000), () => world.Boot(node));
    }

    private bool MayLosePower() => world.Shape.Durability == Durability.Always && _random.Chance(0.5);
}
