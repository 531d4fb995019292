using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Backup;

/// <summary>Writes the keys, users, floors and settings of a backup into a running cluster of any size. See ADR 47.</summary>
/// <param name="changes">Receives a line for each change that a dry run finds.</param>
internal sealed class RestoreRun(IBackupCluster cluster, RestoreOptions options, ProgressLine progress, Action<string> changes)
{
    // For fewer keys, their reads cost less than a scan of the cluster.
    public const int ScanKeysMin = 4096;

    /// <param name="path">A backup, or a directory of backups for its newest.</param>
    /// <exception cref="AkkaKvException">The cluster stayed unavailable, or denied the access.</exception>
    /// <exception cref="IOException">An option is invalid, or the backup cannot be used.</exception>
    public async Task<RestoreResult> RunAsync(string path, CancellationToken cancellation)
    {
        var numbers = new NumberRestore(cluster, options, progress) { Preview = options.DryRun ? changes : null };
        BackupFolder backup = BackupChoice.Of(path, options.At, progress.Announce);
        IReadOnlyList<string> without = LeftOutNodes.Of(options.Without, [.. backup.Manifest.Nodes.Select(static node => node.Node)]);
        Check([.. backup.Manifest.Without.Union(without)]);
        using var reader = new BackupReader(backup, without, KeyFile.ReadAll(options.KeyFiles), progress, cancellation);
        var journals = new JournalFence(cluster.Store, progress);
        IEnumerable<KeyValues> entries =
            Restores(BackupParts.Keys) ? reader.Entries(options.Bucket).Where(entry => journals.Admits(entry.Key)) : [];
        EntryCheck check = await EntryCheck.OfAsync(cluster, progress, cancellation);
        await check.RunAsync(entries, cancellation);
        string place = options.Bucket is null ? "" : $" in bucket '{options.Bucket}'";
        if (Restores(BackupParts.Keys) && (options.Bucket is not null || options.DeleteOthers) && check.Keys == 0)
            throw new BackupException($"the backup has no keys{place}, so nothing was changed");
        IReadOnlyList<FoundJournal> found = await FindAsync(journals, cancellation);

        // Before the keys, so that no revoked credential reads them and no stale version matches them.
        var state = new StateRestore(cluster, reader.Copy, progress) { Preview = options.DryRun ? changes : null };
        bool users = await RestoreStateAsync(state, numbers, backup.Manifest, reader, cancellation);
        entries = entries.Select(numbers.Adjust);
        await CloseAsync(journals, found, key => !reader.EntryOf(key).IsAbsent, cancellation);
        IEntrySink sink = await SinkAsync(check, cancellation);
        await sink.WriteAsync(entries.Where(entry => !journals.LeftOut.Contains(entry.Key.Bucket)), options.Resume, cancellation);
        long deleted = options.DeleteOthers ? await DeleteOthersAsync(sink, reader, journals, cancellation) : 0;
        await (options.DryRun ? Task.CompletedTask : journals.OpenAsync(isWhole: sink.Failed == 0, cancellation));

        // After the keys, so that last-write-wins drops none of their siblings.
        if (Restores(BackupParts.Settings))
            await state.RestoreSettingsAsync(options.Bucket, cancellation);
        long failed = sink.Failed + journals.LeftOut.Count + state.Failed;
        return new RestoreResult(sink.Written, failed, sink.Expired, deleted, users, numbers.Continues)
        {
            At = backup.IsContinuous ? backup.Manifest.StartedAt : null,
        };
    }

    private bool Restores(BackupParts part) => !options.Skip.HasFlag(part);

    private void Check(IReadOnlyList<string> leftOut)
    {
        if (!Restores(BackupParts.Keys) && options.DeleteOthers)
            throw new BackupException("--skip keys and --delete-others contradict each other. Leave one out");
        string nodes = string.Join(", ", leftOut);
        if (leftOut.Count > 1 && options.DeleteOthers)
            throw new BackupException($"without {nodes} the backup may lack keys, which --delete-others would delete. Leave that out");
        if (leftOut.Count > 0)
            progress.Announce($"writes that only {nodes} had are not restored");
    }

    private async Task<IReadOnlyList<FoundJournal>> FindAsync(JournalFence journals, CancellationToken cancellation)
    {
        // A journal that is younger than the backup loses all its keys.
        if (options is { DeleteOthers: true, Bucket: null })
        {
            await foreach (KeyPage page in KeyPages.ReadAsync(cluster.Scanner, bucket: null, first: 0, progress, cancellation))
            {
                foreach (EntryKey marker in page.Keys.Where(JournalMarker.IsKey))
                    journals.NoteOther(marker.Bucket);
            }
        }

        return await journals.FindAsync(cancellation);
    }

    private Task CloseAsync(JournalFence journals, IReadOnlyList<FoundJournal> found, Func<EntryKey, bool> has, CancellationToken stop) =>
        options switch
        {
            { DeleteOthers: true, DryRun: true } => Task.CompletedTask,
            { DeleteOthers: true } => journals.CloseAsync(found, stop),
            { DryRun: true } => journals.LeaveOutMixedAsync(found, has, "--delete-others", stop),
            _ => journals.CloseUnmixedAsync(found, has, "--delete-others", stop),
        };

    /// <returns>Whether the cluster has taken the users.</returns>
    private async Task<bool> RestoreStateAsync(
        StateRestore state, NumberRestore numbers, BackupManifest manifest, BackupReader reader, CancellationToken cancellation)
    {
        bool users = options.Bucket is null && Restores(BackupParts.Users) && await state.RestoreUsersAsync(cancellation);
        await numbers.BeginAsync(manifest.ClusterId, manifest.StartedAt, reader.HighestNumbers, cancellation);
        if (options.Bucket is not null && !numbers.IsSameCluster)
            progress.Announce("--bucket restores no users and no revocations. For those, restore with --skip keys");
        return users;
    }

    private async Task<IEntrySink> SinkAsync(EntryCheck check, CancellationToken cancellation) => options.DryRun
        ? new EntryPreview(cluster, check, progress, changes)
        : new EntryWriter(cluster, check, progress)
        {
            Present = check.Keys > ScanKeysMin ? await PresentKeys.ScanAsync(cluster.Scanner, options.Bucket, cancellation) : null,
        };

    private async Task<long> DeleteOthersAsync(IEntrySink sink, BackupReader reader, JournalFence journals, CancellationToken cancellation)
    {
        long deleted = 0;
        await foreach (KeyPage page in KeyPages.ReadAsync(cluster.Scanner, options.Bucket, first: 0, progress, cancellation))
        {
            var others = page.Keys.Where(key => !Sequences.Has(key) && !journals.Owns(key) && reader.EntryOf(key).IsAbsent);
            deleted += await sink.DeleteAsync(others, cancellation);
            progress.Update($"found {Shown.Count(deleted)} other keys to delete");
        }

        return deleted;
    }
}
