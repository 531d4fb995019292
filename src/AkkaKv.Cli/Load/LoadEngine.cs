using System.Threading.Channels;
using AkkaKv.Api;
using AkkaKv.Cli.Output;

namespace AkkaKv.Cli.Load;

/// <summary>The options of a load.</summary>
internal sealed record LoadOptions
{
    public required string Bucket { get; init; }

    /// <summary>Records in flight at once, one for each queue.</summary>
    public required int Concurrency { get; init; }

    /// <summary>The load ends when this many records in a row found no cluster.</summary>
    public required int GiveUpAfter { get; init; }

    /// <summary>The most records in one queue. A slow write does not stop the reader immediately, and the memory is bounded.</summary>
    public int QueueRecordsMax { get; init; } = 8;

    /// <summary>
    /// True when a read may wait for data without a limit, as from standard input. It cannot be cancelled, so a load that is stopped
    /// does not wait for it.
    /// </summary>
    public bool ReaderMayBlock { get; init; }

    /// <summary>The time for pending writes when the load is stopped.</summary>
    public TimeSpan StopGrace { get; init; } = TimeSpan.FromSeconds(3);
}

/// <summary>Writes one record; never throws for a refusal.</summary>
internal delegate ValueTask<KvResult<WriteReceipt>> RecordPut(EntryKey key, ReadOnlyMemory<byte> value, CancellationToken cancellation);

