using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Histories;

/// <summary>Reads the states of some objects, a window at a time, and makes the events of one page from them.</summary>
/// <remarks>Each object has one read, so a page cannot have an older state after a newer one.</remarks>
internal sealed class PageDraft(WatchQuery query, int bytesMax)
{
    private const int WindowKeys = 256;

    // The tags, times and lengths of an event, and of a sibling.
    private const int OverheadBytes = 128;

    private readonly List<(StoreKey Key, StateRead? State)> _objects = [];
    private ulong _firstTicket;
    private int _started;
    private int _ended;
    private long _bytes;

    /// <summary>Some object could not be read, and must wait.</summary>
    public bool HasFailed { get; private set; }

    public bool HasState { get; private set; }

    public bool IsComplete => _ended == _started && !WantsMore;

    /// <summary>The tag of which <see cref="Finish"/> has taken only a part.</summary>
    public UnfinishedTag? Unfinished { get; private set; }

    /// <summary>The tags with watched keys whose last part <see cref="Finish"/> has taken.</summary>
    public List<TagMark> Tags { get; } = [];

    private bool WantsMore => _started < _objects.Count && _bytes < bytesMax;

    public static int BytesOf(KeyEvent one) => OverheadBytes + (one.Listing is { } listing
        ? listing.Tag.Length + listing.After.Length + listing.Through.Length + listing.Keys.Sum(static name => sizeof(int) + name.Length)
        : one.Key!.Bucket.Length + one.Key.Name.Length + (one.Context?.Token.Length ?? 0)
            + one.Siblings!.Sum(static value => OverheadBytes + value.Value.Length + (value.ContentType?.Length ?? 0)));

    /// <summary>Takes a key of each source in turn, so that all advance. A key that two sources have costs only one of them.</summary>
    /// <returns>False without any key.</returns>
    public bool Choose(IEnumerable<IEnumerable<StoreKey>> sources, int keysMax)
    {
        HashSet<StoreKey> chosen = [];
        var turns = new Queue<Queue<StoreKey>>(sources.Select(static keys => new Queue<StoreKey>(keys)));
        while (_objects.Count < keysMax && turns.TryDequeue(out Queue<StoreKey>? source))
        {
            while (source.TryDequeue(out StoreKey? key))
            {
                if (!chosen.Add(key))
                    continue;
                _objects.Add((key, null));
                turns.Enqueue(source);
                break;
            }
        }

        return _objects.Count > 0;
    }

    /// <param name="readerOf">Makes the actor that sends a <see cref="StateRead"/> with this ticket.</param>
    public void Read(IActorContext context, Func<StoreKey, ulong, Actor> readerOf)
    {
        _firstTicket = _started == 0 ? context.Random.NextUInt64() >> 1 : _firstTicket;
        for (; WantsMore && _started - _ended < WindowKeys; _started++)
            context.Spawn(ActorRole.Request, readerOf(_objects[_started].Key, _firstTicket + (ulong)_started));
    }

    /// <returns>False for the state of an earlier draft.</returns>
    public bool Take(StateRead state)
    {
        if (state.Ticket - _firstTicket >= (ulong)_started)
            return false;
        int at = (int)(state.Ticket - _firstTicket);
        (_objects[at], _ended, _bytes) = ((_objects[at].Key, state), _ended + 1, _bytes + (state.Events?.Sum(BytesOf) ?? 0));
        (HasFailed, HasState) = (HasFailed || state.Events is null, HasState || state.Events is not null);
        return true;
    }

    /// <summary>Takes the states that fit into the page, and notes them in the session.</summary>
    /// <param name="isListing">The watcher has no copy of these objects yet, so it needs no deletes.</param>
    public List<KeyEvent> Finish(WatchSession session, bool isListing)
    {
        (List<KeyEvent> page, long bytes) = ([], 0);
        foreach ((StoreKey key, StateRead? state) in _objects)
        {
            if (state?.Events is not { } events || (Unfinished is not null && !state.Through.IsEmpty))
                continue;
            if (bytes > 0 && bytes + events.Sum(BytesOf) > bytesMax)
                break;
            bytes += events.Sum(BytesOf);
            session.OnRead(key);
            Note(key, state, session);

            // A tag names a removal only once, and the watcher may have the key from an earlier try of this page.
            if (!isListing || state.Mark is not null || events.Any(static one => one.Kind == KeyEventKind.Put))
                page.AddRange(events.Where(one => session.TrySend(one) || MayHideChange(one)).Select(Shown));
        }

        return page;
    }

    // A cursor must not show that a tag without watched keys exists.
    private void Note(StoreKey key, StateRead state, WatchSession session)
    {
        if (!state.Through.IsEmpty)
        {
            Unfinished = new UnfinishedTag(key.Name, state.Through, state.Mark?.Version ?? 0);
        }
        else if (state.Mark is { Version: > 0 } mark)
        {
            session.OnTagRead(mark);
            if (state.Events!.Count > 0)
                Tags.Add(mark);
        }
    }

    // A watcher that reads the keys itself may have met a state between two equal events: one that was never committed,
    // or a strong key that came and went, which leaves no version.
    private bool MayHideChange(KeyEvent one) => query.WithValues
        ? one.Siblings?.Any(static value => value.OmittedBytes > 0) is true
        : one is { Context: null, Siblings: null or [] };

    // As for a write, a context must not cover values that its client has not seen.
    private KeyEvent Shown(KeyEvent one) => one with
    {
        Siblings = query.WithValues ? one.Siblings : null,
        Context = one.Siblings is not { Count: > 1 } values || (query.WithValues && values.All(static value => value.OmittedBytes == 0))
            ? one.Context
            : null,
    };
}
