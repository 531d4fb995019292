using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Versions;
using AkkaKv.Storage;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Where a test can replace parts of the world, to see whether the checkers detect it. The product's parts by default.
/// </summary>
public sealed record WorldSeams
{
    /// <summary>The plans of a node's actors.</summary>
    public Func<NodeOptions, IReadOnlyList<ActorPlan>> ActorPlans { get; init; } = NodeBuilder.Of;

    /// <summary>The disk as the store sees it, each time a node starts.</summary>
    public Func<IStoreDisk, IStoreDisk> Disk { get; init; } = disk => disk;

    /// <summary>A folder of a backup as its writer sees it.</summary>
    public Func<IStoreDisk, IStoreDisk> BackupDisk { get; init; } = disk => disk;

    /// <summary>Changes the shape that the seed drew.</summary>
    internal Func<WorldShape, WorldShape> Shape { get; init; } = shape => shape;

    /// <summary>The options with which a node's store is opened.</summary>
    public Func<StoreOptions, StoreOptions> Store { get; init; } = options => options;

    /// <summary>Runs when a store has paused its writes for a backup.</summary>
    internal Action<StoreCheckpoint> Paused { get; init; } = _ => { };

    /// <summary>An object as the reader of a backup finds it.</summary>
    internal Func<ClusterCopy, StoreKey, SiblingSet> BackedUp { get; init; } = (backup, key) => backup.MergedOf(key);

    /// <summary>The context with which a restore writes a key, from the one that it has read.</summary>
    public Func<CausalContext?, CausalContext?> RestoreContext { get; init; } = context => context;

    /// <summary>The write by which a restore brings a value back.</summary>
    public Func<PutRequest, PutRequest> RestoredValue { get; init; } = put => put;
}
