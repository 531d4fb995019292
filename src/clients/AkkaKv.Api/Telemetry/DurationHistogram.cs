using System.Diagnostics.Metrics;

namespace AkkaKv.Api.Telemetry;

/// <summary>Histograms of the durations of requests.</summary>
internal static class DurationHistogram
{
    /// <summary>The conventions begin at 1 ms, but most reads are faster.</summary>
    private static readonly double[] BoundarySeconds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    public static Histogram<double> Create(Meter meter, string name, string meaning) =>
        meter.CreateHistogram<double>(name, "s", meaning, tags: null, new() { HistogramBucketBoundaries = BoundarySeconds });
}
