using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>
/// Bounds the work of discarding refused bodies. HTTP/1.1 must read a body before the next request of its connection, so clients that
/// retry at once would take the processor from the admitted writes. The response is not delayed, only the reading that follows it.
/// </summary>
/// <remarks>Source: the generic cell rate algorithm (ITU-T I.371), with a limit on the delay.</remarks>
internal sealed class RefusalPace(RequestGate gate, TimeProvider clock)
{
    private const double BytesPerSecond = 8 << 20;

    // The Retry-After of the response. A burst of as many seconds of bytes has no pause.
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private readonly Lock turn = new();
    private readonly long startedAt = clock.GetTimestamp();
    private TimeSpan paidUntil;

    /// <summary>Lets the connection pause after the response "busy", if many bytes were refused recently.</summary>
    /// <param name="context">A request that has its response.</param>
    /// <param name="readBytes">The length of a body that was read. Without it, a chunked body counts as the largest value.</param>
    public void Apply(HttpContext context, int? readBytes = null)
    {
        if (context.Response.StatusCode != StatusCodes.Status429TooManyRequests)
            return;

        // Other clients send no body after a refusal, or share their connection among requests.
        HttpRequest request = context.Request;
        if (!HttpProtocol.IsHttp11(request.Protocol) || request.Headers.Expect.Count > 0 || !RequestBodies.IsAnnounced(request))
            return;
        long bytes = readBytes ?? request.ContentLength ?? gate.Limits.PageBytesMax;
        if (bytes > RequestGate.SmallBodyBytes && PauseAfter(bytes) is { Ticks: > 0 } pause)
            context.Response.OnCompleted(delay => Task.Delay((TimeSpan)delay, clock, CancellationToken.None), pause);
    }

    internal TimeSpan PauseAfter(long bytes)
    {
        lock (turn)
        {
            TimeSpan now = clock.GetElapsedTime(startedAt);
            TimeSpan debt = (paidUntil > now ? paidUntil - now : TimeSpan.Zero) + TimeSpan.FromSeconds(bytes / BytesPerSecond);
            debt = debt < 2 * PauseMax ? debt : 2 * PauseMax;
            paidUntil = now + debt;
            return debt > PauseMax ? debt - PauseMax : TimeSpan.Zero;
        }
    }
}
