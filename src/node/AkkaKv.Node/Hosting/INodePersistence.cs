using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaKv.Node.Events;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;

namespace AkkaKv.Node.Hosting;

/// <summary>Keeps a node's hints and shard state outside of its log, as the package AkkaKv.Persistence.Sql does in a database.</summary>
/// <remarks>Only the packages of AkkaKv can implement it.</remarks>
public interface INodePersistence
{
    /// <summary>Finds out where the node's hints are, when its store is open and before anything runs.</summary>
    /// <returns>What answers for the hints in place of the store; null where the store keeps them.</returns>
    /// <exception cref="AkkaKvConfigurationException">The settings would leave hints behind, or the database cannot be used.</exception>
    internal Task<INodeStoreLayer?> OpenHintsAsync(NodeSettings settings, NodeStore store, Action<NodeEvent> log);

    /// <summary>
    /// Returns the HOCON for <c>Akka:ShardState</c>: plugins of Akka.Persistence, and in the section
    /// <see cref="AkkaKvConfig.ShardStateSection"/> the settings by which AkkaKv's region uses them. Empty for <c>ddata</c>.
    /// </summary>
    internal Config ShardStateOf(NodeSettings settings);
}

/// <summary>Gives an actor system's AkkaKv node its <see cref="INodePersistence"/>.</summary>
/// <param name="persistence">The store of hints and shard state.</param>
internal sealed class NodePersistenceSetup(INodePersistence persistence) : Setup
{
    /// <summary>The store of hints and shard state.</summary>
    public INodePersistence Persistence => persistence;
}
