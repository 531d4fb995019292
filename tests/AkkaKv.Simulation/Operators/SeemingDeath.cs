using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Operators;

/// <summary>
/// A member falls silent, so operators believe that its machine is lost and declare it dead. It returns after some
/// time, or when the others have continued to a certain phase without it: with the ring that it knew, while its old
/// peers still accept its connections.
/// </summary>
internal sealed class SeemingDeath(SimWorld world, SimNetwork network, SimNode node, RandomSource random)
{
    private const long TickTicks = 100 * TimeSpan.TicksPerMillisecond;

    private readonly Way _way = random.Of(Way.CutOff, Way.CutOff, Way.CutOff, Way.Asleep, Way.Asleep, Way.Down, Way.Mute, Way.Deaf);
    private readonly int _awaitedStage = random.Of(0, 1, 2, 3, 3, 4, 4, 4);
    private readonly long _latest = world.Now + random.Micros(1_000_000, 16_000_000);
    private bool _isEnding;

    public void Begin()
    {
        node.IsSilent = true;
        node.IsDoubted = true;
        world.Trace.Note(world.Now, node.Index, $"seems to be dead: {_way}");
        if (_way == Way.Down)
            world.Crash(node, losesPower: false);
        Tick();
    }

    // In short steps, so that it can end at any time.
    private void Tick()
    {
        if (!node.IsSilent)
            return;
        if (!_isEnding && (world.Now >= _latest || HaveOthersGoneOn))
        {
            _isEnding = true;
            world.After(random.Micros(100, 800_000), End);
        }

        Silence(2 * TickTicks);
        world.After(TickTicks, Tick);
    }

    private bool HaveOthersGoneOn => world.LivingDead.Has(node) && StageOf(world.Line.Newest.Phase) >= _awaitedStage;

    // It was not declared dead while no change was in progress: then the change is over.
    private static int StageOf(TopologyPhase phase) => phase == TopologyPhase.Settled ? 4 : (int)phase;

    private void Silence(long ticks)
    {
        if (_way == Way.Asleep)
            node.PausedUntil = Math.Max(node.PausedUntil, world.Now + ticks);
        foreach (SimNode peer in world.PeersOf(node))
        {
            if (_way is Way.CutOff or Way.Mute)
                network.Block(network.Link(node.Index, peer.Index), ticks);
            if (_way is Way.CutOff or Way.Deaf)
                network.Block(network.Link(peer.Index, node.Index), ticks);
        }
    }

    private void End()
    {
        if (!node.IsSilent)
            return;
        node.IsSilent = false;
        world.Trace.Note(world.Now, node.Index, "is not dead at all");
        world.Boot(node);
    }

    private enum Way
    {
        /// <summary>No traffic passes in either direction; clients on its side still reach it.</summary>
        CutOff,

        /// <summary>The process is paused; its connections stay open.</summary>
        Asleep,

        /// <summary>It does not run, and restarts with the configuration on its disk.</summary>
        Down,

        /// <summary>No node receives its messages.</summary>
        Mute,

        /// <summary>It receives no messages.</summary>
        Deaf,
    }
}
