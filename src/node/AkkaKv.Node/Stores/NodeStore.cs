using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Node.Stores;

/// <summary>A node's store, opened before the node is made, because its content decides how the node starts.</summary>
internal sealed class NodeStore(INodeStore store, ClusterConfiguration? configuration, int partitions) : IDisposable
{
    /// <summary>The name under which the topology's actor stores the newest configuration.</summary>
    internal const string ConfigurationFact = TopologyActor.FactName;

    public StoreIdentity Identity => Store.Identity;

    /// <summary>The newest stored configuration. Null in a new directory, and in one from a release without configurations.</summary>
    public ClusterConfiguration? Configuration => configuration;

    /// <summary>Keys with hints for other nodes.</summary>
    public long HintKeys => Store.Status.HintKeys;

    /// <summary>True when there are objects, or hints for other nodes.</summary>
    public bool HoldsData => Store.Status is { Keys: > 0 } or { HintKeys: > 0 };

    /// <summary>Q of the ring by which the store is divided: from the configuration, or from the plan if there is none.</summary>
    public int Partitions => partitions;

    internal INodeStore Store => store;

    /// <summary>The same, with another store around this one.</summary>
    internal NodeStore Around(Func<INodeStore, INodeStore> wrap) => new(wrap(Store), Configuration, Partitions);

    /// <summary>Opens the store: reads the indexes and the end of the log, which takes about a second for three million keys.</summary>
    /// <exception cref="StoreOpenException">The directory, or the configuration in it, cannot be used.</exception>
    public static NodeStore Open(NodePlan plan)
    {
        if (plan is { KeepsHintsElsewhere: false, DataDirectory: { } directory } && HintLocation.ReadFrom(directory) is { } location)
        {
            throw new StoreOpenException(
                $"The file {HintLocation.FileName} in {directory} says that the node's hints are in a database of {location.Kind}. "
                + $"{PersistencePackage.HowToAdd} Then start the node with Akka:Hints={location.Kind} and its Akka:HintDatabase. "
                + "To keep hints in the log again, do "
                + "so until `akkakv hints` shows none of this node, then start it once with Akka:Hints=log.");
        }

        int partitions = plan.Actors.Topology.Partitions;
        INodeStore store = Open(plan, partitions);
        try
        {
            ClusterConfiguration? configuration = ConfigurationIn(store);
            if (configuration is null || configuration.Partitions == partitions)
                return new NodeStore(store, configuration, partitions);

            // The loop of a key depends on Q, which was unknown before the log was read. Read the log again with the right Q.
            store.Dispose();
            return new NodeStore(Open(plan, configuration.Partitions), configuration, configuration.Partitions);
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    public void Dispose() => Store.Dispose();

    private static INodeStore Open(NodePlan plan, int partitions)
    {
        int LoopOfHash(ulong hash) => new Token(hash).PartitionIn(partitions) % plan.Loops;
        StoreOptions options = plan.Store with { Partitions = partitions };
        if (plan.Disk is { } disk)
            return LogStore.Open(disk, options, plan.Loops, LoopOfHash);
        return plan.DataDirectory is null
            ? new MemoryStore(options, plan.Loops, LoopOfHash)
            : LogStore.Open(plan.DataDirectory, options, plan.Loops, LoopOfHash);
    }

    private static ClusterConfiguration? ConfigurationIn(INodeStore store)
    {
        if (!store.TryReadFact(ConfigurationFact, out ReadOnlyMemory<byte> bytes) || bytes.IsEmpty)
            return null;
        return ConfigurationCodec.TryDecode(bytes, out ClusterConfiguration? configuration)
            ? configuration
            : throw new StoreOpenException(
                $"The cluster's configuration in {store.Identity.Directory} must be readable; its {bytes.Length} bytes are not "
                    + "what this release writes. Run the release that wrote it, or replace the node with an empty directory.");
    }
}
