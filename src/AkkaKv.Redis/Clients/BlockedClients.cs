using System.Threading.Channels;
using AkkaKv.Api;

namespace AkkaKv.Redis.Clients;

/// <summary>The commands of this node's clients that wait for an element. A write of a key wakes the one that has waited longest.</summary>
/// <remarks>It serves keys without primaries, and only decides when a client tries again.</remarks>
internal sealed class BlockedClients(IKeyWatcher watcher, TimeProvider clock)
{
    // A repair or a hint can bring an element without an event.
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<EntryKey, List<ChannelWriter<bool>>> _queues = [];

    /// <summary>Runs an attempt after each wake-up, until one has a result.</summary>
    /// <param name="keys">Distinct.</param>
    /// <returns>Null when it was cancelled. A running attempt is never abandoned, because it may have taken an element.</returns>
    public async Task<T?> WaitAsync<T>(EntryKey[] keys, Func<ValueTask<T?>> attempt, CancellationToken cancellation)
        where T : struct
    {
        var wakeUps = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
        Enter(keys, wakeUps);
        try
        {
            while (await wakeUps.Reader.ReadAsync(cancellation))
            {
                if (await attempt() is { } result)
                    return result;
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The timeout has passed, the client has left, or the node stops.
        }
        finally
        {
            Leave(keys, wakeUps);
        }

        return null;
    }

    private void Enter(EntryKey[] keys, ChannelWriter<bool> waiter)
    {
        lock (_lock)
        {
            foreach (EntryKey key in keys)
            {
                if (_queues.TryAdd(key, []))
                    _ = WatchAsync(key);
                _queues[key].Add(waiter);

                // A write since its first attempt may have found the queue empty.
                WakeFirst(_queues[key]);
            }
        }
    }

    // The write that has woken this one may have brought several elements.
    private void Leave(EntryKey[] keys, ChannelWriter<bool> waiter)
    {
        lock (_lock)
        {
            foreach (List<ChannelWriter<bool>> queue in keys.Select(key => _queues[key]))
            {
                queue.Remove(waiter);
                WakeFirst(queue);
            }
        }
    }

    private static void WakeFirst(List<ChannelWriter<bool>> queue)
    {
        if (queue.Count > 0)
            queue[0].TryWrite(true);
    }

    // It alone removes the key's queue, so a key has one watch.
    private async Task WatchAsync(EntryKey key)
    {
        await Task.Yield();
        for (WatchQuery query = WatchQuery.Of(key) with { Wait = RetryPause }; ;)
        {
            if ((await watcher.PollEventsAsync(query)).ValueOrDefault is { } page)
                query = query with { Cursor = page.Cursor };
            else
                await Task.Delay(RetryPause, clock);
            lock (_lock)
            {
                if (_queues[key].Count == 0 && _queues.Remove(key))
                    return;
                WakeFirst(_queues[key]);
            }
        }
    }
}
