using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Backup;

/// <summary>Makes one backup of a running cluster. See ADR 47 and ADR 106.</summary>
/// <remarks>
/// Each node first opens a checkpoint by itself. That waits for slow nodes without holding any write. A cut then replaces
/// these checkpoints by some of one instant.
/// </remarks>
internal sealed class BackupRun(IBackupCluster cluster, BackupOptions options, ProgressLine progress)
{
    private const int CutAttemptsMax = 3;

    private static readonly TimeSpan CutPause = TimeSpan.FromSeconds(1);

    private bool _hasSharedFiles;

    /// <summary>The last sentence of the error when no copy of one instant is possible.</summary>
    public string Remedy { get; init; } = "With --best-effort the command keeps such a backup.";

    /// <summary>For the base of a continuous backup, the time between its instants; else null.</summary>
    public TimeSpan? FollowInterval { get; init; }

    /// <summary>After a copy of one instant: the response to its cut.</summary>
    public BackupReceipt? Cut { get; private set; }

    /// <summary>After a copy: a time that had passed before its cut, by the clocks of both this machine and a node.</summary>
    public DateTimeOffset PassedTime { get; private set; }

    private bool IsBase => FollowInterval is not null;

    /// <summary>Copies and verifies the cluster, reports that to its nodes, and deletes the backups that no rule keeps.</summary>
    /// <exception cref="AkkaKvException">A node failed, the members change, or a required instant was missed.</exception>
    /// <exception cref="IOException">An option is invalid, the disk failed, or the copy is damaged.</exception>
    public async Task<BackupResult> CreateAsync(string directory, CancellationToken cancellation)
    {
        if (options is { Keep: < 0 } or { KeepDaily: < 0 } or { KeepWeekly: < 0 } or { KeepMonthly: < 0 })
            throw new BackupException("a number of backups to keep must be at least 0; found a negative one");
        long began = progress.Time.GetTimestamp();
        (BackupFolder backup, BackupCheck check, BackupResult result) = await CopyAsync(directory, cancellation);
        await check.DecodeAsync(cancellation);
        var confirm = new BackupOrder(BackupAction.Confirm, [.. backup.Manifest.Nodes.Select(static node => node.Node)])
        {
            AgeMillis = (long)progress.Time.GetElapsedTime(began).TotalMilliseconds,
        };

        // A lesser backup must not silence the alert on old backups.
        if (backup.Instant && (await cluster.SendAsync(confirm, cancellation)).Error is { } error)
            progress.Announce($"the status of some nodes will not show this backup: {error.Detail}");
        IReadOnlyList<BackupFolder> all = BackupFolder.In(directory, lost => progress.Announce($"warning: {lost.Text}"));
        List<BackupFolder> surplus = [.. Retention.Surplus(all, backup.Manifest, options)];
        surplus.ForEach(static old => old.Delete());
        return result with { Deleted = surplus.ConvertAll(static old => old.Folder) };
    }

    /// <summary>Only copies the cluster, and verifies the files.</summary>
    public async Task<(BackupFolder Backup, BackupCheck Check, BackupResult Result)> CopyAsync(string directory, CancellationToken stop)
    {
        try
        {
            return await CopyAsync(directory, options.Full, stop);
        }
        catch (BackupException failure) when (failure.IsDamage && _hasSharedFiles)
        {
            progress.Announce("warning: a file of the earlier backups may be damaged, so all files are copied. Verify those backups");
            return await CopyAsync(directory, isFull: true, stop);
        }
    }

