using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Disk;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// Backs up the nodes in turn, under all faults. A checkpoint is copied only after a while, so writes and compactions come between. The
/// copy must hold the objects that the store served when it made the checkpoint.
/// </summary>
internal sealed class BackupDrill(SimWorld world)
{
    /// <summary>The promise about backups.</summary>
    public const string Promise = "a backup is undamaged and has every write that its node acknowledged before it";

    private const int Backups = 4;
    private const int PauseTicksMax = 2 * (int)TimeSpan.TicksPerSecond;

    private readonly RandomSource _random = world.Streams.Of("backups");
    private readonly List<CheckpointSnapshot> _checkpoints = [];

    /// <summary>The checkpoints that were copied, in that order.</summary>
    public IReadOnlyList<CheckpointSnapshot> Checkpoints => _checkpoints;

    public void Start()
    {
        for (int backup = 0; backup < Backups; backup++)
        {
            SimNode node = world.Nodes[_random.Next(world.Shape.Machines)];
            world.After((backup * (long)PauseTicksMax) + _random.Next(PauseTicksMax), () => node.Life?.When(() => Begin(node.Life)));
        }
    }

    private void Begin(NodeLifecycle life) => life.Store.BeginCheckpoint((checkpoint, served) =>
        world.After(_random.Next(PauseTicksMax), () => life.When(() =>
        {
            using (checkpoint)
            {
                if (life.Node.IsRotten)
                    return;
                _checkpoints.Add(new CheckpointSnapshot(life.Node.Id, checkpoint));
                Compare(life.Node, _checkpoints[^1].ToDisk(_random), served);
            }
        })));

    private void Compare(SimNode node, SimDisk copy, IReadOnlyList<(StoreKey Key, ReadOnlyMemory<byte> Object)> served)
    {
        using StoppedStore store = StoppedStore.Open(copy, world.KeyFiles?.Archive);
        var missing = served.ToList();
        Dictionary<StoreKey, ReadOnlyMemory<byte>> newest = [];
        foreach (StoredRecord record in store.Records(damage => world.Fail(Promise, $"the backup of {node.Id} is damaged: {damage}")))
        {
            if (record.Type == "put")
                Found(record.Key, newest[StoreKey.Of(record.Bucket!, record.Key.Span)] = record.Object.ToArray());
            else if (record is { Type: "page-put", Object.Span: [KeptPayload.Format, ..] }
                && PageKeys.OwnerOf(StoreKey.OfStored(record.Key)) is var owner)
                Found(owner.Name, KeptPayload.Patched(newest.GetValueOrDefault(owner.In(0)), record.Object));
        }

        if (missing.Count > 0)
            world.Fail(Promise, $"the backup of {node.Id} lacks the object of {missing[0].Key}");

        void Found(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> stored) =>
            missing.RemoveAll(one => one.Key.Name.Span.SequenceEqual(name.Span) && one.Object.Span.SequenceEqual(stored.Span));
    }
}
