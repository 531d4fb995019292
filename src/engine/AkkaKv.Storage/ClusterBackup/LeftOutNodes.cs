using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup;

/// <summary>The nodes that a backup or a restore leaves out.</summary>
internal static class LeftOutNodes
{
    /// <exception cref="BackupException">A name is unknown, or no node is left.</exception>
    public static IReadOnlyList<string> Of(IReadOnlyList<string> without, IReadOnlyList<string> nodes)
    {
        if (without.FirstOrDefault(name => !nodes.Contains(name)) is { } unknown)
            throw new BackupException($"--without must be one of {string.Join(", ", nodes)}; found '{unknown}'");
        return nodes.All(without.Contains) ? throw new BackupException("--without leaves no node") : [.. without.Distinct()];
    }
}