/// <summary>
/// Moves records from the reader to the cluster. Each key belongs to one queue, and each queue has one worker that
/// writes one record at a time: records of one key are written in the file's order and never two at once.
/// </summary>
/// <remarks>
/// The reader, the workers and the progress end together. When one of them fails, for example because a disk is full, the
/// others stop as after Ctrl-C, and <see cref="Fault"/> has the reason.
/// </remarks>
internal sealed class LoadEngine(
    LoadOptions options, RecordPut put, LoadCounts counts, FailureFile failures, AckLog? acks, TimeProvider time) : IDisposable
{
    // Thousands of records may be queued, but only so many large ones.
    private const int LargeRecordBytes = 16 << 10;
    private const int LargeRecordsMax = 256;

    private static readonly TimeSpan ReaderGrace = TimeSpan.FromMilliseconds(500);
    private static readonly KvError StoppedUnderWay = new(
        KvErrorCode.QuorumNotReached, "the load was stopped while this record was being written", KvOutcome.Indeterminate);

    private static readonly KvError Outdated = new(
        KvErrorCode.PreconditionFailed,
        "the key has another value, which may be of a later record. To replace that value, load this line as it is");

    private readonly CancellationTokenSource _end = new();
    private readonly SemaphoreSlim _largeRecords = new(LargeRecordsMax);
    private Exception? _fault;
    private int _unavailableInARow;

    /// <summary>Reads the key of a record that <see cref="LoadItem.MayBeOutdated"/>; null if the load replaces no value.</summary>
    public Func<EntryKey, CancellationToken, ValueTask<KvResult<EntrySnapshot>>>? Get { get; init; }

    /// <summary>True when the load ended because the cluster stayed unreachable.</summary>
    public bool GaveUp { get; private set; }

    /// <summary>The first failure of a part of the load, which ended the load; null when none failed.</summary>
    public Exception? Fault => _fault;

    /// <param name="reader">The records.</param>
    /// <param name="progress">Shows the progress until it is cancelled.</param>
    /// <param name="interrupt">Stops the load in order.</param>
    public async Task RunAsync(IRecordReader reader, Func<CancellationToken, Task> progress, CancellationToken interrupt)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupt, _end.Token);
        using var grace = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        await using var onStop = stop.Token.Register(() => grace.CancelAfter(options.StopGrace));
        using var shown = new CancellationTokenSource();
        var showing = GuardAsync(() => progress(shown.Token));
        Channel<LoadItem>[] queues = [.. Enumerable.Range(0, options.Concurrency).Select(_ => NewQueue())];
        var workers = queues
            .Select(queue => Task.Run(() => WorkAsync(queue.Reader, stop.Token, grace.Token), CancellationToken.None))
            .ToArray();
        LoadItem? left = null;
        var dispatch = Task.Run(
            () => GuardAsync(async () => left = await DispatchAsync(reader, queues, stop.Token)), CancellationToken.None);
        await Task.WhenAny(dispatch, Task.Delay(Timeout.InfiniteTimeSpan, stop.Token));
        foreach (var queue in queues)
            queue.Writer.TryComplete();
        await Task.WhenAll(workers);
        await Task.WhenAny(
            dispatch, Task.Delay(options.ReaderMayBlock ? ReaderGrace : Timeout.InfiniteTimeSpan, time, CancellationToken.None));
        // Only after its queue is empty, so that the failed file has the records of a key in the order of the original file.
        if (dispatch.IsCompleted && left is not null)
            await GuardAsync(() => Skip(left));
        await shown.CancelAsync();
        await showing;
    }

    public void Dispose()
    {
        _end.Dispose();
        _largeRecords.Dispose();
    }

    private Channel<LoadItem> NewQueue() => Channel.CreateBounded<LoadItem>(
        new BoundedChannelOptions(options.QueueRecordsMax) { SingleReader = true, SingleWriter = true });

    /// <summary>Runs a part of the load; its failure ends the others.</summary>
    private async Task GuardAsync(Func<Task> part)
    {
        try
        {
            await part();
        }
        catch (Exception failure)
        {
            Interlocked.CompareExchange(ref _fault, failure, null);
            await _end.CancelAsync();
        }
    }

    /// <returns>The last record that was read, when the load was stopped before a queue had space for it.</returns>
    private async Task<LoadItem?> DispatchAsync(IRecordReader reader, Channel<LoadItem>[] queues, CancellationToken stop)
    {
        foreach (var item in reader.Read())
        {
            if (stop.IsCancellationRequested)
                return null;
            counts.CountRead(item.Line);

            // A malformed record waits for its turn too, so that exactly the later records of its key follow it in the failed file.
            if ((item.Key ?? item.LikelyKey) is not { } key)
                await Skip(item);
            else if (!await TryEnqueueAsync(queues[QueueOf(key, queues.Length)].Writer, item, stop))
                return item;
        }
        return null;
    }

    /// <returns>False when the load was stopped first; then the record is in no queue.</returns>
    private async ValueTask<bool> TryEnqueueAsync(ChannelWriter<LoadItem> queue, LoadItem item, CancellationToken stop)
    {
        try
        {
            if (IsLarge(item))
                await _largeRecords.WaitAsync(stop);
            while (!queue.TryWrite(item))
            {
                if (!await queue.WaitToWriteAsync(stop))
                    return false;
            }
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task WorkAsync(ChannelReader<LoadItem> queue, CancellationToken stop, CancellationToken grace)
    {
        // After a failure the remaining records of the queue are still counted. The linked token is cancelled a moment after its source.
        await foreach (var item in queue.ReadAllAsync(CancellationToken.None))
        {
            bool isStopped = stop.IsCancellationRequested || _end.IsCancellationRequested;
            await GuardAsync(() => isStopped || item.Problem is not null ? Skip(item) : WriteAsync(item, grace));
            if (IsLarge(item))
                _largeRecords.Release();
        }
    }

    private async Task WriteAsync(LoadItem item, CancellationToken grace)
    {
        KvError? error = StoppedUnderWay;
        try
        {
            var key = EntryKey.FromText(options.Bucket, item.Key!);
            var read = item.MayBeOutdated && Get is not null ? await Get(key, grace) : default(KvResult<EntrySnapshot>?);

            // The failed file then has the key, so loading that file confirms the record.
            item = item with { MayBeOutdated = read?.Error is not null };
            bool hasOther = read?.ValueOrDefault?.Siblings.Any(one => !one.Value.Span.SequenceEqual(item.Value.Span)) is true;
            error = read?.Error ?? (hasOther ? Outdated : (await put(key, item.Value, grace)).Error);
        }
        catch (OperationCanceledException)
        {
            // The time for pending writes is over; the record may have been sent.
        }
        finally
        {
            if (error is null)
                Acknowledged(item);
            else
                Failed(item, error);
        }
    }

    private void Acknowledged(LoadItem item)
    {
        Interlocked.Exchange(ref _unavailableInARow, 0);
        counts.CountAcknowledged();
        acks?.Write(item.Key!);
        failures.Follow(item);
    }

    private void Failed(LoadItem item, KvError error)
    {
        bool indeterminate = error.Outcome == KvOutcome.Indeterminate;
        counts.CountFailed(indeterminate);
        if (error.IsAccessDenied)
            Deny(error);
        else if (!ErrorPrinter.IsUnavailable(error.Code))
            Interlocked.Exchange(ref _unavailableInARow, 0);
        else if (Interlocked.Increment(ref _unavailableInARow) >= options.GiveUpAfter)
            GiveUp();
        failures.Write(item, indeterminate ? "indeterminate" : "not-attempted", $"{error.Slug}: {error.Detail}");
    }

    private void Deny(KvError error)
    {
        Interlocked.CompareExchange(ref _fault, new AkkaKvException(error), null);
        _end.Cancel();
    }

    private void GiveUp()
    {
        GaveUp = true;
        _end.Cancel();
    }

    private Task Skip(LoadItem item)
    {
        if (item.Problem is { } problem)
        {
            counts.CountMalformed();
            failures.Write(item, "malformed", problem);
            return Task.CompletedTask;
        }

        counts.CountNotAttempted();
        failures.Write(item, "not-attempted", $"the load {(GaveUp ? "gave up" : "was stopped")} before this record's turn");
        return Task.CompletedTask;
    }

    private static bool IsLarge(LoadItem item) => Math.Max(item.Value.Length, item.Source.Length) > LargeRecordBytes;

    /// <summary>The queue of a key. Equal keys share a queue; otherwise any even distribution works.</summary>
    private static int QueueOf(string key, int queues) => (int)((uint)string.GetHashCode(key, StringComparison.Ordinal) % (uint)queues);
}
