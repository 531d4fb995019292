using AkkaKv.Api;

namespace AkkaKv.Node.Watching;

/// <summary>The writes that clients have made through this node. It is in memory, and only while a node pulls it. See ADR 57.</summary>
/// <param name="bytesMax">The size of the log; it changes with the number of members.</param>
internal sealed class EventLog(Func<long> bytesMax, TimeProvider clock)
{
    /// <summary>The time without a pull after which the log ends.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    /// <summary>The longest wait of a pull.</summary>
    public static readonly TimeSpan PullWait = TimeSpan.FromSeconds(2);

    private const int BatchBytesMax = 1 << 20;

    private readonly Lock _lock = new();
    private volatile EventBuffer? _buffer;
    private TaskCompletionSource? _grown;
    private long _pulledAt;
    private long _bytesMax;

    public bool IsActive => _buffer is not null;

    public long BytesMax => bytesMax();

    /// <summary>Records a write that has ended, unless it certainly had no effect. Call it before its client gets the result.</summary>
    public void Record(KeyEventKind kind, EntryKey key, KvResult<WriteReceipt> result)
    {
        if (_buffer is null || result.Error is { Outcome: not KvOutcome.Indeterminate })
            return;

        // The caller may use the key's memory again.
        WriteReceipt? receipt = result.ValueOrDefault;
        var one = new KeyEvent(kind, key with { Name = key.Name.ToArray() }, receipt?.Tag, receipt?.Context);
        lock (_lock)
        {
            if (clock.GetElapsedTime(_pulledAt) > Lifetime)
                _buffer = null;
            _buffer?.Add(receipt is null ? one with { IsIndeterminate = true } : one, _bytesMax);
            _grown?.SetResult();
            _grown = null;
        }
    }

    /// <summary>The events from a position on, or the oldest ones if the log does not continue it. It waits when there are none.</summary>
    public async Task<EventBatch> PullAsync(LogPosition position)
    {
        Task grown = Task.CompletedTask;
        lock (_lock)
        {
            if (Renewed().End == position)
                grown = (_grown ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        // A pull of another node arrives on an event loop.
        await grown.WaitAsync(PullWait, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            EventBuffer buffer = Renewed();
            LogPosition start = buffer.Continues(position) && position.Next <= buffer.End.Next ? position : buffer.Start;
            int bytes = 0;
            KeyEvent[] events = [.. buffer.From(start.Next).TakeWhile(one => (bytes += EventBuffer.BytesOf(one)) <= BatchBytesMax)];
            return new EventBatch(start, buffer.End.Next, events);
        }
    }

    private EventBuffer Renewed()
    {
        (_pulledAt, _bytesMax) = (clock.GetTimestamp(), bytesMax());
        return _buffer ??= new EventBuffer(new LogPosition((ulong)Random.Shared.NextInt64(1, long.MaxValue), 0));
    }
}
