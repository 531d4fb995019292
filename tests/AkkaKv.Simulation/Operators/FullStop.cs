using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Operators;

/// <summary>The upgrade to replicated logs: all nodes die under load, and start with logs. The operator checks nothing before.</summary>
internal sealed class FullStop(SimWorld world, SimNetwork network)
{
    private readonly RandomSource _random = world.Streams.Of("full-stop");

    /// <param name="ticks">The nodes stop before this time has passed.</param>
    public void Start(long ticks)
    {
        long cutAt = (long)(ticks * _random.NextDouble());
        world.After(cutAt, () =>
        {
            // This member misses writes, and has some that no other gets.
            SimNode behind = _random.Of<SimNode>([.. world.Deployed]);
            long cut = Math.Min(ticks - cutAt, _random.Of(0, _random.Micros(1, 20_000), _random.Micros(1, 500_000)));
            foreach (SimLink link in network.Links.Where(link => (link.From == behind.Index) != (link.To == behind.Index)))
                network.Block(link, cut);
            world.After(cut, () => Stop(behind));
        });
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
