using System.Reflection;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace AkkaKv.AspNetCore;

/// <summary>Serves the resources of this assembly below <c>ui/</c>. They hold no data, so they need no login.</summary>
internal sealed class DashboardFiles
{
    private const string Folder = "ui/";
    private const int RequestsMax = 256;

    // The page holds an operator's token, and shows keys and values that any client may have written.
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; "
        + "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private readonly FileExtensionContentTypeProvider _types = new();

    // The id of a module is a hash that covers its resources.
    private readonly EntityTagHeaderValue _tag = new($"\"{Source.ManifestModule.ModuleVersionId:n}\"");

    // A build on Windows puts backslashes into the names.
    private readonly Dictionary<string, string> _resources =
        Source.GetManifestResourceNames().ToDictionary(static name => name.Replace('\\', '/'), StringComparer.Ordinal);

    private static Assembly Source => typeof(DashboardFiles).Assembly;

    /// <summary>Adds the route. A program's own endpoints below the same path take precedence.</summary>
    public static void Map(IEndpointRouteBuilder routes, Action countShed)
    {
        var files = new Lazy<DashboardFiles>(static () => new(), LazyThreadSafetyMode.PublicationOnly);
        new RouteGate(static () => RequestsMax, static () => $"{RequestsMax} dashboard files in flight", countShed, isForClients: true)
            .Guard(routes.MapGet("/ui/{**path}", AnswerAsync).WithOrder(int.MaxValue - 1).WithMetadata(RoutePermissions.Public));

        async Task AnswerAsync(HttpContext context)
        {
            // This may be an event loop.
            await Task.Yield();
            await files.Value.ResultOf(context).ExecuteAsync(context);
        }
    }

    private IResult ResultOf(HttpContext context)
    {
        // All URLs are relative, because a program or a proxy may add a prefix.
        string? path = (string?)context.Request.RouteValues["path"];
        if (path is null && !context.Request.Path.Value!.EndsWith('/'))
            return Results.Redirect(Folder);
        if (!_resources.TryGetValue(Folder + (path ?? "index.html"), out string? resource))
            return Results.NotFound();
        IHeaderDictionary headers = context.Response.Headers;
        (headers.ContentSecurityPolicy, headers.XContentTypeOptions, headers.CacheControl) = (Policy, "nosniff", "no-cache");
        string type = _types.TryGetContentType(resource, out string? known) ? known : "text/plain";
        string charset = type.StartsWith("text/", StringComparison.Ordinal) ? "; charset=utf-8" : "";
        return Results.Stream(Source.GetManifestResourceStream(resource)!, type + charset, entityTag: _tag);
    }
}
