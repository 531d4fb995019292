using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Tells whether the owners of some records of one partition still have the copies that a majority relies on.</summary>
internal sealed class VoterCopies(SimWorld world, params StoreKey[] records)
{
    private readonly List<StoreKey> _records = [.. records];
    private readonly List<PreferenceList> _owners = [];
    private readonly HashSet<NodeId> _unsynced = [];
    private RingSnapshot? _ring;

    /// <summary>False once a majority of the owners in one ring has lost its copy or was declared dead, at whatever times.</summary>
    public bool AreIntact => _owners.TrueForAll(owners => owners.Count(HasLostCopy) <= owners.Count / 2);

    /// <summary>For records that a weaker durability does not sync: the node has lost its last writes.</summary>
    public void NoteLoss(SimNode node) => _unsynced.Add(node.Id);

    public void Add(StoreKey record) => _records.Add(record);

    public void Observe(Message message)
    {
        if (message is not RingChanged { Ring: var ring } || ring.Epoch <= _ring?.Epoch)
            return;
        _ring = ring;
        _owners.Add(ring.OwnersOf(ring.PartitionOf(_records[0])));
    }

    private bool HasLostCopy(NodeId owner)
    {
        SimNode node = world.Nodes[SimNode.IndexOf(owner)];
        return node.Disks > 1 || node.IsDead || world.Line.WasDeclaredDead(node) || _unsynced.Contains(owner)
            || _records.Exists(key => world.Damaged.Has(node, key));
    }
}
