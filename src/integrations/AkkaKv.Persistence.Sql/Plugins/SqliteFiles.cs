using AkkaKv.Node.Settings;
using AkkaKv.Storage.Disk;
using Microsoft.Data.Sqlite;

namespace AkkaKv.Persistence.Sql.Plugins;

/// <summary>The SQLite databases of a node. SQLite would create them readable by all users; its journals inherit their mode.</summary>
internal static class SqliteFiles
{
    public static string HintDatabaseOf(NodeSettings settings) => settings.Akka.HintDatabase ?? SqlPlugins.FileIn(settings, "hints.db");

    public static string ShardDatabaseOf(NodeSettings settings) => settings.Akka.ShardDatabase ?? SqlPlugins.FileIn(settings, "shards.db");

    /// <summary>Creates each missing database as an empty file that only its owner can use.</summary>
    public static void Create(NodeSettings settings)
    {
        if (settings.Akka.Hints == HintKeeping.Sqlite)
            Create(HintDatabaseOf(settings));
        if (settings.Akka.ShardState == ShardStateStore.Sqlite)
            Create(ShardDatabaseOf(settings));
    }

    private static void Create(string database)
    {
        try
        {
            var connection = new SqliteConnectionStringBuilder(database);
            string source = connection.DataSource;
            bool isPath = source is not ("" or ":memory:" or ['|', ..]) && !source.StartsWith("file:", StringComparison.OrdinalIgnoreCase);
            if (isPath && connection.Mode == SqliteOpenMode.ReadWriteCreate)
                PrivateFiles.Open(source, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or FormatException)
        {
            // The file exists, or SQLite fails too and reports why.
        }
    }
}
