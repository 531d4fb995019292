using System.Diagnostics;

namespace AkkaKv.AspNetCore.Connections;

/// <summary>Keeps the client's trace for exemplars, on a node that exports no spans.</summary>
/// <remarks>The web server would do that while its log is on, but with an activity and a log scope for every request.</remarks>
internal static class ClientTraces
{
    /// <summary>The category of that log.</summary>
    public const string HostingLog = "Microsoft.AspNetCore.Hosting.Diagnostics";

    /// <summary>Middleware.</summary>
    public static RequestDelegate Track(RequestDelegate next) => context =>
        context.Request.Headers.TraceParent is [{ } parent] && Activity.Current is null ? ServeAsync(context, parent, next) : next(context);

    private static async Task ServeAsync(HttpContext context, string parent, RequestDelegate next)
    {
        using var request = new Activity("request");
        request.SetParentId(parent).Start();
        await next(context);
    }
}
