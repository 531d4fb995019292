using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>A marker destroys its value on all replicas, so a minority of wrong clocks must not make one.</summary>
internal sealed class MarkerChecker(SimWorld world, DotChecker dots) : IWorldObserver
{
    public const string Promise = "a value is freed only after it has expired by the clocks of a majority";

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        if (!world.Shape.FreesExpired || write.Space != StoreSpace.Objects || !SiblingSetCodec.TryDecode(write.Object, out SiblingSet set))
            return;
        foreach ((Dot dot, ValueContent content) in set.WithoutEntries().Values)
        {
            if (!content.IsTombstone || content.ExpiryTime() is not { } expiry)
                continue;
            dots.NoteMarker(dot);

            // While the members change, a node may count a ring of any size.
            int passed = world.Nodes.Count(one => one.Clock.Latest >= expiry);
            if (passed <= (world.Shape.Changes ? 0 : world.Shape.Nodes / 2))
                world.Fail(Promise, $"{node.Id} frees {dot} of {write.Key}, which has expired by {passed} clocks");
        }
    }
}
