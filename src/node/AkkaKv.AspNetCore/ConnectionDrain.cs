using Microsoft.AspNetCore.Connections.Features;

namespace AkkaKv.AspNetCore;

/// <summary>
/// Ends the clients' connections before a program stops, so that clients move to other nodes without a lost request.
/// </summary>
/// <remarks>
/// A server that closes an idle connection while a client writes to it leaves that client without a response, and a write without a
/// response may or may not have happened. So the node still serves each request, its response says <c>Connection: close</c>, and the
/// program stops once no client has used a connection for a while. HTTP/2 needs none of this: it names the requests that the server
/// has not seen.
/// </remarks>
internal sealed class ConnectionDrain(TimeProvider clock)
{
    /// <summary>The drain ends when no request has arrived for this long.</summary>
    public static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(300);

    /// <summary>The drain ends after this time, even if clients still send requests.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(3);

    private const int PollsInQuietTime = 10;

    private volatile bool isDraining;
    private volatile bool hasServed;
    private int quietPolls;

    /// <summary>Middleware: once a drain has begun, it closes the connection of each request after the response.</summary>
    public RequestDelegate Track(RequestDelegate next) => context =>
    {
        if (HttpProtocol.IsHttp11(context.Request.Protocol))
            Use(context);
        return next(context);
    };

    /// <summary>Returns after <see cref="QuietTime"/> without a request, and at the latest after <see cref="TimeMax"/>.</summary>
    /// <remarks>
    /// It waits even when all known connections have ended, because others may not have been accepted or read yet. And it counts polls
    /// instead of time: while the process gets no processor, requests arrive unseen.
    /// </remarks>
    /// <exception cref="OperationCanceledException">The caller stops waiting.</exception>
    public async Task DrainAsync(CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();
        isDraining = true;
        while (hasServed && Interlocked.Increment(ref quietPolls) <= PollsInQuietTime && clock.GetElapsedTime(began) < TimeMax)
            await Task.Delay(QuietTime / PollsInQuietTime, clock, cancellation);
    }

    private void Use(HttpContext context)
    {
        // The in-memory server of a program's tests has no connections, and their clock may never advance.
        if (!hasServed && context.Features.Get<IConnectionItemsFeature>() is not null)
            hasServed = true;
        if (!isDraining)
            return;
        Volatile.Write(ref quietPolls, 0);
        context.Response.Headers.Connection = "close";
    }
}
