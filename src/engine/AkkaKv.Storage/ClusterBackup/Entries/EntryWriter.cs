using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>
/// Gives keys the values of an export or a backup, by ordinary writes that replace what the keys hold. Repeating it does no harm.
/// </summary>
internal sealed class EntryWriter(IBackupCluster cluster, EntryCheck check, ProgressLine progress) : IEntrySink
{
    private const int WritesAtOnce = 32;
    private const int BatchKeysMax = 4096;
    private const int BatchBytesMax = 4 << 20;

    private readonly OwnerReads _reads = new(cluster, progress);
    private long _written;
    private long _failed;
    private long _expired;

    /// <summary>All keys that a scan has found in the cluster, and those that the entries repeat; null when they are unknown.</summary>
    public IReadOnlySet<EntryKey>? Present { get; init; }

    public long Written => Interlocked.Read(ref _written);

    public long Expired => Interlocked.Read(ref _expired);

    public long Failed => Interlocked.Read(ref _failed);

    public async Task WriteAsync(IEnumerable<KeyValues> entries, string? resume, CancellationToken cancellation)
    {
        WritePosition? position = resume is null ? null : WritePosition.Parse(resume);
        using var done = new EntryChecksum(await cluster.IdentityAsync(cancellation));
        using IEnumerator<KeyValues> remaining = entries.GetEnumerator();
        if (position is not null)
            SkipTo(position, remaining, done, cancellation);
        var batches = new EntryBatches(cluster.Store, _reads);
        try
        {
            using IEnumerator<IReadOnlyCollection<KeyValues>> next = Batches(remaining).GetEnumerator();
            for (bool hasNext = next.MoveNext(); hasNext;)
            {
                // The next batch is read while the cluster writes this one.
                Task writing = WriteBatchAsync(next.Current);
                try
                {
                    if (next.Current.LastOrDefault()?.Pieces is not null)
                        await writing;
                    hasNext = next.MoveNext();
                }
                finally
                {
                    await writing;
                }
            }
        }
        catch when (position is not null)
        {
            progress.Announce($"akkakv: the first {position.Keys} keys are done. Repeat the command with --resume {position}");
            throw;
        }

        async Task WriteBatchAsync(IReadOnlyCollection<KeyValues> batch)
        {
            KeyValues[] taken = [.. batch.Select(check.Admit).OfType<KeyValues>()];
            Interlocked.Add(ref _failed, batch.Count - taken.Length);
            bool reads = Present is null || batch.Any(entry => Present.Contains(entry.Key));
            await (reads || _reads.NeedsRing ? _reads.RefreshAsync(cancellation) : Task.CompletedTask);
            IEnumerable<KeyValues> left = await batches.WriteAsync(taken, Present, Count, cancellation);
            await (!reads && left.Any() ? _reads.RefreshAsync(cancellation) : Task.CompletedTask);
            await Parallel.ForEachAsync(left, AtOnce(cancellation), WriteAsync);
            foreach (KeyValues entry in batch)
                done.Add(entry);
            position = done.PositionWith(Failed);
            progress.Update($"wrote {Shown.Count(Written)} keys; position {position}");
        }
    }

    public async Task<long> DeleteAsync(IEnumerable<EntryKey> keys, CancellationToken cancellation)
    {
        long deleted = 0;
        await Parallel.ForEachAsync(keys, AtOnce(cancellation), async (key, stop) =>
        {
            bool? hadValue = await new KeyWriter(cluster.Store, _reads, progress, new KeyValues(key, []), stop).DeleteAsync();
            if (hadValue is not false)
                Interlocked.Increment(ref hadValue is null ? ref _failed : ref deleted);
        });
        return deleted;
    }

    private static ParallelOptions AtOnce(CancellationToken cancellation) =>
        new() { MaxDegreeOfParallelism = WritesAtOnce, CancellationToken = cancellation };

    // A repeated key begins the next batch, so its last entry wins.
    private static IEnumerable<IReadOnlyCollection<KeyValues>> Batches(IEnumerator<KeyValues> entries)
    {
        var batch = new OrderedDictionary<EntryKey, KeyValues>();
        long bytes = 0;
        while (entries.MoveNext())
        {
            KeyValues entry = entries.Current;
            if (batch.Count == BatchKeysMax || bytes >= BatchBytesMax || batch.ContainsKey(entry.Key))
            {
                yield return batch.Values;
                (batch, bytes) = ([], 0);
            }

            batch.Add(entry.Key, entry);
            bytes += entry.Values.Sum(static value => (long)value.Value.Length);
            if (entry.Pieces is null)
                continue;
            yield return batch.Values;
            (batch, bytes) = ([], 0);
        }

        yield return batch.Values;
    }

    private void SkipTo(WritePosition position, IEnumerator<KeyValues> entries, EntryChecksum done, CancellationToken cancellation)
    {
        progress.Announce($"checking the {Shown.Count(position.Keys)} keys that are done");
        for (long skipped = 0; skipped < position.Keys && entries.MoveNext(); skipped++)
        {
            cancellation.ThrowIfCancellationRequested();
            done.Add(entries.Current);
        }

        if (done.PositionWith(position.Failed) != position)
        {
            throw new BackupException("the interrupted run wrote other keys, or wrote to another cluster. Give the same file or backup "
                + "and the same options, or leave --resume out");
        }

        _failed = position.Failed;
    }

    private async ValueTask WriteAsync(KeyValues entry, CancellationToken cancellation)
    {
        KeyOutcome outcome = KeyOutcome.Failed;
        try
        {
            outcome = await new KeyWriter(cluster.Store, _reads, progress, entry, cancellation).WriteAsync();
        }
        catch (DamagedValueException damage)
        {
            progress.Announce($"akkakv: {entry.Key} cannot be restored: {damage.Message}");
        }

        if (outcome == KeyOutcome.Failed)
            Interlocked.Increment(ref _failed);
        else
            Count(entry, outcome == KeyOutcome.Written);
    }

    // A strong key takes an expired value, and is absent then.
    private void Count(KeyValues entry, bool isTaken)
    {
        bool isLive = isTaken && !(StrongNames.IsStrong(entry.Key.Bucket) && entry.Values[0].ExpiresAt <= progress.Time.GetUtcNow());
        Interlocked.Increment(ref isLive ? ref _written : ref _expired);
    }
}
