using System.Diagnostics;

namespace AkkaKv.AspNetCore.Connections;

/// <summary>Removes the URL, which names a key, from the web server's span. Without a span, keeps the trace for exemplars.</summary>
/// <remarks>The web server would keep it while its log is on, but with an activity and a log scope for every request.</remarks>
internal static class ClientTraces
{
    /// <summary>The category of that log.</summary>
    public const string HostingLog = "Microsoft.AspNetCore.Hosting.Diagnostics";

    /// <summary>Middleware.</summary>
    public static RequestDelegate Track(RequestDelegate next) => context =>
    {
        if (Activity.Current is { } span)
            span.SetTag("url.path", value: null).SetTag("url.query", value: null);
        else if (context.Request.Headers.TraceParent is [{ } parent])
            return ServeAsync(context, parent, next);
        return next(context);
    };

    private static async Task ServeAsync(HttpContext context, string parent, RequestDelegate next)
    {
        using var request = new Activity("request");
        request.SetParentId(parent).Start();
        await next(context);
    }
}
