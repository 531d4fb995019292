using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.AspNetCore;

/// <summary>Routes of requests that take no query parameters.</summary>
internal static class PlainRoutes
{
    /// <summary>Maps a POST whose body is a small JSON object.</summary>
    public static void MapOrder<T>(
        this IEndpointRouteBuilder routes, string path, RoutePermissions needed, JsonTypeInfo<T> type, Func<HttpContext, T, Task> answer)
        where T : class => routes.MapPlain(path, [HttpMethods.Post], needed, context => OrderReader.AnswerAsync(context, type, answer));

    /// <summary>Maps a route that refuses all query parameters instead of ignoring them.</summary>
    public static IEndpointConventionBuilder MapPlain(
        this IEndpointRouteBuilder routes, string path, IEnumerable<string> methods, RoutePermissions needed, RequestDelegate answer) =>
        routes.MapMethods(path, methods, context => context.Request.Query.Keys.FirstOrDefault() is { } name
            ? ProblemWriter.WriteAsync(context, Problems.NoQuery(name))
            : answer(context)).WithMetadata(needed);
}
