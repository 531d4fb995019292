using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Watching;

/// <summary>The polls of a feed. Each is ready to read its page, or waits for an event.</summary>
/// <remarks>Invariant: a poll waits only while the copies have no event for it. So a change of a copy first wakes its polls.</remarks>
internal sealed class PollQueue(EventCopies copies, WatchOptions options)
{
    // The work for an empty page, in examined events.
    private const int PageCost = 50;

    private readonly Queue<WatchRequest> _ready = new();
    private readonly SortedDictionary<ulong, (WatchRequest Poll, TimerId Timer)> _waiting = [];
    private readonly WaitingPolls _index = new();

    // The ready polls that wait if they find no event.
    private readonly HashSet<ulong> _mayWait = [];
    private TimeSpan _servedAt;
    private TimerId _nextTurn;
    private int _examined;

    public bool IsIdleAt(TimeSpan now) => _ready.Count + _waiting.Count == 0 && now - _servedAt > options.FeedLifetime;

    public void Add(WatchRequest poll)
    {
        _ready.Enqueue(poll);
        if (poll.Query.Wait > TimeSpan.Zero)
            _mayWait.Add(poll.Ticket);
    }

    public void Wake(IActorContext context, ulong ticket)
    {
        if (_mayWait.Remove(ticket) || !_waiting.Remove(ticket, out (WatchRequest Poll, TimerId Timer) waiting))
            return;
        context.CancelTimer(waiting.Timer);
        _index.Remove(waiting.Poll);
        _ready.Enqueue(waiting.Poll with { Cursor = copies.Skip(waiting.Poll.Cursor!) });
    }

    public void Wake(IActorContext context, EntryKey key)
    {
        foreach (ulong ticket in _index.Of(key))
            Wake(context, ticket);
    }

    public void WakeAll(IActorContext context)
    {
        foreach (ulong ticket in _waiting.Keys.ToArray())
            Wake(context, ticket);
    }

    /// <summary>Serves a share of the ready polls in each turn of the loop, so that many watchers do not delay heartbeats.</summary>
    public void Serve(IActorContext context)
    {
        if (_ready.Count == 0 || !copies.AreKnown)
            return;
        if (_servedAt != context.Now)
            (_servedAt, _examined) = (context.Now, 0);
        for (; _examined < options.ExaminedEventsMax && _ready.TryDequeue(out WatchRequest? poll); _examined += PageCost)
            Serve(context, poll);
        context.CancelTimer(_nextTurn);
        if (_ready.Count > 0)
            _nextTurn = context.StartTimer(TimeSpan.FromTicks(1), new PollsDue());
    }

    private void Serve(IActorContext context, WatchRequest poll)
    {
        bool mayWait = _mayWait.Remove(poll.Ticket);
        if (copies.Sources.Count == 0)
        {
            context.Send(poll.ReplyTo, new WatchResponse(poll.Ticket, [], Cursor: null, []));
            return;
        }

        WatchCursor cursor = poll.Cursor ?? copies.Now(poll.Query);
        List<KeyEvent>? events = poll.Cursor is null ? [] : copies.Read(poll.Query, ref cursor, ref _examined);
        if (events is not null || !mayWait)
        {
            context.Send(poll.ReplyTo, new WatchResponse(poll.Ticket, events ?? [], cursor, copies.MissingNodes));
            return;
        }

        _waiting.Add(poll.Ticket, (poll with { Cursor = cursor }, context.StartTimer(poll.Query.Wait, new WatchWaitEnded(poll.Ticket))));
        _index.Add(poll);
    }
}

/// <summary>Timer: the last turn has left ready polls.</summary>
internal sealed record PollsDue : Message;
