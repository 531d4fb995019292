using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;

namespace AkkaKv.Server.Metrics;

/// <summary>The response to a scrape.</summary>
internal sealed record ScrapeResponse(int Status, string? ContentType, ReadOnlyMemory<byte> Body);

/// <summary>A meter's values, as OpenTelemetry's exporter for Prometheus writes them. Histograms count from its creation.</summary>
internal sealed class Exposition : IDisposable
{
    private readonly MeterProvider _provider;
    private readonly RequestDelegate _export;

    public Exposition(Meter meter, IServiceProvider services)
    {
        _provider = NodeMeterProvider.BuilderOf(meter).AddPrometheusExporter(static options =>
        {
            options.ScopeInfoEnabled = false;
            options.TargetInfoEnabled = false;
            options.ScrapeResponseCacheDurationMilliseconds = 0;
        }).Build();
        _export = new ApplicationBuilder(services).UseOpenTelemetryPrometheusScrapingEndpoint(
            _provider, static _ => true, path: null, configureBranchedPipeline: null, optionsName: null).Build();
    }

    /// <summary>Writes into memory: the exporter holds its buffer until it is sent, so a slow client would delay all scrapes.</summary>
    /// <param name="mediaType">The format, as in the header Accept.</param>
    public async Task<ScrapeResponse> WriteAsync(string mediaType)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Method = HttpMethods.Get }, Response = { Body = body } };
        context.Request.Headers.Accept = mediaType;
        await _export(context);
        await context.Response.CompleteAsync();
        return new ScrapeResponse(context.Response.StatusCode, context.Response.ContentType, body.ToArray());
    }

    public void Dispose() => _provider.Dispose();
}
