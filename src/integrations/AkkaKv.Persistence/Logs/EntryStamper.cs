using System.Collections.Concurrent;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Logs;

/// <summary>Stamps the entries of one process, so that an entry sorts after all that were acknowledged before it began.</summary>
/// <remarks>
/// In round r, its owner stamps 2r and all others 2r + 1. An entry with an odd stamp is acknowledged only once the round has ended.
/// So a later entry has a higher stamp, or the same even one and a later time of the same process. See ADR 130.
/// </remarks>
internal sealed class EntryStamper
{
    public const string Key = "order";

    private readonly Lock _gate = new();
    private readonly JournalBucket _bucket;
    private readonly TimeSpan _patience;
    private readonly CancellationToken _stopping;
    private readonly ulong _self;
    private readonly SharedJob _reading;
    private readonly SharedJob _advancing;
    private readonly SharedJob _retrying;

    // The reads of logs that were late, by the logs' numbers. No entry waits for such a log while its read runs.
    private readonly ConcurrentDictionary<int, Task> _lateReads = new();
    private Versioned<OrderState> _known = new(new OrderState(), 0);

    // Of this process's entries so far. They only rise.
    private long _stamp;
    private long _ticks;
    private ulong _logs;

    // The highest stamp of any process that the indexer has read.
    private long _seenStamp;

    // The last step that was late or has failed. No entry waits for the key while it runs.
    private volatile Task _missed = Task.CompletedTask;

    public EntryStamper(JournalBucket bucket, TimeSpan patience, CancellationToken stopping)
    {
        (_bucket, _patience, _stopping, _self) = (bucket, patience, stopping, bucket.NewId());
        (_reading, _advancing, _retrying) = (bucket.Share(ReadAsync), bucket.Share(AdvanceAsync), bucket.Share(RetryAsync));
    }

    /// <summary>All logs of the journal, by their numbers. Set once, before the first entry.</summary>
    public IReadOnlyList<AppendLog> Logs { get; set; } = [];

    /// <summary>Null unless appends continue without an order.</summary>
    public string? Warning => _missed is { IsCompletedSuccessfully: false } missed ? WarningOf(missed) : null;

    /// <summary>Stamps an entry whose changes have all begun, and begins to end the round if that is needed.</summary>
    /// <param name="entry">It may be written as soon as this returns.</param>
    /// <param name="log">Its log.</param>
    /// <param name="followsOwn">It depends only on confirmed entries of this process. Any other may have this round's odd stamp.</param>
    /// <returns>The argument of <see cref="ConfirmAsync"/>; null if the entry's order is open.</returns>
    public async Task<Task?> StampAsync(LogEntry entry, LogKeys log, bool followsOwn)
    {
        bool isRead = _missed.IsCompleted && await TryReadAsync(log);
        if (!isRead)
            entry.LogEnds.Add(await Task.WhenAll(Logs.Select(one => one.Keys == log ? Task.FromResult(entry.Number) : EndOfAsync(one))));
        lock (_gate)
        {
            OrderState state = _known.Value;
            _logs |= 1UL << log.Number;
            bool isOwner = isRead && followsOwn && state.Owner == _self && (_logs & ~state.Logs) == 0;

            // Without the key, a process follows the others' stamps. Its entries would otherwise keep theirs from being indexed.
            long stamp = isOwner ? 2 * state.Round : Math.Max(2 * state.Round, isRead ? 0 : _seenStamp) | 1;
            entry.Stamp = _stamp = Math.Max(_stamp, stamp);
            entry.Ticks = _ticks = Math.Max(_ticks + 1, _bucket.Clock.GetUtcNow().UtcTicks);
            entry.EarlierLogs = isRead ? state.Logs | _logs : 0;
        }

        return isRead ? EndRoundAsync(entry) : null;
    }

