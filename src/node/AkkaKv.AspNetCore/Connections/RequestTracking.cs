using AkkaKv.Listeners.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace AkkaKv.AspNetCore.Connections;

/// <summary>Applies the state of a connection to its HTTP requests.</summary>
internal static class RequestTracking
{
    // HTTP/2 has many requests at once, and its compression lets a few bytes name large headers.
    private const int UnauthenticatedHeaderBytesMax = 128 << 10;

    /// <summary>Middleware: applies the state of the connection to each request, whatever the route.</summary>
    public static RequestDelegate Track(RequestDelegate next) => context =>
    {
        if (context.Features.Get<OpenConnection>() is not { } connection)
            return next(context);
        if (!Admit(context, connection))
            return Task.CompletedTask;
        Task response = next(context);
        return response.IsCompleted && connection.CountImmediateResponse() ? YieldAsync(response) : response;
    };

    // A request runs on the thread that polls all sockets, or on an event loop. A client that pipelines requests with immediate responses
    // would keep that thread, and the node would serve neither its peers nor other clients.
    private static async Task YieldAsync(Task response) => await response.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    /// <summary>Notes that the connection is used, and decides whether it ends with this response.</summary>
    /// <returns>False when the connection was closed instead.</returns>
    private static bool Admit(HttpContext context, OpenConnection connection)
    {
        connection.Use();

        // A reserved connection must become free for the next operator, and a revoked user must not keep its place.
        bool isLast = connection.IsReserved || connection.Login is { HasEnded: true };
        if (connection.AwaitsLogin)
        {
            connection.HasSentHttp = true;
            long headerBytes = HttpProtocol.IsHttp2(context.Request.Protocol) ? connection.AddHeaderBytes(HeaderBytes(context.Request)) : 0;
            if (headerBytes > UnauthenticatedHeaderBytesMax)
            {
                connection.Evict($"The client sent more than {UnauthenticatedHeaderBytesMax} bytes of headers without a login.");
                return false;
            }

            // A probe never logs in. It gets a new connection before a limit can interrupt one of its requests.
            isLast |= connection.Age >= ConnectionLimits.LoginTimeout / 2 || headerBytes > UnauthenticatedHeaderBytesMax / 2;
        }

        if (isLast && HttpProtocol.IsHttp2(context.Request.Protocol))
            context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        else if (isLast)
            context.Response.Headers.Connection = "close";
        return true;
    }

    public static int HeaderBytes(HttpRequest request)
    {
        int bytes = (request.Path.Value?.Length ?? 0) + (request.QueryString.Value?.Length ?? 0);
        foreach (var (name, values) in request.Headers)
        {
            foreach (string? value in values)
                bytes += name.Length + (value?.Length ?? 0);
        }

        return bytes;
    }
}
