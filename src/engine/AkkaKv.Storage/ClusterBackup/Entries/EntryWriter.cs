using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>
/// Gives keys the values of an export or a backup, by ordinary writes that replace what the keys hold. Repeating it does no harm.
/// </summary>
/// <remarks>An entry whose values have expired is not written, so its key stays as it is.</remarks>
/// <param name="check">It has measured all entries.</param>
internal sealed class EntryWriter(IBackupCluster cluster, EntryCheck check, ProgressLine progress)
{
    private const int WritesAtOnce = 32;
    private const int BatchKeysMax = 4096;
    private const int BatchBytesMax = 4 << 20;

    private readonly OwnerReads _reads = new(cluster, progress);
    private EntryBatches? _batches;
    private long _written;
    private long _failed;
    private long _expired;
    private long _deleted;

    public KeyCounts Counts => new(
        Interlocked.Read(ref _written), Interlocked.Read(ref _failed), Interlocked.Read(ref _expired), Interlocked.Read(ref _deleted));

    /// <exception cref="BackupException">The position belongs to other entries or to another cluster.</exception>
    public async Task RequirePositionAsync(IEnumerable<KeyValues> entries, WritePosition position, CancellationToken cancellation)
    {
        progress.Announce($"checking the {Shown.Count(position.Keys)} keys that are done");
        using var done = new EntryChecksum(await cluster.IdentityAsync(cancellation));
        using IEnumerator<KeyValues> remaining = entries.GetEnumerator();
        SkipTo(position, remaining, done, cancellation);
    }

    /// <summary>Writes the entries. Its progress, and a last line after a failure, say how to continue.</summary>
    /// <param name="position">Null to write all entries.</param>
    /// <param name="present">All keys that a scan has found in the cluster, and those that the entries repeat; null if unknown.</param>
    /// <exception cref="AkkaKvException">The cluster stayed unavailable, or denied the access.</exception>
    public async Task WriteAsync(
        IEnumerable<KeyValues> entries, WritePosition? position, IReadOnlySet<EntryKey>? present, CancellationToken cancellation)
    {
        using var done = new EntryChecksum(await cluster.IdentityAsync(cancellation));
        using IEnumerator<KeyValues> remaining = entries.GetEnumerator();
        if (position is not null)
            SkipTo(position, remaining, done, cancellation);
        try
        {
            using IEnumerator<IReadOnlyCollection<KeyValues>> next = Batches(remaining).GetEnumerator();
            for (bool hasNext = next.MoveNext(); hasNext;)
            {
                // The next batch is read while the cluster writes this one.
                Task writing = AdvanceAsync(next.Current);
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

        async Task AdvanceAsync(IReadOnlyCollection<KeyValues> batch)
        {
            await WriteBatchAsync(batch, present, cancellation);
            foreach (KeyValues entry in batch)
                done.Add(entry);
            position = done.PositionWith(Counts.Failed);
            progress.Update($"wrote {Shown.Count(Counts.Written)} keys; position {position}");
        }
    }

    /// <summary>Writes entries that have no position, so a resumed run writes them again.</summary>
    public async Task WriteFewAsync(IEnumerable<KeyValues> entries, CancellationToken cancellation)
    {
        using IEnumerator<KeyValues> remaining = entries.GetEnumerator();
        foreach (IReadOnlyCollection<KeyValues> batch in Batches(remaining))
            await WriteBatchAsync(batch, present: null, cancellation);
    }

    public Task DeleteAsync(IEnumerable<EntryKey> keys, CancellationToken cancellation) =>
        Parallel.ForEachAsync(keys, AtOnce(cancellation), async (key, stop) =>
        {
            bool? hadValue = await new KeyWriter(cluster.Store, _reads, progress, new KeyValues(key, []), stop).DeleteAsync();
            if (hadValue is not false)
                Interlocked.Increment(ref hadValue is null ? ref _failed : ref _deleted);
        });

    /// <inheritdoc cref="KeyWriter.FenceAbsentAsync"/>
    public Task FenceAsync(IEnumerable<KeyValues> absent, CancellationToken cancellation) =>
        Parallel.ForEachAsync(absent, AtOnce(cancellation), async (entry, stop) =>
        {
            if (!await new KeyWriter(cluster.Store, _reads, progress, entry, stop).FenceAbsentAsync())
                Interlocked.Increment(ref _failed);
        });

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

    private async Task WriteBatchAsync(IReadOnlyCollection<KeyValues> batch, IReadOnlySet<EntryKey>? present, CancellationToken stop)
    {
        if (batch.Count == 0)
            return;
        DateTimeOffset now = await cluster.TimeAsync(stop) ?? progress.Time.GetUtcNow();
        KeyValues[] live = [.. batch.Select(entry => entry.LiveAt(now)).Where(static entry => !entry.IsAbsent)];
        KeyValues[] taken = [.. live.Select(check.Admit).OfType<KeyValues>()];
        Interlocked.Add(ref _expired, batch.Count - live.Length);
        Interlocked.Add(ref _failed, live.Length - taken.Length);
        bool reads = present is null || batch.Any(entry => present.Contains(entry.Key));
        await (reads || _reads.NeedsRing ? _reads.RefreshAsync(stop) : Task.CompletedTask);
        IEnumerable<KeyValues> left = await (_batches ??= new(cluster.Store, _reads)).WriteAsync(taken, present, Count, stop);
        await (!reads && left.Any() ? _reads.RefreshAsync(stop) : Task.CompletedTask);
        await Parallel.ForEachAsync(left, AtOnce(stop), WriteAsync);
    }

    private async ValueTask WriteAsync(KeyValues entry, CancellationToken cancellation)
    {
        KeyOutcome outcome = await new KeyWriter(cluster.Store, _reads, progress, entry, cancellation).WriteAsync();
        if (outcome == KeyOutcome.Failed)
            Interlocked.Increment(ref _failed);
        else
            Count(outcome == KeyOutcome.Written);
    }

    private void Count(bool isLive) => Interlocked.Increment(ref isLive ? ref _written : ref _expired);
}
