using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Invalidates the caches of this node's clients after the writes of the whole cluster. See ADR 117.</summary>
/// <remarks>As in Redis, a name is tracked in all databases at once. An invalidation too many costs only a read.</remarks>
internal sealed class KeyTracker(RedisNode node)
{
    private const int KeyOverheadBytes = 256;

    // While events may be missing, no cached value gets older than this.
    private static readonly TimeSpan GapPeriod = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly HashSet<ClientTracking> _clients = [];
    private readonly HashSet<ClientTracking> _broadcasts = [];
    private readonly Dictionary<byte[], HashSet<ClientTracking>> _readers = new(BytesComparer.Instance);
    private readonly RecentWrites _recent = new();
    private long _bytes;
    private volatile bool _isWatching;

    public bool IsWatching => _isWatching;

    /// <summary>Returns once the watch has begun, so that no later write is missed.</summary>
    /// <exception cref="RedisException">The watch cannot begin.</exception>
    public async ValueTask AddAsync(ClientTracking tracking)
    {
        KeyEventPage start = RedisException.Unless(await node.Api.PollEventsAsync(new WatchQuery(null), CancellationToken.None));
        await Task.Yield();
        if (!_isWatching)
            await node.Expiries.TakeUnwatchedAsync();
        lock (_lock)
        {
            _clients.Add(tracking);
            if (tracking.Options.Mode == "bcast")
                _broadcasts.Add(tracking);
            if (!_isWatching)
                _ = Task.Run(() => WatchAsync(start), CancellationToken.None);
            _isWatching = true;
        }

        node.Expiries.Start();
    }

    public void Remove(ClientTracking tracking)
    {
        lock (_lock)
        {
            ForgetAll(tracking);
            _clients.Remove(tracking);
            _broadcasts.Remove(tracking);
        }
    }

    /// <summary>Call it before the read begins.</summary>
    public void NoteRead(ClientTracking tracking, byte[] key)
    {
        lock (_lock)
        {
            tracking.Unanswered.Add(key);
            if (_broadcasts.Contains(tracking) || !tracking.Keys.Add(key))
                return;
            (_readers.TryGetValue(key, out HashSet<ClientTracking>? readers) ? readers : _readers[key] = []).Add(tracking);
            if ((_bytes += key.Length + KeyOverheadBytes) > node.Gate.Limits.ResponseBytesInFlightMax / 4)
                InvalidateAll(_clients.MaxBy(static one => one.Keys.Count)!);
        }
    }

    /// <summary>Call it before a script begins whose reads the client may cache.</summary>
    public void NoteScript(ClientTracking tracking, Request script)
    {
        tracking.Scripts.Add(script);
        lock (_lock)
            tracking.ScriptsBeganAt = _recent.Now;
    }

    /// <summary>A transaction may fetch a key before its script asks for it, so the event of a later write may have passed.</summary>
    public void NoteReadOfScript(ClientTracking tracking, byte[] key)
    {
        lock (_lock)
        {
            if (!tracking.Keys.Contains(key) && !_broadcasts.Contains(tracking)
                && _recent.MayHave(key, tracking.ScriptsBeganAt, exceptConnection: tracking.Client.Id))
                tracking.Delayed.Add(key);
            NoteRead(tracking, key);
        }
    }

    /// <summary>The event of its own write would come after the reply, when the client may already have asked its cache.</summary>
    /// <param name="key">Null for all.</param>
    public void NoteWrite(ClientTracking tracking, byte[]? key)
    {
        lock (_lock)
        {
            if (key is null || (!tracking.Options.NoLoop && Forget(tracking, key)))
                tracking.Delayed.Add(key);
        }
    }

