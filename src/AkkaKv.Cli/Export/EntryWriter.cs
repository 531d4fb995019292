using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Export;

/// <summary>A key and the concurrent values that it is to have.</summary>
internal sealed record KeyValues(EntryKey Key, IReadOnlyList<PutRequest> Values)
{
    /// <summary>A strong key is to refuse writes with a lower token; 0 for none.</summary>
    public long FencingToken { get; init; }

    /// <summary>The <see cref="ValuePieces"/> of its structured value; null for none. They must be read before the next entry.</summary>
    public IAsyncEnumerable<ReadOnlyMemory<byte>>? Pieces { get; init; }
}

/// <summary>
/// Gives keys the values of an export or a backup, by ordinary writes that replace what the keys hold. Repeating it does no harm.
/// </summary>
internal sealed class EntryWriter(AkkaKvClient client, Terminal terminal, ProgressLine progress)
{
    private const int WritesAtOnce = 32;
    private const int BatchKeysMax = 4096;
    private const int BatchBytesMax = 4 << 20;
    private const int AttemptsMax = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly OwnerReads _reads = new(client, terminal.Time, progress);
    private long _written;
    private long _failed;
    private long _expired;

    /// <summary>All keys that a scan has found in the cluster; null without one. No entry may be repeated then.</summary>
    public IReadOnlySet<EntryKey>? Present { get; init; }

    /// <summary>The keys that were written.</summary>
    public long Written => Interlocked.Read(ref _written);

    /// <summary>The keys that are absent now, because all their values have expired.</summary>
    public long Expired => Interlocked.Read(ref _expired);

    /// <summary>The keys that the cluster refused, for example for the size of a value. Each was named on standard error.</summary>
    public long Failed => Interlocked.Read(ref _failed);

    /// <summary>The figures for people.</summary>
    public string Summary => $"{Shown.Count(Written)} keys; {Shown.Count(Failed)} failed; {Shown.Count(Expired)} had expired";

    public int Exit => Failed == 0 ? ExitCode.Ok : ExitCode.LoadIncomplete;

    public static Option<string?> ResumeOption() => new("--resume")
    {
        Description = "Continue at the position that an interrupted run printed.",
        HelpName = "POSITION",
    };

