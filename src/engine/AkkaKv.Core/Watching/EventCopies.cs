using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Watching;

/// <summary>This node's copy of the log of one member.</summary>
internal sealed class EventSource(NodeId node)
{
    public NodeId Node => node;

    /// <summary>Null until the member has responded.</summary>
    public EventBuffer? Buffer { get; set; }

    /// <summary>The end of the member's log at its last response.</summary>
    public LogPosition Head { get; set; }

    /// <summary>The last pull has failed.</summary>
    public bool IsMissing { get; set; }

    /// <summary>The ticket of the pull in flight; null without one.</summary>
    public ulong? Ticket { get; set; }

    /// <summary>The deadline of that pull, or the start of the next one.</summary>
    public TimerId Timer { get; set; }
}

/// <summary>The copies of all members' logs, and the pages that watchers read from them.</summary>
internal sealed class EventCopies(WatchOptions options)
{
    /// <summary>Ordered by name.</summary>
    public List<EventSource> Sources { get; set; } = [];

    public ulong Epoch { get; set; }

    public BucketCatalog Buckets { get; set; } = BucketCatalog.Empty;

    /// <summary>The first pull of each source has ended. A cursor without the position of one would cause a further loss.</summary>
    public bool AreKnown => Sources.TrueForAll(static one => one.IsMissing || one.Buffer is not null);

    public string[] MissingNodes => [.. Sources.Where(static one => one.IsMissing).Select(static one => one.Node.Name)];

    /// <summary>The cursor of a watch that begins now.</summary>
    public WatchCursor Now(WatchQuery query) => new(EpochOf(query), Sources.ConvertAll(static one => (one.Node, one.Head)));

    /// <summary>Reads the next events, and advances the cursor.</summary>
    /// <param name="examined">Grows by the number of events that were compared with the query.</param>
    /// <returns>Null when the cursor is at the end of all copies, and the query has no event before it.</returns>
    public List<KeyEvent>? Read(WatchQuery query, ref WatchCursor cursor, ref int examined)
    {
        if (!Continues(cursor, query))
        {
            cursor = Now(query);
            return [new KeyEvent(KeyEventKind.Lost)];
        }

        (NodeId Node, LogPosition Position)[] positions = [.. cursor.Positions];
        (List<KeyEvent> events, bool hasMore) = ([], false);
        for (int at = 0; at < positions.Length; at++)
        {
            if (Sources[at].Buffer is not { } buffer)
                continue;
            ref LogPosition position = ref positions[at].Position;
            int count = ReadShare(query, buffer, position.Next, events);
            position = position with { Next = position.Next + (ulong)count };
            examined += count;
            hasMore |= position.Next < buffer.End.Next;
        }

        cursor = cursor with { Positions = positions };
        return events.Count > 0 || hasMore ? events : null;
    }

    /// <summary>Advances a cursor to the ends of the copies. It was there before, and no event since then was for its watcher.</summary>
    public WatchCursor Skip(WatchCursor cursor)
    {
        (NodeId Node, LogPosition Position)[] positions = [.. cursor.Positions];
        for (int at = 0; at < positions.Length; at++)
        {
            // The cursor of another node may be ahead of this copy.
            if (Sources[at].Buffer?.End is { } end && end.Next > positions[at].Position.Next)
                positions[at].Position = positions[at].Position with { Next = end.Next };
        }

        return cursor with { Positions = positions };
    }

    // Each source has its share of a page, so that a busy one does not hold back the others.
    private int ReadShare(WatchQuery query, EventBuffer buffer, ulong next, List<KeyEvent> page)
    {
        int unread = (int)(buffer.End.Next - Math.Min(next, buffer.End.Next));
        (int count, int countMax) = (0, Math.Min(unread, 1 + (options.ExaminedEventsMax / Sources.Count)));
        for (int bytesLeft = options.PageBytesMax / Sources.Count; count < countMax && bytesLeft >= 0; count++)
        {
            if (buffer.Match(next + (ulong)count, query) is not { } one)
                continue;
            page.Add(one);
            bytesLeft -= EventBuffer.BytesOf(one);
        }

        return count;
    }

    // Emptying a bucket deletes keys without events, so it ends the cursors of that bucket's watchers.
    private ulong EpochOf(WatchQuery query) =>
        Math.Max(Epoch, (ulong)(query.Bucket is { } bucket ? Buckets.GenerationOf(bucket) : Buckets.LastGeneration));

    // In a later epoch, a node may have joined, taken writes and left.
    private bool Continues(WatchCursor cursor, WatchQuery query)
    {
        bool continues = cursor.Epoch == EpochOf(query) && cursor.Positions.Count == Sources.Count;
        for (int at = 0; continues && at < Sources.Count; at++)
        {
            (NodeId node, LogPosition position) = cursor.Positions[at];
            continues = node == Sources[at].Node && Sources[at].Buffer?.Continues(position) is not false;
        }

        return continues;
    }
}
