using Akka.Configuration;
using AkkaKv.Node.Settings;
using Microsoft.Data.Sqlite;

namespace AkkaKv.Persistence.Sql.Plugins;

/// <summary>Plugins of Akka.Persistence.Sql as HOCON.</summary>
internal static class SqlPlugins
{
    /// <summary>A journal and a snapshot store in one database, each at its own path below <c>akka.persistence</c>.</summary>
    /// <param name="name">The last part of both paths.</param>
    /// <param name="isSqlite">True for SQLite, false for PostgreSQL.</param>
    /// <param name="database">The connection string.</param>
    public static Config Of(string name, bool isSqlite, string database)
    {
        string connection = $"connection-string = {Quoted(database)}, provider-name = \"{(isSqlite ? "SQLite.MS" : "PostgreSQL")}\"";

        // SQLite has one writer. Values are parameters, because as text they would be longer than a statement may be. Rows may be as
        // large as a megabyte. Events of two writers mean a copied data directory: the replay fails, so that no event is left out.
        return ConfigurationFactory.ParseString($$"""
            {{JournalId(name)}} {
              class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
              plugin-id = "{{JournalId(name)}}"
              {{connection}}
              parallelism = {{(isSqlite ? 1 : 3)}}
              prefer-parameters-on-multirow-insert = true
              replay-batch-size = 32
              replay-filter.mode = fail
            }
            {{SnapshotId(name)}} {
              class = "Akka.Persistence.Sql.Snapshot.SqlSnapshotStore, Akka.Persistence.Sql"
              plugin-id = "{{SnapshotId(name)}}"
              {{connection}}
            }
            """);
    }

    /// <summary>The connection string of an SQLite file in the node's directory.</summary>
    public static string FileIn(NodeSettings settings, string name) =>
        new SqliteConnectionStringBuilder { DataSource = Path.Combine(settings.Node.DataDirectory, name) }.ToString();

    /// <summary>The path of a journal.</summary>
    public static string JournalId(string name) => $"akka.persistence.journal.{name}";

    /// <summary>The path of a snapshot store.</summary>
    public static string SnapshotId(string name) => $"akka.persistence.snapshot-store.{name}";

    private static string Quoted(string text) =>
        "\"" + text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal) + "\"";
}