    /// <summary>Must precede the acknowledgement. Returns whether all later entries will sort after this one.</summary>
    public async ValueTask<bool> ConfirmAsync(Task? ending, LogKeys log)
    {
        if (ending is null)
            return false;
        if (!await EndsInTimeAsync(ending, log) || !ending.IsCompletedSuccessfully)
        {
            BecomeOpen(ending);
            return false;
        }

        if (_missed is { IsFaulted: true } failed)
            _ = Interlocked.CompareExchange(ref _missed, Task.CompletedTask, failed);
        return true;
    }

    public void Observe(LogEntry entry)
    {
        lock (_gate)
            _seenStamp = Math.Max(_seenStamp, entry.Stamp);
    }

    private string WarningOf(Task missed) =>
        $"The order of new events in {_bucket.Name} is open: appends continue, and each reads all logs to find its place. "
        + (missed.Exception?.InnerException?.Message ?? $"The key '{Key}' has no majority, or responds too slowly.");

    // A refused read fails the append, whose write would be refused too.
    private async ValueTask<bool> TryReadAsync(LogKeys log)
    {
        Task read = _reading.NextAsync();
        if (!await EndsInTimeAsync(read, log))
        {
            BecomeOpen(read);
            return false;
        }

        await read;
        return true;
    }

    private async Task<long> EndOfAsync(AppendLog log)
    {
        if (_lateReads.TryGetValue(log.Number, out Task? late) && !late.IsCompleted)
            return 0;
        Task<Backlog> read = log.ReadAsync();
        if (await read.EndsWithinAsync(_patience / 3, _bucket.Clock) && read.IsCompletedSuccessfully)
            return (await read).Last + 1;
        _lateReads[log.Number] = read;
        return 0;
    }

    private async ValueTask<bool> EndsInTimeAsync(Task step, LogKeys log)
    {
        if (!step.IsCompleted && !await step.EndsWithinAsync(_patience / 3, _bucket.Clock))
        {
            // If the log is down too, giving up the order would gain nothing.
            await log.StateAsync().WithoutThrowing();
            await step.EndsWithinAsync(_patience * 2 / 3, _bucket.Clock);
        }

        return step.IsCompleted;
    }

    private void BecomeOpen(Task step)
    {
        if (!step.IsCanceled && Interlocked.Exchange(ref _missed, step).IsCompletedSuccessfully)
            _bucket.WarnNow(WarningOf(step));
        _ = _retrying.NextAsync();
    }

    // After a full store has refused a round, an idle process would report an open order until its next append.
    private async Task RetryAsync()
    {
        await _missed.WithoutThrowing();
        while (_missed is { Exception: { } refusal } failed && JournalBucket.IsFull(refusal))
        {
            await Task.Delay(_patience, _bucket.Clock, _stopping);
            Task step = _advancing.NextAsync();
            await step.WithoutThrowing();
            _ = Interlocked.CompareExchange(ref _missed, step, failed);
        }
    }

    private async Task EndRoundAsync(LogEntry entry)
    {
        while (!IsCovered(entry.Stamp, entry.EarlierLogs))
            await _advancing.JoinAsync();
    }

    private bool IsCovered(long stamp, ulong logs)
    {
        lock (_gate)
            return stamp <= 2 * _known.Value.Round && (logs & ~_known.Value.Logs) == 0;
    }

    private async Task ReadAsync() => Note(await _bucket.GetAsync<OrderState>(Key, _stopping));

    // A swap that fails has the same effect, because another process has then ended the round.
    private async Task AdvanceAsync()
    {
        OrderState next;
        long version;
        lock (_gate)
        {
            if (IsCovered(_stamp, _logs))
                return;
            next = new OrderState { Round = _known.Value.Round + 1, Owner = _self, Logs = _known.Value.Logs | _logs };
            version = _known.Version;
        }

        (_, Versioned<OrderState> current) = await _bucket.SwapAsync(Key, version, next, _stopping);
        if (current.Value.Round < next.Round)
        {
            await _bucket.Guard.ConfirmAsync(_stopping);
            throw _bucket.Inconsistent(Key);
        }

        Note(current);
    }

    private void Note(Versioned<OrderState> found)
    {
        lock (_gate)
            _known = found.Value.Round >= _known.Value.Round ? found : _known;
    }
}
