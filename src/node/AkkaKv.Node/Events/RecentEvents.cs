using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.Node.Events;

/// <summary>The last events of a node, for the dashboard. Safe for several threads.</summary>
internal sealed class RecentEvents(TimeProvider clock)
{
    public const int EventsMax = 32;

    private const int CharsMax = 600;

    private readonly Lock _lock = new();
    private readonly Queue<(DateTimeOffset At, NodeEvent Event)> _events = new();

    public void Add(NodeEvent logged)
    {
        // The permission to see events must not reveal the users.
        if (logged.Id is NodeEventId.Audited or NodeEventId.AccessRefused)
            return;
        lock (_lock)
        {
            if (_events.Count == EventsMax)
                _events.Dequeue();
            _events.Enqueue((clock.GetUtcNow(), logged));
        }
    }

    public LoggedEvent[] Of(string node)
    {
        (DateTimeOffset At, NodeEvent Event)[] events;
        lock (_lock)
            events = [.. _events];
        return Array.ConvertAll(events, one => new LoggedEvent(
            one.At,
            node,
            (int)one.Event.Id,
            one.Event.Id.ToString(),
            EnumText.Of(one.Event.Level),
            one.Event.Text.Length > CharsMax ? $"{one.Event.Text[..CharsMax]}…" : one.Event.Text,
            NamesKey: one.Event.Id is NodeEventId.ManySiblings or NodeEventId.Failed));
    }
}
