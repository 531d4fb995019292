using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;

namespace AkkaKv.Node.Settings;

/// <summary>The settings of failure detection, hints, anti-entropy and tombstones, as the actors take them.</summary>
/// <param name="AllowShortGrace">Permits a grace below five minutes, with which deleted keys may return.</param>
internal sealed record UpkeepOptions(
    MembershipOptions Membership, HintOptions Hints, AntiEntropyOptions AntiEntropy, ReapOptions Reaping, bool AllowShortGrace)
{
    public static MembershipOptions MembershipOf(TimeSpan tick, TimeSpan pause, double threshold)
    {
        var phi = new PhiOptions { Threshold = threshold, AcceptablePause = pause, FirstInterval = tick };

        // With slow gossip or a long acceptable pause, the fixed limit must still be longer than the usual detection.
        TimeSpan silence = 5 * (tick + pause);
        return new MembershipOptions { Tick = tick, Phi = silence > phi.NoProgressMax ? phi with { NoProgressMax = silence } : phi };
    }
}

/// <summary>The export of metrics, in addition to <c>/metrics</c>.</summary>
internal sealed record MetricsOptions
{
    /// <summary>An OpenTelemetry collector; null sends nothing.</summary>
    public Uri? OtlpEndpoint { get; init; }

    public required int OtlpIntervalMillis { get; init; }

    public TimeSpan OtlpInterval => TimeSpan.FromMilliseconds(OtlpIntervalMillis);

    /// <summary>The share of requests without a trace that begin one; null exports no traces at all.</summary>
    public int? OtlpTracesPerMillion { get; init; }
}
