using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Backup;

/// <summary>Closes and empties the journals that an import writes, each before its first key. See ADR 115.</summary>
internal sealed class ImportFence(IBackupCluster cluster, ProgressLine progress, CancellationToken cancellation)
{
    private readonly JournalFence _journals = new(cluster.Store, progress);

    // The hashes of the file's strong keys. A stream is read only once, so none of its keys is known in advance.
    private readonly HashSet<ulong> _noted = [];

    /// <summary>The number of journals that were left out.</summary>
    public int LeftOut => _journals.LeftOut.Count;

    /// <summary>The user allows it to delete the keys of a journal.</summary>
    public bool Replaces { get; init; }

    /// <summary>The import continues an earlier one, which has emptied its journals.</summary>
    public bool Resumes { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>The entries without the markers. After a pass over these, all journals are handled before the first write.</summary>
    public IEnumerable<KeyValues> Note(IEnumerable<KeyValues> entries)
    {
        foreach (KeyValues entry in entries.Where(entry => _journals.Admits(entry.Key)))
        {
            if (!Replaces && StrongNames.IsStrong(entry.Key.Bucket))
                _noted.Add(RepeatedKeys.HashOf(entry.Key));
            yield return entry;
        }
    }

    /// <summary>The same entries, for the sink that writes them.</summary>
    /// <exception cref="BackupException">The bucket of the next entry has a journal that must not be replaced.</exception>
    public IEnumerable<KeyValues> Guard(IEnumerable<KeyValues> entries, IEntrySink sink)
    {
        foreach (KeyValues entry in entries)
        {
            bool isData = _journals.Admits(entry.Key);

            // The sink reads its input synchronously.
            if (_journals.HasUnread)
                PrepareAsync(sink).GetAwaiter().GetResult();
            if (isData && !_journals.LeftOut.Contains(entry.Key.Bucket))
                yield return entry;
        }
    }

    /// <inheritdoc cref="JournalFence.OpenAsync"/>
    public Task OpenAsync(bool isWhole) => IsDryRun ? Task.CompletedTask : _journals.OpenAsync(isWhole, cancellation);

    private async Task PrepareAsync(IEntrySink sink)
    {
        IReadOnlyList<FoundJournal> found = await _journals.FindAsync(cancellation);
        if (!Replaces)
        {
            Func<EntryKey, bool> has = key => _noted.Contains(RepeatedKeys.HashOf(key));
            await (IsDryRun
                ? _journals.LeaveOutMixedAsync(found, has, "--replace-journals", cancellation)
                : _journals.CloseUnmixedAsync(found, has, "--replace-journals", cancellation));
            return;
        }

        if (Resumes && found.FirstOrDefault(static journal => journal.IsInUse) is { } used)
        {
            throw new BackupException($"{used.Bucket} has a journal, whose keys would damage the imported one, so it was not changed. "
                + "To delete it, repeat the import with --replace-journals and without --resume");
        }

        string[] replaced = [.. found.Where(journal => !Resumes && journal.State is not null).Select(static one => one.Bucket)];
        if (IsDryRun)
        {
            Array.ForEach(replaced, bucket => progress.Announce($"would delete the present journal in {bucket}"));
            return;
        }

        await _journals.CloseAsync(found, cancellation);
        foreach (string bucket in replaced)
            await EmptyAsync(bucket, sink);
    }

    private async Task EmptyAsync(string bucket, IEntrySink sink)
    {
        progress.Announce($"deleting the present journal in {bucket}");
        long failed = sink.Failed;
        await foreach (KeyPage page in KeyPages.ReadAsync(cluster.Scanner, bucket, first: 0, progress, cancellation))
            await sink.DeleteAsync(page.Keys.Where(static key => !JournalMarker.IsKey(key)), cancellation);
        if (sink.Failed == failed)
            await _journals.MarkEmptiedAsync(bucket, cancellation);
    }
}
