using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Coordination;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// The recent and the usual latency of one kind of request: the 90th percentile of the last period with enough requests, and
/// the moving mean of these percentiles.
/// </summary>
/// <remarks>
/// The mean is over periods rather than requests: on a busy node a window of a fixed number of requests would be shorter than
/// a period, so that no period would be slower than usual.
/// </remarks>
internal sealed class ForegroundMeter
{
    private const int PerMille = 900;

    /// <summary>A period has the weight 1/256 in the mean: at one period a second, the mean covers about four minutes.</summary>
    private const int Periods = 256;

    private LatencyTracker _period = new();
    private TimeSpan? _usual;

    public void Record(TimeSpan latency) => _period.Record(latency);

    /// <summary>Ends a period. A period with too few requests continues, and is reported as usual.</summary>
    public ForegroundLatency EndPeriod()
    {
        if (_period.Percentile(PerMille) is not { } recent)
            return new ForegroundLatency(_usual ?? TimeSpan.Zero, _usual ?? TimeSpan.Zero);
        _period = new LatencyTracker();
        TimeSpan usual = _usual ?? recent;
        _usual = usual + ((recent - usual) / Periods);
        return new ForegroundLatency(recent, usual);
    }
}
