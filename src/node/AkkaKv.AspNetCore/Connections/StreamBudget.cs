using AkkaKv.Api;
using AkkaKv.Listeners.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.AspNetCore.Connections;

/// <summary>
/// Bounds the memory of the HTTP/2 streams of all connections. The other limits count only admitted requests, but a refused one also
/// keeps its headers until the client reads the refusal.
/// </summary>
internal sealed class StreamBudget(IAkkaKvNode node)
{
    /// <summary>The budget is <c>Limits:RequestBytesInFlightMax</c>, and at least this.</summary>
    public const long BytesMin = 8 << 20;

    // An estimate of the web server's state for one stream.
    private const int StreamBytes = 8 << 10;

    // RFC 9113, section 8.7: the request was not processed, and is safe to repeat.
    private const int RefusedStream = 7;

    private long bytes;

    /// <summary>
    /// The token for work on a large value. The node continues such work after a cancellation, and a client can reset streams at no
    /// cost. So over HTTP/2 the request keeps its reservations until the work has ended.
    /// </summary>
    public static CancellationToken TokenOfLargeWork(HttpContext context) =>
        HttpProtocol.IsHttp2(context.Request.Protocol) ? CancellationToken.None : context.RequestAborted;

    /// <summary>Middleware.</summary>
    public RequestDelegate Track(RequestDelegate next) => context =>
        HttpProtocol.IsHttp2(context.Request.Protocol) ? ServeAsync(context, next) : next(context);

    private async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        OpenConnection connection = context.Features.GetRequiredFeature<OpenConnection>();
        long max = Math.Max(BytesMin, node.Limits.RequestBytesInFlightMax) / (connection.AwaitsLogin ? 2 : 1);

        // One stream of each connection is free, as the one request of HTTP/1.1 is.
        int cost = connection.BeginStream() == 1 ? 0 : StreamBytes + (sizeof(char) * RequestTracking.HeaderBytes(context.Request));
        try
        {
            if (Interlocked.Add(ref bytes, cost) <= max || cost == 0)
            {
                await next(context);
                return;
            }

            node.CountShedRequest();
            context.Features.GetRequiredFeature<IHttpResetFeature>().Reset(RefusedStream);
        }
        finally
        {
            Interlocked.Add(ref bytes, -cost);
            connection.EndStream();
        }
    }
}
