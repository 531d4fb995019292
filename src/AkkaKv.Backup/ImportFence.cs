using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Backup;

/// <summary>Closes and empties the journals that an import writes, each before its first key. See ADR 115.</summary>
internal sealed class ImportFence(IBackupCluster cluster, ProgressLine progress, CancellationToken cancellation)
{
    private readonly JournalFence _journals = new(cluster.Store, progress);

    /// <summary>The user allows it to delete the keys of a journal.</summary>
    public bool Replaces { get; init; }

    /// <summary>The import continues an earlier one, which has emptied its journals.</summary>
    public bool Resumes { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>The entries without the markers. After a pass over these, all journals are handled before the first write.</summary>
    public IEnumerable<KeyValues> Note(IEnumerable<KeyValues> entries) => entries.Where(entry => _journals.Admits(entry.Key));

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
            if (isData)
                yield return entry;
        }
    }

    /// <inheritdoc cref="JournalFence.OpenAsync"/>
    public Task OpenAsync(bool isWhole) => IsDryRun ? Task.CompletedTask : _journals.OpenAsync(isWhole, cancellation);

    private async Task PrepareAsync(IEntrySink sink)
    {
        IReadOnlyList<FoundJournal> found = await _journals.FindAsync(cancellation);
        if (found.FirstOrDefault(static journal => journal.IsInUse) is { } used && (!Replaces || Resumes))
        {
            throw new BackupException($"{used.Bucket} has a journal, whose keys would damage the imported one, so it was not changed. "
                + $"To delete it, repeat the import with --replace-journals{(Resumes ? " and without --resume" : "")}");
        }

        string[] replaced = [.. found.Where(journal => Replaces && !Resumes && journal.State is not null).Select(static one => one.Bucket)];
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
