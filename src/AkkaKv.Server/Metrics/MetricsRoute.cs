using System.Diagnostics;
using AkkaKv.Node.Metrics;

namespace AkkaKv.Server.Metrics;

/// <summary><c>GET /metrics</c> for Prometheus.</summary>
internal static class MetricsRoute
{
    private const string OpenMetrics = "application/openmetrics-text";

    private static readonly string[] ReadMethods = [HttpMethods.Get, HttpMethods.Head];
    private static readonly TimeSpan SharedScrapePause = TimeSpan.FromMilliseconds(50);

    /// <summary>Adds the route. Concurrent scrapes share one response. Query parameters are ignored.</summary>
    public static void Map(IEndpointRouteBuilder routes, NodeMetrics metrics)
    {
        // Made by the first scrape, so that it costs neither the start nor the requests of a node that is never scraped.
        Exposition? exposition = null;
        var opening = new Lock();
        SharedCall<ScrapeResponse> plain = ScrapesIn("text/plain; version=0.0.4");
        SharedCall<ScrapeResponse> withExemplars = ScrapesIn($"{OpenMetrics}; version=1.0.0");
        routes.MapMethods("/metrics", ReadMethods, context => AnswerAsync(context, TakesOpenMetrics(context) ? withExemplars : plain));

        SharedCall<ScrapeResponse> ScrapesIn(string mediaType) =>
            new(() => Task.Run(() => ScrapeAsync(Opened(), metrics, mediaType)), SharedScrapePause, TimeProvider.System);

        // If it fails, for example for lack of memory, the next scrape tries again.
        Exposition Opened()
        {
            lock (opening)
                return exposition ??= Open(metrics, routes.ServiceProvider);
        }
    }

    private static Exposition Open(NodeMetrics metrics, IServiceProvider services)
    {
        var exposition = new Exposition(metrics.Meter, services);
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(exposition.Dispose);
        return exposition;
    }

    private static bool TakesOpenMetrics(HttpContext context) => context.Request.GetTypedHeaders().Accept
        .Any(static type => type.MediaType.Equals(OpenMetrics, StringComparison.OrdinalIgnoreCase) && type.Quality is not 0);

    private static async Task<ScrapeResponse> ScrapeAsync(Exposition exposition, NodeMetrics metrics, string mediaType)
    {
        // The span of a scrape must not become the exemplar of every counter.
        Activity.Current = null;

        // The report arrives on an event loop, and reading an instrument may wait for that loop.
        await metrics.RefreshAsync(CancellationToken.None);
        await Task.Yield();
        return await exposition.WriteAsync(mediaType);
    }

    private static async Task AnswerAsync(HttpContext context, SharedCall<ScrapeResponse> scrapes)
    {
        ScrapeResponse scrape = await scrapes.GetAsync(context.RequestAborted);
        context.Response.StatusCode = scrape.Status;
        context.Response.ContentType = scrape.ContentType;
        context.Response.ContentLength = scrape.Body.Length;
        if (!HttpMethods.IsHead(context.Request.Method))
            await context.Response.BodyWriter.WriteAsync(scrape.Body, context.RequestAborted);
    }
}
