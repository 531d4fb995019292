using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Operators;

/// <summary>Restarts most nodes with about as much memory as their keys already use, and later with enough again.</summary>
internal static class MemoryShortage
{
    /// <param name="ticks">All machines have enough memory before this time has passed.</param>
    public static void Start(SimWorld world, long ticks)
    {
        RandomSource random = world.Streams.Of("memory");
        foreach (SimNode node in world.Nodes.Where(_ => random.Chance(0.7)))
        {
            // Early, because mostly new keys need memory.
            world.After(ticks * random.Between(0, 20) / 100, () =>
            {
                if (node.Life?.Store.Log.Status.Memory is { } memory)
                    Restart(world, node, 1 + (memory.UsedBytes * random.Between(90, 120) / 100));
            });
            world.After(ticks * random.Between(50, 95) / 100, () => Restart(world, node, SimNode.AmpleMemoryBytes));
        }
    }

    private static void Restart(SimWorld world, SimNode node, long bytes)
    {
        world.Trace.Note(world.Now, node.Index, $"gets {bytes} bytes of memory");
        node.MemoryBytesMax = bytes;
        world.Restart(node);
    }
}
