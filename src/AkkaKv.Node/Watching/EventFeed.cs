using AkkaKv.Api;

namespace AkkaKv.Node.Watching;

/// <summary>The cluster as a feed needs it.</summary>
internal interface IEventCluster
{
    /// <summary>The names of all members, this node included; none when it is no member or has stopped.</summary>
    (ulong Epoch, IReadOnlyList<string> Names) Members { get; }

    /// <summary>The size of each log and of each copy.</summary>
    long BufferBytesMax { get; }

    /// <returns>Null when the member does not respond.</returns>
    Task<EventBatch?> PullAsync(string node, LogPosition position);

    /// <summary>Stops the node because of a bug.</summary>
    void Fail(Exception cause);
}

/// <summary>Serves the watchers of this node. While it has some, it pulls the logs of all members, once for all. See ADR 57.</summary>
/// <remarks>Invariant: a poll waits only while the copies have no event for it. So a change of a copy first wakes its polls.</remarks>
internal sealed class EventFeed(IEventCluster cluster, TimeProvider clock)
{
    private const int WaitingMax = 65_536;

    private static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(1);

    // Under load, a pull then brings many events.
    private static readonly TimeSpan PullPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly EventCopies _copies = new();
    private readonly WaitingPolls _waiting = new();
    private long _polledAt;

    /// <returns>Null when the node is no member or has stopped.</returns>
    public async ValueTask<KvResult<KeyEventPage>?> PollAsync(WatchQuery query, CancellationToken cancellation)
    {
        WatchCursor? cursor = null;
        if (query.Cursor is not null && (cursor = EventCodec.DecodeCursor(query.Cursor)) is null)
            return WatchErrors.Cursor();

        // This may be an event loop, which must not wait for the lock.
        await Task.Yield();
        await AllAskedAsync().WaitAsync(cancellation);
        WaitingPoll poll;
        lock (_lock)
        {
            if (Read(query, cursor, mayWait: query.Wait > TimeSpan.Zero, out KeyEventPage? page) is not { } end)
                return page is null ? default(KvResult<KeyEventPage>?) : page;
            if (_waiting.Count == WaitingMax)
                return NodeErrors.AtLimit($"{WaitingMax} watchers");
            _waiting.Add(poll = new WaitingPoll(query with { Prefix = query.Prefix.ToArray() }, end));
        }

        await poll.Task.WaitAsync(query.Wait, clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            Wake([poll]);
        cancellation.ThrowIfCancellationRequested();

        // A cursor without the position of a new member would cause a second loss.
        await AllAskedAsync().WaitAsync(cancellation);
        lock (_lock)
        {
            Read(query, poll.Cursor, mayWait: false, out KeyEventPage? page);
            return page is null ? default(KvResult<KeyEventPage>?) : page;
        }
    }

    /// <returns>The cursor with which the poll must wait; null when it has its page, or when there are no members.</returns>
    private WatchCursor? Read(WatchQuery query, WatchCursor? cursor, bool mayWait, out KeyEventPage? page)
    {
        page = null;
        if (_copies.Sources.Count == 0)
            return null;
        List<KeyEvent>? events = cursor is null ? [] : _copies.Read(query, ref cursor);
        if (events is null && mayWait)
            return cursor;
        page = new KeyEventPage(events ?? [], EventCodec.Encode(cursor ?? _copies.Now()), _copies.MissingNodes);
        return null;
    }

    private Task AllAskedAsync()
    {
        lock (_lock)
        {
            _polledAt = clock.GetTimestamp();
            if (_copies.Sources.Count == 0)
                FollowMembers();
            return Task.WhenAll(_copies.Sources.Values.Select(static source => source.Asked.Task));
        }
    }

    private void FollowMembers()
    {
        (ulong epoch, IReadOnlyList<string> names) = cluster.Members;
        if (_waiting.Count == 0 && clock.GetElapsedTime(_polledAt) > IdleTime)
            names = [];
        if (epoch == _copies.Epoch && names.Count == _copies.Sources.Count && names.All(_copies.Sources.ContainsKey))
            return;
        Wake(_waiting.All);
        _copies.Epoch = epoch;
        foreach (string gone in _copies.Sources.Keys.Except(names).ToArray())
            _copies.Sources.Remove(gone);
        foreach (string added in names.Except(_copies.Sources.Keys).ToArray())
            _ = PullAllAsync(_copies.Sources[added] = new EventSource(added));
    }

    private async Task PullAllAsync(EventSource source)
    {
        try
        {
            await Task.Yield();
            while (true)
            {
                // The response arrives on an event loop.
                EventBatch? batch = await cluster.PullAsync(source.Node, source.Buffer?.End ?? default)
                    .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                if (!TryTake(source, batch))
                    return;
                source.Asked.TrySetResult();
                if (batch is null || source.Buffer!.End == source.Head)
                    await Task.Delay(batch is null ? FailurePause : PullPause, clock);
            }
        }
        catch (Exception cause)
        {
            cluster.Fail(cause);
        }
        finally
        {
            source.Asked.TrySetResult();
        }
    }

    // False when the source is no longer needed.
    private bool TryTake(EventSource source, EventBatch? batch)
    {
        lock (_lock)
        {
            if (_copies.Sources.GetValueOrDefault(source.Node) != source)
                return false;
            FollowMembers();
            bool hasGap = batch is not null && batch.Start != source.Buffer?.End;
            if (hasGap || source.IsMissing != (batch is null))
                Wake(_waiting.All);
            source.IsMissing = batch is null;
            if (batch is null)
                return true;
            (source.Buffer, source.Head) = (hasGap ? new(batch.Start) : source.Buffer!, batch.Start with { Next = batch.Head });
            long bytesMax = cluster.BufferBytesMax;
            foreach (KeyEvent one in batch.Events)
            {
                Wake(_waiting.Of(one.Key!));
                source.Buffer.Add(one, bytesMax);
            }

            return true;
        }
    }

    private void Wake(IReadOnlyList<WaitingPoll> polls)
    {
        foreach (WaitingPoll poll in polls)
        {
            if (!_waiting.Remove(poll))
                continue;
            _copies.Skip(poll.Cursor);
            poll.SetResult();
        }
    }
}
