using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Following;
using AkkaKv.Node.Backups;

namespace AkkaKv.Node.Hosting;

/// <summary>Backups and restores of the whole cluster, through a node in this process. No member needs an HTTP port.</summary>
/// <remarks>They run the code of <c>akkakv backup</c> and <c>akkakv restore</c>. See docs/operating/backups.md.</remarks>
public static class AkkaKvBackups
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    /// <summary>Copies all members into a new folder while they serve, and verifies the copy.</summary>
    /// <param name="directory">The directory of the backups, on this machine.</param>
    /// <param name="progress">Receives warnings, and every few seconds how far the backup is.</param>
    /// <exception cref="AkkaKvException">A member failed, the members change, or a required instant was missed.</exception>
    /// <exception cref="IOException">An option is invalid, the disk failed, or the copy is damaged.</exception>
    public static Task<BackupResult> BackupAsync(
        this IAkkaKvNode node,
        string directory,
        BackupOptions? options = null,
        IProgress<string>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(directory);
        var run = new BackupRun(ClusterOf(node), options ?? new BackupOptions(), LineOf(progress));
        return Task.Run(() => run.CreateAsync(directory, cancellationToken), cancellationToken);
    }

    /// <summary>Backs up all members continuously, until it is cancelled. <see cref="RestoreOptions.At"/> restores to a time.</summary>
    /// <param name="directory">The directory of the backups, on this machine. A later call continues in it.</param>
    /// <param name="progress">Receives each new base, and the start and the end of each gap.</param>
    /// <exception cref="AkkaKvException">A member keeps its data in memory. Other failures of the cluster only leave gaps.</exception>
    /// <exception cref="IOException">An option is invalid, or the directory cannot be used.</exception>
    public static Task BackupContinuouslyAsync(
        this IAkkaKvNode node,
        string directory,
        FollowOptions? options = null,
        IProgress<string>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(directory);
        EmbeddedCluster cluster = ClusterOf(node);
        return Task.Run(RunAsync, cancellationToken);

        async Task RunAsync()
        {
            using var run = new FollowRun(cluster, directory, options ?? new FollowOptions(), LineOf(progress));
            await run.RunAsync(cancellationToken);
        }
    }

    /// <summary>Writes the keys of a backup into the running cluster. Their values replace the present ones.</summary>
    /// <param name="path">A backup, or a directory of backups for its newest.</param>
    /// <param name="progress">Receives warnings, the keys that fail, the changes of a dry run, and how far the restore is.</param>
    /// <returns>Check <see cref="RestoreResult.Failed"/>: a key that the cluster cannot take does not stop the others.</returns>
    /// <exception cref="AkkaKvException">The cluster stayed unavailable. Repeating the restore does no harm.</exception>
    /// <exception cref="IOException">An option is invalid, the backup cannot be used, or the restore is refused.</exception>
    public static Task<RestoreResult> RestoreAsync(
        this IAkkaKvNode node,
        string path,
        RestoreOptions? options = null,
        IProgress<string>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        ProgressLine line = LineOf(progress);
        var run = new RestoreRun(ClusterOf(node), options ?? new RestoreOptions(), line, line.Announce);
        return Task.Run(() => run.RunAsync(path, cancellationToken), cancellationToken);
    }

    private static ProgressLine LineOf(IProgress<string>? progress) =>
        new(text => progress?.Report(text), TimeProvider.System, ProgressInterval);

    private static EmbeddedCluster ClusterOf(IAkkaKvNode node) => node is IBackupRelay relay && node is IFloorAdmin floors
        ? new EmbeddedCluster(node, relay, floors)
        : throw new ArgumentException("The node must be the one that AkkaKv has registered; found a replacement or null.", nameof(node));
}
