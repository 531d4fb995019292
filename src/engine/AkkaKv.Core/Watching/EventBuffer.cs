using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Watching;

/// <summary>The newest events of one log, without a gap.</summary>
internal sealed class EventBuffer(LogPosition start)
{
    // The objects of an event, its bucket and its tag.
    private const int EventOverheadBytes = 400;
    private const int ChunkBytes = 16 << 10;
    private const int SharedEvents = 256;

    private readonly List<(PackedEvent Packed, int Bytes)> _events = [];
    private ByteWriter _chunk = new(ChunkBytes);

    // The events that watchers have read lately, so that many watchers of one prefix do not each hold copies.
    private (ulong Number, KeyEvent? Event)[]? _shared;
    private ulong _first = start.Next;
    private long _bytes;

    public LogPosition Start => new(start.Log, _first);

    public LogPosition End => new(start.Log, _first + (ulong)_events.Count);

    public static int BytesOf(KeyEvent one) => EventOverheadBytes + one.Key!.Name.Length + (one.Context?.Token.Length ?? 0);

    /// <summary>True when no event from that position on was dropped.</summary>
    public bool Continues(LogPosition position) => position.Log == start.Log && position.Next >= _first;

    /// <summary>The event of a number that the buffer has; null when it is not for this query.</summary>
    public KeyEvent? Match(ulong number, WatchQuery query)
    {
        PackedEvent packed = _events[(int)(number - _first)].Packed;
        if (!packed.Matches(query))
            return null;
        ref (ulong Number, KeyEvent? Event) shared = ref (_shared ??= new (ulong, KeyEvent?)[SharedEvents])[number % SharedEvents];
        if (shared.Event is null || shared.Number != number)
            shared = (number, packed.Unpack());
        return shared.Event;
    }

    /// <summary>The events from a position on, or the oldest ones if the buffer does not have it.</summary>
    public EventBatch BatchFrom(LogPosition position, int bytesMax)
    {
        LogPosition from = Continues(position) && position.Next <= End.Next ? position : Start;
        List<KeyEvent> events = [];
        for (int at = (int)(from.Next - _first), bytes = 0; at < _events.Count && bytes < bytesMax; bytes += _events[at++].Bytes)
            events.Add(_events[at].Packed.Unpack());
        return new EventBatch(from, End.Next, events.ToArray());
    }

    /// <summary>Past the limit it drops the oldest quarter, so that the rest is seldom moved.</summary>
    public void Add(KeyEvent one, long bytesMax)
    {
        int bytes = BytesOf(one);
        if (_chunk.Written.Length + bytes > ChunkBytes)
            _chunk = new ByteWriter(Math.Max(bytes, ChunkBytes));
        _events.Add((PackedEvent.Append(ref _chunk, one), bytes));
        if ((_bytes += bytes) <= bytesMax)
            return;
        int dropped = 0;
        while (_bytes > bytesMax / 4 * 3)
            _bytes -= _events[dropped++].Bytes;
        _events.RemoveRange(0, dropped);
        (_first, _shared) = (_first + (ulong)dropped, null);
    }
}
