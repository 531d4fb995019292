using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>A store stops its writes until a restart only when its disk failed. A full disk never does that.</summary>
internal sealed class FullDiskChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "only a failed write or sync stops the writes of a store until its restart";

    public void WriteAnswered(SimNode node, Address to, StoreWriteResponse answer)
    {
        if (answer.Outcome is StoreOutcome.Failed or StoreOutcome.ReadOnly && !node.Disk.HasFailed)
            world.Fail(Promise, $"the disk of {node.Id} did not fail, but: {node.Life!.Store.Log.Status.ReadOnlyBecause}");
    }
}
