using AkkaKv.Core.Coordination;

namespace AkkaKv.Core.Gateway;

/// <summary>The times after which a gateway's requests take an owner for late, from the latencies of the recent ones.</summary>
internal sealed class RequestLatencies(LatenessOptions options)
{
    // Computing a percentile walks all buckets of the histogram, so it is not done for each request.
    private const int RequestsPerOpinion = 64;

    private readonly LatencyTracker _reads = new();
    private readonly LatencyTracker _writes = new();
    private int _ended;

    public TimeSpan ReadsLate { get; private set; } = options.Initial;

    public TimeSpan WritesLate { get; private set; } = options.Initial;

    public void Add(RequestEnded ended)
    {
        if (ended.Latency is { } latency)
            (ended.Kind == RequestKind.Read ? _reads : _writes).Record(latency);
        if (++_ended % RequestsPerOpinion == 0)
            (ReadsLate, WritesLate) = (options.Of(_reads), options.Of(_writes));
    }
}
