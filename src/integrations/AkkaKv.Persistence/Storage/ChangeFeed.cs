using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Backups;

namespace AkkaKv.Persistence.Storage;

/// <summary>Wakes the live queries of a process by one watch of the bucket, which runs while there are any. See ADR 131.</summary>
/// <remarks>A query reads what it returns, so a missing signal can only delay an event, and a needless one costs a read.</remarks>
internal sealed class ChangeFeed(JournalBucket bucket, IKeyWatcher? watcher)
{
    /// <summary>The topic of the log of layout 1. A stream's topic is its name, and that of a later log is the key of its state.</summary>
    public const string FirstLog = "log";

    /// <summary>The topic of all logs of layout 2.</summary>
    public const string AnyLog = "logs";

    private static readonly TimeSpan PollWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    // Under load, a page then has many events, and a query reads once for all of them.
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(20);

    // A write with an unknown outcome may appear later without an event. For this time, all queries read after each PollWait.
    private static readonly TimeSpan DoubtTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<ChangeSignal>> _topics = [];
    private bool _isRunning;
    private long _signalledAt;
    private long? _doubtedAt;
    private volatile string? _cursor;

    public TimeProvider Clock => bucket.Clock;

    public Scheduler Scheduler => bucket.Scheduler;

    /// <summary>All topics are signalled after each change of this.</summary>
    public bool IsWatching => _cursor is not null;

    /// <param name="topic">The keys whose writes end a wait.</param>
    /// <param name="refresh">Ends a wait while there is no watch.</param>
    public ChangeSignal Subscribe(string topic, TimeSpan refresh)
    {
        var signal = new ChangeSignal(this, topic, refresh);
        lock (_gate)
        {
            _topics.TryAdd(topic, []);
            _topics[topic].Add(signal);
            if (watcher is not null && !_isRunning)
            {
                _isRunning = true;
                bucket.Scheduler.Start(RunAsync);
            }
        }

        return signal;
    }

    public void Unsubscribe(string topic, ChangeSignal signal)
    {
        lock (_gate)
        {
            if (_topics.TryGetValue(topic, out HashSet<ChangeSignal>? signals) && signals.Remove(signal) && signals.Count == 0)
                _topics.Remove(topic);
        }
    }

    private static string[] TopicsOf(string key) => key.Split('/') switch
    {
        [FirstLog, _] => [FirstLog],
        [AnyLog, var log, _] => [AnyLog, $"{AnyLog}/{log}"],
        _ => [key],
    };

    private bool KeepsRunning()
    {
        lock (_gate)
        {
            if (_topics.Count == 0)
                (_isRunning, _cursor) = (false, null);
            return _isRunning;
        }
    }

    private async Task RunAsync()
    {
        while (KeepsRunning())
        {
            try
            {
                var query = new WatchQuery(bucket.Name) { Cursor = _cursor, Wait = PollWait };
                await DispatchAsync((await watcher!.PollEventsAsync(query, CancellationToken.None)).Value);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // The queries poll until the watch is back. Their own reads report a cause that concerns them.
                _cursor = null;
                SignalAll();
            }

            await Task.Delay(IsWatching ? PollPause : RetryPause, Clock, CancellationToken.None);
        }
    }

    private async Task DispatchAsync(KeyEventPage page)
    {
        bool hasGap = !IsWatching || page.Events.Any(static change => change.Key is null);
        _cursor = page.Cursor;
        EntryKey[] keys = [.. page.Events.Select(static change => change.Key).OfType<EntryKey>()];
        if (Array.Exists(keys, JournalMarker.IsKey))
        {
            // Throws after a restore, so that the queries wake up and fail.
            using var patience = new CancellationTokenSource(PollWait, Clock);
            await bucket.Guard.ConfirmAsync(patience.Token);
        }

        if (page.MissingNodes.Count > 0 || page.Events.Any(static change => change.IsIndeterminate || change.Kind == KeyEventKind.Lost))
            _doubtedAt = Clock.GetTimestamp();
        bool isInDoubt = _doubtedAt is { } doubted && Clock.GetElapsedTime(doubted) < DoubtTime;
        if (hasGap || Clock.GetElapsedTime(_signalledAt) >= (isInDoubt ? PollWait : SilenceMax))
            SignalAll();
        else
            Signal(keys.SelectMany(static key => TopicsOf(Encoding.ASCII.GetString(key.Name.Span))).ToHashSet());
    }

    private void SignalAll()
    {
        _signalledAt = Clock.GetTimestamp();
        lock (_gate)
            Signal(_topics.Keys);
    }

    private void Signal(IEnumerable<string> topics)
    {
        lock (_gate)
        {
            foreach (ChangeSignal signal in topics.Where(_topics.ContainsKey).SelectMany(topic => _topics[topic]))
                signal.Set();
        }
    }
}

/// <summary>One query's subscription to a topic. The query subscribes, and then reads and waits in turn.</summary>
internal sealed class ChangeSignal(ChangeFeed feed, string topic, TimeSpan refresh) : IDisposable
{
    private volatile TaskCompletionSource _changed = new(feed.Scheduler.Completion);

    public void Set() => _changed.TrySetResult();

    /// <summary>Completes if the topic may have changed since the previous wait has ended.</summary>
    public async Task WaitAsync()
    {
        await (feed.IsWatching ? _changed.Task : _changed.Task.EndsWithinAsync(refresh, feed.Clock));
        Interlocked.Exchange(ref _changed, new TaskCompletionSource(feed.Scheduler.Completion));
    }

    public void Dispose() => feed.Unsubscribe(topic, this);
}
