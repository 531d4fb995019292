using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Rdb;

/// <summary>Recognizes the files of Redis's "appendonlydir". Their base is a snapshot, but the later writes are in the others.</summary>
internal static class AppendOnlyFiles
{
    public const string Remedy = "Let Redis load its append-only files, and import the result of 'redis-cli --rdb dump.rdb'";

    /// <summary>True when the logs beside a base show that no write has followed it.</summary>
    public static bool HaveNoWrites(string basePath) => basePath.EndsWith(".base.rdb", StringComparison.Ordinal)
        && new FileInfo(basePath).Directory!.GetFiles("*.incr.aof") is [_, ..] logs && Array.TrueForAll(logs, log => log.Length == 0);

    /// <summary>For a file that is no snapshot.</summary>
    public static void RefuseLog(string path)
    {
        if (path.EndsWith(".aof", StringComparison.Ordinal) || path.EndsWith(".aof.manifest", StringComparison.Ordinal))
            throw new UsageException($"{path} belongs to an append-only log of Redis, whose commands an import cannot run. {Remedy}");
    }

    public static void RefuseDirectory(string path)
    {
        if (!Directory.Exists(path))
            return;
        throw new UsageException($"{path} is a directory, and an import takes one file. " + (Has("*.aof") ? Remedy
            : Has("*.rdb") ? $"Import each snapshot, or all by: cat {Path.Combine(path, "*.rdb")} | akkakv import -"
            : "For a backup, use 'akkakv restore'"));

        bool Has(string pattern) => Directory.EnumerateFiles(path, pattern).Any();
    }
}
