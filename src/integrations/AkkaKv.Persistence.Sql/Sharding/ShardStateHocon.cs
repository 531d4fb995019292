using Akka.Configuration;
using Akka.Persistence.Sql;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Persistence.Sql.Plugins;

namespace AkkaKv.Persistence.Sql.Sharding;

/// <summary>The settings of the shard coordinator's state as HOCON.</summary>
internal static class ShardStateHocon
{
    /// <summary>The last part of the plugins' paths.</summary>
    public const string PluginName = "akkakv-shards";

    /// <summary>Empty where the members' memory keeps the state. Concerns AkkaKv's region only.</summary>
    public static Config Of(NodeSettings settings)
    {
        AkkaSettings akka = settings.Akka;
        if (akka.ShardState == ShardStateStore.DData)
            return Config.Empty;
        string database = SqliteFiles.ShardDatabaseOf(settings);
        return ConfigurationFactory.ParseString($$"""
            {{AkkaKvConfig.ShardStateSection}} {
              state-store-mode = persistence
              journal-plugin-id = "{{SqlPlugins.JournalId(PluginName)}}"
              snapshot-plugin-id = "{{SqlPlugins.SnapshotId(PluginName)}}"
            }
            """)
            .WithFallback(SqlPlugins.Of(PluginName, akka.ShardState == ShardStateStore.Sqlite, database))
            .WithFallback(SqlPersistence.DefaultConfiguration);
    }
}
