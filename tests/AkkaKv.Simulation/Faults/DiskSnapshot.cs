using AkkaKv.Core.Directories;
using AkkaKv.Simulation.Disk;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Faults;

/// <summary>The disk of a running node as a power cut would leave it now.</summary>
internal sealed class DiskSnapshot(SimWorld world, SimNode node)
{
    private readonly SimDisk _copy = node.Disk.Copy();
    private readonly int _disk = node.Disks;

    // The next mark may be synced already, although the store does not serve it yet.
    private readonly long _position = (Recoveries.DirectoryOf(node)?.Own.Position ?? 0) + 1;

    /// <summary>A reset now must cost no more than a lost disk: all others are sound, and have stored a later mark.</summary>
    public bool IsReplaceable => node is { IsUp: true, IsRotten: false } && node.Disks == _disk
        && world is { Shape.Changes: false, Members.Count: >= 3, Ring.ReplicaCount: >= 2, Line.Newest.ClusterId: not 0 }
        && world.Members.All(other => other == node || RemembersLaterMark(other));

    /// <summary>Leaves the node down.</summary>
    public void Reset()
    {
        world.Crash(node, losesPower: false);
        world.Disks.Reset(node, _copy);
    }

    private bool RemembersLaterMark(SimNode other) =>
        !other.IsRotten && Recoveries.IsRefilled(other) && !world.Line.Newest.KnowsOther(other.Id, other.StoreId)
        && Recoveries.DirectoryOf(other) is { Stage: DirectoryStage.Current } record
        && record.Table.MarkOf(node.Id) is { } mark && mark.Directory == node.StoreId && mark.Position > _position;
}
