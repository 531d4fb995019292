using AkkaKv.Api;

namespace AkkaKv.Node.Watching;

/// <summary>This node's copy of the log of one member.</summary>
internal sealed class EventSource(string node)
{
    public string Node => node;

    /// <summary>Null until the member has responded.</summary>
    public EventBuffer? Buffer { get; set; }

    /// <summary>The end of the member's log at its last response.</summary>
    public LogPosition Head { get; set; }

    /// <summary>The last pull has failed.</summary>
    public bool IsMissing { get; set; }

    /// <summary>Completes when the first pull has ended.</summary>
    public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>The copies of all members' logs, and the pages that watchers read from them. Not for several threads.</summary>
internal sealed class EventCopies
{
    // A slow watcher keeps its page after the copies have dropped the events. The number of connections bounds these pages.
    private const int PageBytesMax = 128 << 10;
    private const int ExaminedEventsMax = 20_000;

    public Dictionary<string, EventSource> Sources { get; } = [];

    public ulong Epoch { get; set; }

    public string[] MissingNodes => [.. Sources.Values.Where(static one => one.IsMissing).Select(static one => one.Node).Order()];

    /// <summary>The cursor of a watch that begins now.</summary>
    public WatchCursor Now() => new(Epoch, Sources.ToDictionary(static one => one.Key, static one => one.Value.Head));

    /// <summary>Reads the next events, and advances the cursor.</summary>
    /// <returns>Null when the cursor is at the end of all copies, and the query has no event before it.</returns>
    public List<KeyEvent>? Read(WatchQuery query, ref WatchCursor cursor)
    {
        if (!Continues(cursor))
        {
            cursor = Now();
            return [new KeyEvent(KeyEventKind.Lost)];
        }

        // Each source has its share of a page, so that a busy one does not hold back the others.
        (List<KeyEvent> events, bool hasMore) = ([], false);
        foreach ((string node, EventSource source) in Sources)
        {
            if (source.Buffer is not { } buffer)
                continue;
            (ulong next, long bytesLeft) = (cursor.Positions[node].Next, PageBytesMax / Sources.Count);
            foreach (KeyEvent one in buffer.From(next).Take(ExaminedEventsMax / Sources.Count).TakeWhile(_ => bytesLeft > 0))
            {
                next++;
                if (!query.Matches(one.Key!))
                    continue;
                events.Add(one);
                bytesLeft -= EventBuffer.BytesOf(one);
            }

            cursor.Positions[node] = buffer.End with { Next = next };
            hasMore |= next < buffer.End.Next;
        }

        return events.Count > 0 || hasMore ? events : null;
    }

    /// <summary>Advances a cursor to the ends of the copies. It was there before, and no event since then was for its watcher.</summary>
    public void Skip(WatchCursor cursor)
    {
        foreach ((string node, EventSource source) in Sources)
        {
            if (source.Buffer?.End is { } end && cursor.Positions.TryGetValue(node, out LogPosition at) && at.Log == end.Log)
                cursor.Positions[node] = end with { Next = Math.Max(at.Next, end.Next) };
        }
    }

    // In a later epoch, a node may have joined, taken writes and left.
    private bool Continues(WatchCursor cursor) => cursor.Epoch == Epoch && cursor.Positions.Count == Sources.Count
        && Sources.All(one => cursor.Positions.TryGetValue(one.Key, out LogPosition at) && one.Value.Buffer?.Continues(at) is not false);
}
