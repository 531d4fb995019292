using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>Writes problems as <c>application/problem+json</c>.</summary>
internal static class ProblemWriter
{
    private const string ContentType = "application/problem+json";
    private const string Bearer = "Bearer realm=\"AkkaKv\"";
    private const string Basic = "Basic realm=\"AkkaKv\", charset=\"UTF-8\"";

    // Proxies have about 4 KiB for all headers of a response.
    private const int HeaderProblemBytesMax = 2048;

    private static readonly byte[] NeverWritten = Encode(Problems.NotFound(deleted: false));
    private static readonly byte[] WasDeleted = Encode(Problems.NotFound(deleted: true));

    /// <summary>Writes a problem, with the time until a retry if it may succeed later.</summary>
    public static Task WriteAsync(HttpContext context, ProblemDocument problem)
    {
        // For the metrics.
        context.Features.Set(problem);
        var response = context.Response;
        if (problem.Status is 429 or 503 && (WatchRoutes.IsWatchStream(context) || OverviewRoutes.MayBeEventSource(context)))
            return WatchRoutes.PostponeAsync(response, problem);
        if (problem.Retryable && problem.Status is 429 or 503)
            response.Headers.RetryAfter = "1";
        // A page with its own login form sends this header, because the challenge Basic opens the browser's dialog.
        if (problem.Status is 401)
            response.Headers.WWWAuthenticate = new(context.Request.Headers.XRequestedWith.Count > 0 ? [Bearer] : [Bearer, Basic]);
        if (problem.Status is 408 or 413 && !HttpProtocol.IsHttp2(context.Request.Protocol))
            response.Headers.Connection = "close";
        byte[] body = Encode(problem);
        if (HttpMethods.IsHead(context.Request.Method) && problem.Status != 404 && body.Length <= HeaderProblemBytesMax)
            response.Headers[KvHeaders.Problem] = Convert.ToBase64String(body);
        return JsonReply.WriteAsync(context, problem.Status, body, ContentType);
    }

    /// <summary>Writes the response for a key without a value. Its bytes are made once, because misses are common.</summary>
    public static Task WriteNotFoundAsync(HttpContext context, bool deleted) =>
        JsonReply.WriteAsync(context, 404, deleted ? WasDeleted : NeverWritten, ContentType);

    private static byte[] Encode(ProblemDocument problem) =>
        JsonSerializer.SerializeToUtf8Bytes(problem, PlainJson.Bodies.ProblemDocument);
}
