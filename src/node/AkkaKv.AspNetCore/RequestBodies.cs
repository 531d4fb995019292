using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.AspNetCore;

/// <summary>Problems of a request's body that do not depend on its content.</summary>
internal static class RequestBodies
{
    /// <summary>Whether the request has a body. A route without a body refuses it, so that no content is ignored silently.</summary>
    public static bool IsAnnounced(HttpRequest request) => request.ContentLength > 0 || request.Headers.TransferEncoding.Count > 0
        || (HttpProtocol.IsHttp2(request.Protocol) && request.ContentLength is null
            && request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true });

    /// <summary>Makes all routes refuse a GET or HEAD with a body, which none of them reads.</summary>
    public static void RefuseInReads(IEndpointConventionBuilder routes) => routes.Finally(static endpoint =>
    {
        if (endpoint.RequestDelegate is not { } answer)
            return;
        endpoint.RequestDelegate = context =>
            (HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method)) && IsAnnounced(context.Request)
                ? ProblemWriter.WriteAsync(context, Problems.UnexpectedBody())
                : answer(context);
    });

    /// <summary>The problem of a body that the web server could not read.</summary>
    /// <remarks>
    /// The server reports most malformed bodies as a <see cref="BadHttpRequestException"/>, and a chunk size that overflows as a plain
    /// <see cref="IOException"/>. Both are the client's fault.
    /// </remarks>
    public static ProblemDocument ProblemOf(IOException unreadable, HttpContext context)
    {
        int status = unreadable is BadHttpRequestException refused ? refused.StatusCode : StatusCodes.Status400BadRequest;
        return Problems.OfStatus(status, context.Request.Method, context.Request.Path);
    }
}
