using Akka.Configuration;
using Akka.Persistence.Sql;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Persistence.Sql.Hints;
using AkkaKv.Persistence.Sql.Plugins;

namespace AkkaKv.Persistence.Sql.Placement;

/// <summary>The settings of the hints' database as HOCON.</summary>
internal static class HintsHocon
{
    /// <summary>Empty where the hints are in the log, now and before.</summary>
    /// <exception cref="Storage.Disk.StoreOpenException">The data directory does not say where the hints are.</exception>
    public static Config Of(NodeSettings settings)
    {
        if (KindOf(settings) is not { } kind)
            return Config.Empty;
        string database = SqliteFiles.HintDatabaseOf(settings);
        return SqlPlugins.Of(HintJournalPlan.PluginName, kind == HintKeeping.Sqlite, database)
            .WithFallback(SqlPersistence.DefaultConfiguration);
    }

    // The database that the settings name, or the one that still has to be checked for hints.
    private static HintKeeping? KindOf(NodeSettings settings)
    {
        if (settings.Akka.Hints != HintKeeping.Log)
            return settings.Akka.Hints;
        return settings.Store.Kind == StoreKind.Log && HintLocation.ReadFrom(settings.Node.DataDirectory) is { } location
            && Enum.TryParse(location.Kind, ignoreCase: true, out HintKeeping kind)
            ? kind
            : null;
    }
}
