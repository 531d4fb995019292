using AkkaKv.Api;

namespace AkkaKv.Node.Watching;

/// <summary>The number of the next event of one log.</summary>
/// <param name="Log">Random for each log; 0 for an unknown one.</param>
internal readonly record struct LogPosition(ulong Log, ulong Next);

/// <summary>Consecutive events of a log.</summary>
/// <param name="Head">The end of the log, which may be past these events.</param>
internal sealed record EventBatch(LogPosition Start, ulong Head, IReadOnlyList<KeyEvent> Events);

/// <summary>The newest events of one log, without a gap. Not for several threads.</summary>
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
    public IEnumerable<KeyEvent> From(ulong next) => _events.Skip(int.CreateSaturating(next - _first));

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
