using AkkaKv.Api.Overview;
using AkkaKv.Serving.Metrics;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Traffic;

/// <summary>The requests of one node in one interval.</summary>
internal sealed record TrafficSnapshot(MemberLoad Load, IReadOnlyList<OperationSample> Operations, IReadOnlyList<KeyLoad> Keys);

/// <summary>Measures a node's requests, but only while its figures are read. Otherwise it has no timer and no tally.</summary>
internal sealed class TrafficMeter(TimeProvider clock)
{
    public static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(10);

    // Several readers share an interval.
    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private ITimer? _idle;
    private Totals? _start;
    private TrafficSnapshot? _last;

    /// <summary>Null while nothing is measured.</summary>
    public KeyTally? Keys { get; private set; }

    /// <summary>Returns the last interval; null until the first has ended.</summary>
    public TrafficSnapshot? Read(RequestMetrics requests, long gossipSent)
    {
        lock (_lock)
        {
            _idle ??= clock.CreateTimer(_ => Stop(requests), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _idle.Change(IdleMax, Timeout.InfiniteTimeSpan);
            if (_start is not null && clock.GetElapsedTime(_start.At) < IntervalMin)
                return _last;
            var now = new Totals(clock.GetTimestamp(), Environment.CpuUsage.TotalTime, gossipSent, new RequestTally());
            requests.Tally = now.Requests;
            Keys ??= new KeyTally(Random.Shared, clock);
            (_last, _start) = (_start is null ? null : Between(_start, now, Keys), now);
            return _last;
        }
    }

    private TrafficSnapshot Between(Totals start, Totals end, KeyTally keys)
    {
        TimeSpan time = clock.GetElapsedTime(start.At, end.At);
        OperationSample[] operations = start.Requests.RatesIn(time);
        OperationLoad all = RequestTally.Sum("", "", operations);
        var load = new MemberLoad(
            all.PerSecond,
            all.ErrorsPerSecond,
            all.P99Millis,
            Math.Round((end.Cpu - start.Cpu) / time, 3),
            Math.Round((end.GossipSent - start.GossipSent) / time.TotalSeconds, 1));
        return new TrafficSnapshot(load, operations, keys.Take(time));
    }

    private void Stop(RequestMetrics requests)
    {
        lock (_lock)
        {
            _idle?.Dispose();
            (_idle, _start, _last, Keys, requests.Tally) = (null, null, null, null, null);
        }
    }

    private sealed record Totals(long At, TimeSpan Cpu, long GossipSent, RequestTally Requests);
}
