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
        return builder.AddMeter(TelemetryNames.ClientSource, TelemetryNames.NodeSource);
    }
}
