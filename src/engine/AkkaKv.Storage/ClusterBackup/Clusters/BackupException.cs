namespace AkkaKv.Backup.Clusters;

/// <summary>A backup or an option cannot be used. The message says what to do.</summary>
internal sealed class BackupException(string message) : IOException(message)
{
    /// <summary>The cause is damage in the files of a backup.</summary>
    public bool IsDamage { get; init; }
}
