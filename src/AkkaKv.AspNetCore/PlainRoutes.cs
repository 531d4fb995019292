namespace AkkaKv.AspNetCore;

/// <summary>Routes of requests that take no query parameters.</summary>
internal static class PlainRoutes
{
    /// <summary>Maps a route that refuses all query parameters instead of ignoring them.</summary>
    public static IEndpointConventionBuilder MapPlain(
        this IEndpointRouteBuilder routes, string path, IEnumerable<string> methods, RoutePermissions needed, RequestDelegate answer) =>
        routes.MapMethods(path, methods, context => context.Request.Query.Keys.FirstOrDefault() is { } name
            ? ProblemWriter.WriteAsync(context, Problems.NoQuery(name))
            : answer(context)).WithMetadata(needed);
}
