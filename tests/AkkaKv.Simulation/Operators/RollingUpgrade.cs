using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Operators;

/// <summary>The restarts of an upgrade. The operator checks nothing before them.</summary>
internal static class RollingUpgrade
{
    /// <param name="ticks">All machines allow the newest level before this time has passed.</param>
    public static void Start(SimWorld world, long ticks)
    {
        RandomSource random = world.Streams.Of("upgrade");
        foreach (SimNode node in world.Nodes)
        {
            FormatLevel[] levels = random.Chance(0.3)
                ? [FormatLevels.Newest, world.Shape.FirstFormats, FormatLevels.Newest]
                : [FormatLevels.Newest];
            long[] delays = [.. levels.Select(_ => (long)(ticks * random.NextDouble())).Order()];
            foreach ((FormatLevel level, long delay) in levels.Zip(delays))
                world.After(delay, () => Restart(world, node, level));
        }
    }

    private static void Restart(SimWorld world, SimNode node, FormatLevel level)
    {
        world.Trace.Note(world.Now, node.Index, $"allows format level {(int)level}");
        node.FormatsMax = level;
        world.Restart(node);
    }
}