    /// <summary>Writes the entries. Its progress, and a last line after a failure, say how to continue.</summary>
    /// <param name="resume">The text of a <see cref="WritePosition"/>; null to write all entries.</param>
    /// <exception cref="UsageException">The position belongs to other entries or to another cluster. Nothing was written.</exception>
    /// <exception cref="AkkaKvException">The cluster stayed unavailable, or denied the access.</exception>
    public async Task WriteAsync(IEnumerable<KeyValues> entries, string? resume, CancellationToken cancellation)
    {
        WritePosition? position = resume is null ? null : WritePosition.Parse(resume);
        using var done = new EntryChecksum(await ClusterIdentity.OfAsync(client, cancellation));
        using IEnumerator<KeyValues> remaining = entries.GetEnumerator();
        if (position is not null)
            SkipTo(position, remaining, done, cancellation);
        var batches = new EntryBatches(client, _reads);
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
            bool reads = Present is null || batch.Any(entry => Present.Contains(entry.Key));
            await (reads ? _reads.RefreshAsync(cancellation) : Task.CompletedTask);
            IEnumerable<KeyValues> left = await batches.WriteAsync(batch, Present, Count, cancellation);
            await (!reads && left.Any() ? _reads.RefreshAsync(cancellation) : Task.CompletedTask);
            await Parallel.ForEachAsync(left, AtOnce(cancellation), WriteAsync);
            foreach (KeyValues entry in batch)
                done.Add(entry);
            position = done.PositionWith(Failed);
            progress.Update($"wrote {Shown.Count(Written)} keys; position {position}");
        }
    }

    /// <summary>Deletes keys.</summary>
    /// <returns>The number of those that had a value.</returns>
    public async Task<long> DeleteAsync(IEnumerable<EntryKey> keys, CancellationToken cancellation)
    {
        long deleted = 0;
        await Parallel.ForEachAsync(keys, AtOnce(cancellation), async (key, stop) =>
        {
            bool hadValue = false;
            if (await TryReplaceAsync(key, DeleteOneAsync, stop) && hadValue)
                Interlocked.Increment(ref deleted);

            async Task<KvError?> DeleteOneAsync(EntrySummary present)
            {
                hadValue |= present.Found;
                return hadValue ? (await client.DeleteAsync(key, present.Context, null, stop)).Error : null;
            }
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
            throw new UsageException("the interrupted run wrote other keys, or wrote to another cluster. Give the same file or backup "
                + "and the same options, or leave --resume out");
        }

        _failed = position.Failed;
    }

    private async ValueTask WriteAsync(KeyValues entry, CancellationToken cancellation)
    {
        bool isLive = false, hasOutline = false;

        // The token is first, because its write has the present time.
        bool isFenced = entry.FencingToken == 0 || await TryReplaceAsync(entry.Key, _ => FenceAsync(entry, cancellation), cancellation);
        if (await TryReplaceAsync(entry.Key, PutAsync, cancellation) && (!hasOutline || await FillAsync(entry, cancellation)) && isFenced)
            Count(entry, isLive);

        // The cluster's clock decides what has expired, so a wrong clock here deletes nothing.
        async Task<KvError?> PutAsync(EntrySummary present)
        {
            if (Sequences.Has(entry.Key))
            {
                // If the sequence advances after this read, the context fails.
                KvResult<EntrySnapshot> read = await _reads.GetAsync(entry.Key, cancellation);
                isLive = read.ValueOrDefault?.Siblings is [var only]
                    && Sequences.NumberOf(only.Value) > Sequences.NumberOf(entry.Values[0].Value);
                if (isLive || !read.IsSuccess)
                    return read.Error;
            }

            // The oldest is first, for a node that gives each value its own time: an older release, or one whose clock is behind.
            var order = new SiblingOrder();
            foreach (PutRequest value in entry.Values.OrderBy(static value => value.WrittenAt))
            {
                PutRequest exact = value with { HasStoredExpiry = true, Context = present.Context, LastWriteWins = false };
                KvResult<WriteReceipt> write = await client.PutAsync(entry.Key, exact, null, cancellation);
                if ((write.Error ?? order.Add(value, write.Value)) is { } error && !RequestErrors.IsExpired(error))
                    return error;
                isLive |= write.IsSuccess;
                hasOutline |= write.IsSuccess && entry.Pieces is not null && value.ContentType == ContentTypes.Structured;
            }

            return !isLive && present.Found ? (await client.DeleteAsync(entry.Key, present.Context, null, cancellation)).Error : null;
        }
    }

    private async Task<bool> FillAsync(KeyValues entry, CancellationToken cancellation)
    {
        KvResult<EntrySummary> outline = await _reads.HeadAsync(entry.Key, cancellation);
        if ((outline.Error ?? await ValuePieces.WriteAsync(client, entry, outline.Value.Context, cancellation)) is not { } error)
            return true;
        if (ErrorPrinter.CodeOf(error) != ExitCode.Refused)
            throw new AkkaKvException(error with { Detail = $"{entry.Key} is incomplete: {error.Detail}" });
        progress.Announce($"akkakv: {entry.Key} is incomplete: {error.Detail}");
        Interlocked.Increment(ref _failed);
        return false;
    }

    // A strong key takes an expired value, and is absent then.
    private void Count(KeyValues entry, bool isTaken)
    {
        bool isLive = isTaken && !(StrongNames.IsStrong(entry.Key.Bucket) && entry.Values[0].ExpiresAt <= terminal.Time.GetUtcNow());
        Interlocked.Increment(ref isLive ? ref _written : ref _expired);
    }

    // A key keeps its largest token in later writes. The step fails without an error if the key has a larger one.
    private async Task<KvError?> FenceAsync(KeyValues entry, CancellationToken cancellation)
    {
        var step = new StrongStep(StepKind.Put, entry.Key.Name)
        {
            Value = entry.Values[0].Value,
            ContentType = entry.Values[0].ContentType,
            FencingToken = entry.FencingToken,
        };
        KvError? error = (await client.ExecuteAsync(new StrongRequest(entry.Key.Bucket, [step]), cancellation)).Error;
        return error is null ? null : error with { Detail = $"Its fencing token was not restored. {error.Detail}" };
    }

    // Each attempt reads the context again, which then covers what the attempt before has written.
    private async Task<bool> TryReplaceAsync(EntryKey key, Func<EntrySummary, Task<KvError?>> write, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            KvResult<EntrySummary> present = await _reads.HeadAsync(key, cancellation);
            if ((present.Error ?? await write(present.Value)) is not { } error)
                return true;

            // A structured value or a strong key may have changed between the read and the write.
            bool needsNewContext = error.Code is KvErrorCode.UpdateFailed or KvErrorCode.PreconditionFailed && attempt < AttemptsMax;
            if ((ErrorPrinter.CodeOf(error) == ExitCode.Refused && !needsNewContext) || error.Code == KvErrorCode.DataCorrupt)
            {
                progress.Announce($"akkakv: {key} lacks some or all of its values: {error.Detail}");
                Interlocked.Increment(ref _failed);
                return false;
            }

            if (attempt == AttemptsMax || error.IsAccessDenied)
                throw new AkkaKvException(error with { Detail = $"{key}: {error.Detail}" });
            await progress.WaitAsync($"retrying {key}: {error.Detail}", Pause, cancellation);
        }
    }
}