    private async Task<(BackupFolder, BackupCheck, BackupResult)> CopyAsync(string directory, bool isFull, CancellationToken stop)
    {
        DateTimeOffset startedAt = progress.Time.GetUtcNow();
        SettledCluster members = await SettledCluster.ReadAsync(cluster, stop);
        ClusterStatus status = members.Status;
        BackupReceipt probe = (await cluster.SendAsync(new BackupOrder(BackupAction.Probe, []), stop)).Value;
        PassedTime = DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(probe.NowMillis, startedAt.ToUnixTimeMilliseconds()));
        IReadOnlyList<string> without = LeftOut(members, probe.LeftOutMax);
        bool isInstant = Allows(GapOf(without, unfilled: [], probe.LeftOutMax));
        using var turns = new SemaphoreSlim(RelayedCheckpoints.AtOnce);
        NodeDownload[] nodes =
        [
            .. status.Members.Where(member => !without.Contains(member.Name)).Select(member => new NodeDownload(
                member.Name, cluster.CheckpointsOf(member), new RelayedCheckpoints(cluster, member.Name, turns), progress)),
        ];
        try
        {
            await Task.WhenAll(nodes.Select(node => node.OpenAsync(stop)));
            isInstant = isInstant && Allows(await CutAsync(nodes, stop));

            // A slow node's checkpoint may be so much later that it lacks the decisions for the intents in the others.
            if (!isInstant)
                await Task.WhenAll(nodes.Select(node => node.OpenAsync(stop)));
            status = await members.RequireUnchangedAsync(cluster, stop);
            CheckpointInfo[] checkpoints = Array.ConvertAll(nodes, static node => node.Checkpoint!);
            int format = IsBase ? BackupFolder.ContinuousFormat : BackupFolder.SettlingFormat;
            var manifest = new BackupManifest(format, startedAt, status.ClusterId, checkpoints, without) { Logs = Cut?.Logs };
            string name = BackupFolder.NameOf(startedAt) + (IsBase ? BackupFolder.ContinuousSuffix : "");
            string folder = Path.Combine(new LocalDisk(directory).Directory, name);
            BackupFolder? previous = isFull ? null
                : BackupFolder.In(directory).LastOrDefault(one => one.Manifest.ClusterId == manifest.ClusterId);
            return await WriteAsync(new BackupFolder(folder, manifest, isInstant), previous, nodes, probe.LeftOutMax, stop);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
        }
    }

    /// <summary>Why the copies may lack acknowledged writes; null when they cannot.</summary>
    /// <remarks>A node that has lost writes counts as left out. But the copies of all members have whatever the cluster has.</remarks>
    public static string? GapOf(IReadOnlyList<string> without, IReadOnlyList<string> unfilled, int leftOutMax)
    {
        if (without.Count == 0 || without.Count + unfilled.Count <= leftOutMax)
            return null;
        string gap = $"Acknowledged writes may be only on {string.Join(", ", without)}";
        return unfilled.Count > 0
            ? $"{gap}, because {string.Join(", ", unfilled)} must still catch up with the other owners."
            : $"{gap}, because the lowest W of the cluster and its buckets lets a copy leave out {leftOutMax} members.";
    }

    private IReadOnlyList<string> LeftOut(SettledCluster members, int leftOutMax)
    {
        IReadOnlyList<string> without = LeftOutNodes.Of(options.Without, members.Names);
        string[] away = [.. without.Union(members.Unreachable)];

        // If too many are away, the copy still tries them: perhaps only their links to the responding node are cut.
        without = options.WithoutUnreachable && (away.Length <= leftOutMax || !options.RequireInstant) ? away : without;
        if (without.Count > 0)
            progress.Announce($"warning: the copy lacks the writes that only {string.Join(", ", without)} had");
        return without;
    }

    /// <returns>Why the checkpoints are not of one instant; null when they are.</returns>
    private async Task<string?> CutAsync(NodeDownload[] nodes, CancellationToken cancellation)
    {
        var order = new BackupOrder(BackupAction.Cut, [.. nodes.Select(static node => node.Name)])
        {
            From = IsBase ? new Dictionary<string, uint>() : null,
        };
        for (int attempt = 1; ; attempt++)
        {
            KvResult<BackupReceipt> sent = await Openings.AwaitAsync(late => cluster.SendAsync(order, late), cancellation);
            if (sent.TryGetValue(out BackupReceipt? cut, out KvError? error))
            {
                await Task.WhenAll(nodes.Select(node => node.ReplaceAsync(cut.Checkpoints.Single(one => one.Node == node.Name))));
                Cut = cut;
                return null;
            }

            if (error is { Retryable: false, Code: not KvErrorCode.ChangeRefused } || attempt == CutAttemptsMax)
                return error.Detail;

            // The cuts of two backups refuse each other, so they must not try again at the same moment.
            await progress.WaitAsync($"retrying: {error.Detail}", CutPause * (0.5 + Random.Shared.NextDouble()), cancellation);
        }
    }

    /// <summary>Whether the copy can still be of one instant.</summary>
    /// <exception cref="AkkaKvException">It cannot, and the user has not asked for less.</exception>
    private bool Allows(string? obstacle)
    {
        if (obstacle is null)
            return true;
        string detail = $"No whole copy of one instant is possible now. {obstacle} {Remedy}";
        if (options.RequireInstant)
            throw AkkaKvException.From(new(KvErrorCode.NoCheckpoint, detail, Retryable: true));
        progress.Announce($"warning: the backup is not of one instant, so it may lack writes, and have parts of transactions. {obstacle}");
        return false;
    }

    private async Task<(BackupFolder, BackupCheck, BackupResult)> WriteAsync(
        BackupFolder backup, BackupFolder? previous, NodeDownload[] nodes, int leftOutMax, CancellationToken stop)
    {
        if (Path.Exists(backup.Folder))
            throw new BackupException($"{backup.Folder} exists. Start the backup again");
        var writer = new BackupWriter(new LocalVolume(), backup.Folder, previous?.Folder);
        var check = new BackupCheck(backup, keys: null, progress);
        BackupSource[] sources = [.. nodes.Select(node => node.ToSource(previous, stop))];
        if (!await writer.WriteAsync(sources, Verify, backup.EncodeManifest()))
        {
            _hasSharedFiles = writer.BytesLinked > 0;
            throw new BackupException("the copy is damaged. No backup was made. Run 'akkakv repair', and try again") { IsDamage = true };
        }

        backup.Finish();
        long copied = nodes.Sum(static node => node.BytesCopied);
        return (backup, check, new BackupResult(backup.Folder, backup.Instant, backup.Manifest.Without, copied, writer.BytesLinked, []));

        // Only the copies show which nodes were filled at the moment of the cut.
        bool Verify()
        {
            if (!check.AreFilesWhole(stop))
                return false;
            backup = backup with { Instant = backup.Instant && Allows(GapOf(backup.Manifest.Without, check.Unfilled, leftOutMax)) };
            backup.Prepare(backup.Instant ? Cut : null, FollowInterval);
            return true;
        }
    }
}
