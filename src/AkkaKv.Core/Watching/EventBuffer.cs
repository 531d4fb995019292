using System.Runtime.InteropServices;
using AkkaKv.Api;

namespace AkkaKv.Core.Watching;

/// <summary>The newest events of one log, without a gap.</summary>
internal sealed class EventBuffer(LogPosition start)
{
    // The objects of an event, its bucket and its tag.
    private const int EventOverheadBytes = 400;

    private readonly List<KeyEvent> _events = [];
    private ulong _first = start.Next;
    private long _bytes;

    public LogPosition Start => new(start.Log, _first);

    public LogPosition End => new(start.Log, _first + (ulong)_events.Count);

    public static int BytesOf(KeyEvent one) => EventOverheadBytes + one.Key!.Name.Length + (one.Context?.Token.Length ?? 0);

    /// <summary>True when no event from that position on was dropped.</summary>
    public bool Continues(LogPosition position) => position.Log == start.Log && position.Next >= _first;

    /// <param name="next">The number of a position that the buffer continues.</param>
    public ReadOnlySpan<KeyEvent> From(ulong next) => CollectionsMarshal.AsSpan(_events)[(int)(Math.Min(next, End.Next) - _first)..];

    /// <summary>The events from a position on, or the oldest ones if the buffer does not have it.</summary>
    public EventBatch BatchFrom(LogPosition position, int bytesMax)
    {
        LogPosition from = Continues(position) && position.Next <= End.Next ? position : Start;
        ReadOnlySpan<KeyEvent> unread = From(from.Next);
        int count = 0;
        for (int bytes = 0; count < unread.Length && bytes < bytesMax; count++)
            bytes += BytesOf(unread[count]);
        return new EventBatch(from, End.Next, unread[..count].ToArray());
    }

    /// <summary>Past the limit it drops the oldest quarter, so that the rest is seldom moved.</summary>
    public void Add(KeyEvent one, long bytesMax)
    {
        _events.Add(one);
        if ((_bytes += BytesOf(one)) <= bytesMax)
            return;
        int dropped = 0;
        while (_bytes > bytesMax / 4 * 3)
            _bytes -= BytesOf(_events[dropped++]);
        _events.RemoveRange(0, dropped);
        _first += (ulong)dropped;
    }
}
