using AkkaKv.Api.Telemetry;
using AkkaKv.Node.Metrics;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace AkkaKv.Server.Metrics;

/// <summary>The destination of metrics and the interval between exports.</summary>
/// <param name="Collector">The collector's URL; "/v1/metrics" is added unless the URL ends with it.</param>
/// <param name="Interval">The time between two exports.</param>
/// <param name="Node">The name of the node; the exports carry it as <c>service.instance.id</c>.</param>
/// <param name="TracesPerMillion">The share of requests without a trace that begin one; null exports no traces at all.</param>
internal sealed record OtlpTarget(Uri Collector, TimeSpan Interval, string Node, int? TracesPerMillion = null);

/// <summary>
/// Sends the meter and spans to an OpenTelemetry collector over OTLP. If the collector does not respond, only these exports
/// are lost. Values are cumulative, so the next export contains everything.
/// </summary>
internal sealed class OtlpExport : IAsyncDisposable
{
    private const int TimeoutMillis = 5_000;
    private const string MetricsPath = "/v1/metrics";

    private readonly CancellationTokenSource _stop = new();
    private readonly NodeMetrics _metrics;
    private readonly BaseExportingMetricReader _reader;
    private readonly MeterProvider _provider;
    private readonly TracerProvider? _traces;
    private readonly Task _running;

    private OtlpExport(NodeMetrics metrics, OtlpTarget target, TimeProvider clock)
    {
        _metrics = metrics;
        _reader = new BaseExportingMetricReader(new OtlpMetricExporter(OptionsOf(target.Collector, MetricsPath)));
        ResourceBuilder resource = ResourceBuilder.CreateDefault()
            .AddService("akkakv", serviceInstanceId: target.Node)
            .AddEnvironmentVariableDetector();
        _provider = NodeMeterProvider.BuilderOf(metrics.Meter).SetResourceBuilder(resource).AddReader(_reader).Build();
        _traces = target.TracesPerMillion is { } share ? TracesTo(target.Collector, resource, share / 1e6) : null;
        _running = RunAsync(target.Interval, clock);
    }

    /// <summary>Starts the export; the first one is immediate.</summary>
    public static OtlpExport Start(NodeMetrics metrics, OtlpTarget target, TimeProvider clock) => new(metrics, target, clock);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _provider.Shutdown(TimeoutMillis);
        _provider.Dispose();
        _traces?.Dispose();
        _stop.Dispose();
    }

    // The span of the web server connects the client's span with the node's. ClientTraces has removed its URL.
    private static TracerProvider TracesTo(Uri collector, ResourceBuilder resource, double share) => Sdk.CreateTracerProviderBuilder()
        .SetResourceBuilder(resource)
        .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(share)))
        .AddSource("Microsoft.AspNetCore", TelemetryNames.NodeSource)
        .AddProcessor(new BatchActivityExportProcessor(new OtlpTraceExporter(OptionsOf(collector, "/v1/traces"))))
        .Build();

    /// <summary>Headers and other options come from OpenTelemetry's variables, such as <c>OTEL_EXPORTER_OTLP_HEADERS</c>.</summary>
    private static OtlpExporterOptions OptionsOf(Uri collector, string path)
    {
        if (Environment.GetEnvironmentVariable("OTEL_EXPORTER_OTLP_PROTOCOL") == "grpc")
            return new() { Protocol = OtlpExportProtocol.Grpc, Endpoint = collector, TimeoutMilliseconds = TimeoutMillis };
        string url = collector.ToString().TrimEnd('/');
        return new OtlpExporterOptions
        {
            Protocol = OtlpExportProtocol.HttpProtobuf,
            Endpoint = new Uri((url.EndsWith(MetricsPath, StringComparison.Ordinal) ? url[..^MetricsPath.Length] : url) + path),
            TimeoutMilliseconds = TimeoutMillis,
        };
    }

    private async Task RunAsync(TimeSpan interval, TimeProvider clock)
    {
        using var ticks = new PeriodicTimer(interval, clock);
        try
        {
            do
            {
                await _metrics.RefreshAsync(_stop.Token);
                // The exporter blocks the thread that collects.
                await Task.Run(() => _reader.Collect(TimeoutMillis), _stop.Token);
            }
            while (await ticks.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The export was stopped.
        }
    }
}