    /// <summary>Sends the replies, and then the invalidations that have waited for them, if possible in one piece.</summary>
    public async Task FlushAsync(ClientTracking tracking, ReplyBatch replies)
    {
        if (tracking.Options.Redirect == 0)
            await replies.AddAsync(Reply.Join([.. TakeDelayed().Select(key => ClientTracking.MessageFor(tracking.Client, key))]));
        await replies.FlushAsync();
        lock (_lock)
        {
            tracking.Unanswered.Clear();
            Array.ForEach(TakeDelayed(), tracking.Send);
        }

        byte[]?[] TakeDelayed()
        {
            lock (_lock)
            {
                byte[]?[] keys = [.. tracking.Delayed];
                tracking.Delayed.Clear();
                return keys;
            }
        }
    }

    /// <param name="connection">The writer, if it has NOLOOP. It keeps tracking the key, since it may cache what it wrote.</param>
    public void Invalidate(EntryKey key, long connection = 0)
    {
        if (!_isWatching || !RedisDatabases.Contains(key.Bucket))
            return;
        byte[] name = key.Name.ToArray();
        lock (_lock)
        {
            _recent.Add(name, connection);
            IEnumerable<ClientTracking> listening = _broadcasts.Where(one => one.Options.Prefixes.Any(prefix => name.StartsWith(prefix)));
            foreach (ClientTracking tracking in listening.Concat(_readers.GetValueOrDefault(name) ?? []).ToArray())
            {
                if (tracking.Client.Id == connection || !tracking.Client.Login.Allows(Permissions.Read, key.Bucket, name))
                    continue;
                Forget(tracking, name);
                if (!tracking.Unanswered.TryGetValue(name, out byte[]? read))
                    tracking.Send(name);
                else if (!tracking.Delayed.Contains(read))
                    tracking.Delayed.Add(read);
            }
        }
    }

    public void InvalidateAll()
    {
        lock (_lock)
        {
            _recent.AddAll();
            Array.ForEach([.. _clients], InvalidateAll);
        }
    }

    // Lettuce cannot handle the null that means all keys, so their names precede it.
    private void InvalidateAll(ClientTracking tracking)
    {
        tracking.SendNames();
        tracking.Delayed.AddRange(tracking.Unanswered.Where(tracking.Keys.Contains));
        ForgetAll(tracking);
        tracking.Send(key: null);
        if (tracking.Unanswered.Count > 0)
            tracking.Delayed.Add(null);
    }

    private void ForgetAll(ClientTracking tracking)
    {
        foreach (byte[] key in tracking.Keys.ToArray())
            Forget(tracking, key);
        tracking.Keys.TrimExcess();
    }

    private bool Forget(ClientTracking tracking, byte[] key)
    {
        if (!tracking.Keys.Remove(key))
            return false;
        _bytes -= key.Length + KeyOverheadBytes;
        if (_readers[key].Remove(tracking) && _readers[key].Count == 0)
            _readers.Remove(key);
        return true;
    }

    private bool Continues()
    {
        lock (_lock)
            return _isWatching = _clients.Count > 0 && !node.Stopping.IsCancellationRequested;
    }

    private async Task WatchAsync(KeyEventPage? page)
    {
        for (long clearedAt = 0; Continues();)
        {
            var query = new WatchQuery(null) { Cursor = page?.Cursor, Wait = GapPeriod / 2 };
            page = (await node.Api.PollEventsAsync(query, CancellationToken.None)).ValueOrDefault;
            await Task.Delay(page is null ? GapPeriod : TimeSpan.Zero, node.Clock, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

            // A node that this one cannot reach may still take writes.
            if (page is null || query.Cursor is null || page.Events.Any(static one => one.Kind == KeyEventKind.Lost)
                || (page.MissingNodes.Count > 0 && node.Clock.GetElapsedTime(clearedAt) >= query.Wait))
            {
                InvalidateAll();
                clearedAt = node.Clock.GetTimestamp();
                continue;
            }

            foreach (KeyEvent written in page.Events)
                Invalidate(written.Key!, written.IsIndeterminate ? 0 : written.Connection);
        }
    }
}
