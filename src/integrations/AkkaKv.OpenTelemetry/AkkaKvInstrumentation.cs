using System.Diagnostics.Metrics;
using AkkaKv.Api.Telemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Subscribes OpenTelemetry to the clients and nodes of this process. See docs/operating/monitoring.md.</summary>
public static class AkkaKvInstrumentation
{
    /// <summary>Adds the activity sources <c>AkkaKv.Client</c> and <c>AkkaKv</c>. Their spans contain no keys or values.</summary>
    public static TracerProviderBuilder AddAkkaKvInstrumentation(this TracerProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddSource(TelemetryNames.ClientSource, TelemetryNames.NodeSource);
    }

    /// <summary>Adds the meters <c>AkkaKv.Client</c> and <c>AkkaKv</c>.</summary>
    public static MeterProviderBuilder AddAkkaKvInstrumentation(this MeterProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);

        // On .NET 8 a histogram cannot suggest its boundaries, and the default ones are for milliseconds.
        return builder.AddMeter(TelemetryNames.ClientSource, TelemetryNames.NodeSource).AddView(static instrument =>
            instrument is Histogram<double> { Meter.Name: TelemetryNames.ClientSource, Advice: null }
                ? new ExplicitBucketHistogramConfiguration { Boundaries = [.. DurationHistogram.BoundarySeconds] }
                : null);
    }
}
