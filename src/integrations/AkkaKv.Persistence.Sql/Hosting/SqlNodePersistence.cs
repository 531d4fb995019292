using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Persistence.Sql.Hints;
using AkkaKv.Persistence.Sql.Placement;
using AkkaKv.Persistence.Sql.Plugins;
using AkkaKv.Persistence.Sql.Sharding;

namespace AkkaKv.Persistence.Sql.Hosting;

/// <summary>Keeps a node's hints and shard state through Akka.Persistence.Sql, by <c>Akka:Hints</c> and <c>Akka:ShardState</c>.</summary>
public sealed class SqlNodePersistence : INodePersistence
{
    async Task<INodeStoreLayer?> INodePersistence.OpenHintsAsync(NodeSettings settings, NodeStore store, Action<NodeEvent> log)
    {
        SqliteFiles.Create(settings);
        Config plugins = HintsHocon.Of(settings);
        if (plugins.IsEmpty)
            return null;
        ActorSystem system = HintSystem.Create(plugins);
        try
        {
            if (await new HintPlacement(system, settings, log).PlaceAsync(store) is { } journal)
                return new SqlHintLayer(system, new SqlHintStore(journal, store.Partitions, SqlHintStore.DefaultPendingBytesMax, log));
        }
        catch
        {
            await system.Terminate();
            throw;
        }

        await system.Terminate();
        return null;
    }

    Config INodePersistence.ShardStateOf(NodeSettings settings) => ShardStateHocon.Of(settings);
}
