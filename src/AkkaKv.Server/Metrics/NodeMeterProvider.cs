using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace AkkaKv.Server.Metrics;

/// <summary>The settings that all exports of a node's meter share.</summary>
internal static class NodeMeterProvider
{
    // The default reserves memory for 2,000 time series of each instrument. Only gauges of doubles have one for each member.
    private const int FewSeriesMax = 16;

    public static MeterProviderBuilder BuilderOf(Meter meter) => Sdk.CreateMeterProviderBuilder()
        .AddMeter(meter.Name)
        .SetExemplarFilter(ExemplarFilterType.TraceBased)
        .AddView(instrument => instrument switch
        {
            _ when !ReferenceEquals(instrument.Meter, meter) => MetricStreamConfiguration.Drop,
            ObservableInstrument<long> => new MetricStreamConfiguration { CardinalityLimit = FewSeriesMax },
            _ => null,
        });
}
