using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Disk;
using AkkaKv.Simulation.Virtual;
using AkkaKv.Storage;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.World;

/// <summary>The disks of the nodes: makes, replaces and restores them, and counts the times at which data was lost.</summary>
internal sealed class SimDisks(SimWorld world)
{
    private readonly RandomSource _delays = world.Streams.Of("disk-delay");

    /// <summary>The times at which a node lost acknowledged data with its disk.</summary>
    public List<long> Losses { get; } = [];

    /// <summary>Makes an empty disk.</summary>
    public SimDisk Make(int node, int number) =>
        new($"/node-{node + 1}/disk-{number}", world.Streams.Of("disk-" + node, number));

    /// <summary>Gives a node, which must be down, an empty disk.</summary>
    public void Replace(SimNode node)
    {
        GiveFresh(node);
        LoseData(node);
    }

    /// <summary>The same without a loss of data: the cluster does not need the node's copies.</summary>
    public void GiveFresh(SimNode node)
    {
        node.Disks++;
        node.IsRotten = false;
        node.IsRestored = false;
        node.IsReset = false;
        node.Disk = Make(node.Index, node.Disks);
        world.Trace.Note(world.Now, node.Index, $"gets an empty disk, number {node.Disks}");
        world.Deployment.LostDisk(node);
        world.Observers.Notify(observer => observer.DataLost(node));
    }

    /// <summary>
    /// Restores an earlier state of the disk of a node, which must be down; the operator requests a new identity. The indexes of later
    /// files stay in the directory.
    /// </summary>
    public void Restore(SimNode node, SimDisk backup)
    {
        node.Disks++;
        node.IsRotten = false;
        node.IsRestored = true;
        node.RenewsActor = true;
        node.StoreId = 0; // The new one is unknown until the disk is opened; the old one votes no more.
        backup.AddMissing(node.Disk, ".index");
        node.Disk = backup;
        world.KeyFiles?.Restore(node);
        world.Trace.Note(world.Now, node.Index, "gets its disk back as it was");
        LoseData(node);
    }

    /// <summary>Resets the disk of a node, which must be down, to a snapshot. Nothing on the disk shows that.</summary>
    public void Reset(SimNode node, SimDisk snapshot)
    {
        node.Disks++;
        node.IsReset = true;
        node.Disk = snapshot;
        world.KeyFiles?.Restore(node);
        world.Trace.Note(world.Now, node.Index, "is reset to a snapshot");
        LoseData(node);
    }

    /// <summary>What the host does with a directory that its node has given up.</summary>
    public void SetAside(SimNode node, ClusterConfiguration? inherited)
    {
        GiveFresh(node);
        (node.MustAsk, node.StartsWith) = (false, inherited);
    }

    /// <summary>A random duration of one operation.</summary>
    public long DelayOf(SimNode node, bool write)
    {
        long delay = (write ? world.Shape.SyncDelay / 8 : world.Shape.SyncDelay) + 1;
        delay += (long)(delay * 2 * _delays.NextDouble());
        return world.Now < node.DiskSlowUntil ? delay * 40 : delay;
    }

    /// <summary>Loses what is not synced. With a weaker durability these may be acknowledged writes, so it counts as a lost disk.</summary>
    public void LosePower(SimNode node)
    {
        node.Disk.LosePower();
        world.Observers.Notify(observer => observer.PowerLost(node));
        if (world.Shape.Durability != Durability.Always)
            LoseData(node);
    }

    /// <summary>Counts a loss of acknowledged data.</summary>
    public void LoseData(SimNode node)
    {
        Losses.Add(world.Now);
        world.Observers.Notify(observer => observer.DataLost(node));
    }
}
