using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Simulation.World;

/// <summary>A record that a disk has damaged under a running process.</summary>
/// <param name="Disk">The number of the machine's disk at that time.</param>
internal sealed record DamagedRecord(long At, SimNode Node, int Disk, StoreSpace Space, StoreKey Key)
{
    /// <summary>A value with a damaged page takes writes until its node notices. They go with that copy.</summary>
    public long NoticedAt { get; set; } = At;
}

/// <summary>All records that were damaged so far. Each is one lost copy of its key.</summary>
internal sealed class DamagedRecords(SimWorld world) : IWorldObserver
{
    private readonly List<DamagedRecord> _all = [];

    /// <summary>Adds the records of a running node that cannot be read since the last damage to its disk.</summary>
    /// <returns>False when every key can still be read: the damage hit a superseded record, or none.</returns>
    public bool Find(SimNode node)
    {
        int before = _all.Count;
        foreach (StoreSpace space in Enum.GetValues<StoreSpace>())
        {
            foreach (StoreKey stored in node.Life!.Store.KeysOf(space))
            {
                StoreKey key = space == StoreSpace.Pages ? PageKeys.OwnerOf(stored) : stored;
                if (!IsWhole(node, space, stored)
                    && !_all.Exists(known => known.Node == node && known.Disk == node.Disks && known.Key.Equals(key)))
                    _all.Add(new DamagedRecord(world.Now, node, node.Disks, space, key));
            }
        }

        return _all.Count > before;
    }

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is StoreRecordDamaged { Space: StoreSpace.Objects } notice
            && _all.FindLast(known => known.Node == process.Node && known.Key.Equals(notice.Key)) is { Space: StoreSpace.Pages } record
            && record.NoticedAt == record.At)
            record.NoticedAt = world.Now;
    }

    public bool HasAny(SimNode node, IReadOnlySet<StoreKey> keys) => _all.Exists(one => one.Node == node && keys.Contains(one.Key));

    public bool HasRecordOfLog(SimNode node) => _all.Exists(one => one.Node == node && one.Space == StoreSpace.Entries);

    /// <summary>How many copies of a key were damaged in an interval.</summary>
    public int HowMany(StoreKey key, long from, long to) =>
        _all.Count(record => record.Key.Equals(key) && record.NoticedAt >= from && record.At <= to);

    /// <summary>A damaged record of an owner that was not replaced; null when there is none.</summary>
    /// <param name="keys">The keys of the clients. The records of others may not be objects, which no replica can heal.</param>
    public DamagedRecord? FirstLeft(IReadOnlySet<StoreKey> keys) => _all.Find(record =>
        keys.Contains(record.Key) && record.Disk == record.Node.Disks && record.Node.IsUp && record.Space == StoreSpace.Objects
        && world.Ring.Owns(record.Node.Id, world.Ring.PartitionOf(record.Key))
        && !IsWhole(record.Node, record.Space, record.Key));

    /// <summary>Whether a running node has damage on its disk although all its keys can be read.</summary>
    public static bool HasRemovableDamage(SimNode node)
    {
        if (node is not { IsRotten: true, Life.Store: { } store }
            || Enum.GetValues<StoreSpace>().Any(space => store.KeysOf(space).Exists(key => !IsWhole(node, space, key))))
            return false;
        using StoppedStore copy = StoppedStore.Open(node.Disk.Copy());
        bool hasDamage = false;
        copy.Use(_ => hasDamage = true);
        return hasDamage;
    }

    private static bool IsWhole(SimNode node, StoreSpace space, StoreKey key) =>
        node.Life!.Store.Look(key, space).Outcome != StoreOutcome.Corrupt;
}
