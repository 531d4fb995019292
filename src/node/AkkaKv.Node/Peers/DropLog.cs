using AkkaKv.Node.Events;

namespace AkkaKv.Node.Peers;

/// <summary>Logs how many messages were dropped, at most once a minute.</summary>
internal sealed class DropLog(Action<NodeEvent> log, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long _reported;
    private long? _reportedAt;

    /// <param name="dropped">The number of messages dropped so far.</param>
    /// <param name="textOf">Makes the text from the number dropped since the last line.</param>
    public void Report(long dropped, Func<long, string> textOf)
    {
        lock (_gate)
        {
            if (dropped <= _reported || (_reportedAt is { } at && clock.GetElapsedTime(at) < Interval))
                return;
            log(new NodeEvent(NodeEventId.MessageDropped, NodeEventLevel.Warning, textOf(dropped - _reported)));
            (_reported, _reportedAt) = (dropped, clock.GetTimestamp());
        }
    }
}
