using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Tells whether the owners of some records of one partition still have the copies that a majority relies on.</summary>
/// <remarks>A lost disk counts until its node has caught up. A damaged record counts for the rest of the run.</remarks>
internal sealed class VoterCopies : IWorldObserver
{
    private readonly SimWorld _world;
    private readonly StoreKey _key;
    private readonly HashSet<StoreKey> _records;
    private readonly List<SimNode[]> _owners = [];
    private readonly HashSet<SimNode> _catchingUp = [];
    private readonly Dictionary<SimNode, int> _disks = [];
    private readonly bool _areAlwaysSynced;
    private bool _wasMajorityLost;

    private VoterCopies(SimWorld world, StoreKey key, bool areAlwaysSynced)
    {
        (_world, _key, _records, _areAlwaysSynced) = (world, key, [key], areAlwaysSynced);
        world.Observers.Add(this);
    }

    /// <summary>False once a majority of the owners in one ring was without its copy, or declared dead, at the same time.</summary>
    public bool AreIntact
    {
        get
        {
            Update();
            return !_wasMajorityLost;
        }
    }

    public static VoterCopies OfRegister(SimWorld world, StoreKey key) => new(world, key, areAlwaysSynced: true);

    public static VoterCopies OfOrdered(SimWorld world, StoreKey key) => new(world, key, areAlwaysSynced: false);

    public void Add(StoreKey record) => _records.Add(record);

    public void DataLost(SimNode node)
    {
        Update();
        if (!_areAlwaysSynced || node.Disks > _disks.GetValueOrDefault(node, 1))
            _catchingUp.Add(node);
        _disks[node] = node.Disks;
    }

    private void Update()
    {
        foreach (RingSnapshot ring in _world.Line.Rings.Skip(_owners.Count))
            _owners.Add([.. ring.OwnersOf(ring.PartitionOf(_key)).Select(_world.NodeOf)]);
        _wasMajorityLost |= _owners.Exists(owners => owners.Count(HasLostCopy) > owners.Length / 2);
        _catchingUp.RemoveWhere(Recoveries.HasCaughtUp);
    }

    private bool HasLostCopy(SimNode node) =>
        _catchingUp.Contains(node) || node.IsDead || _world.Line.WasDeclaredDead(node) || _world.Damaged.HasAny(node, _records)
        || _world.Damaged.HasRecordOfLog(node);
}
