using System.Net;
using AkkaKv.Api;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Options;

namespace AkkaKv.AspNetCore;

/// <summary>Keeps a program's routes on loopback while nothing checks their callers, as a server does at its start.</summary>
/// <remarks>Security:Insecure does not open them: it is set for the ports of the node, and the web server may be public.</remarks>
internal static class ProgramCheck
{
    public static KvError Closed { get; } = new(
        KvErrorCode.Forbidden,
        "These routes check no credentials, so they serve only clients of this machine. Turn on logins (Security:Certificates), add "
            + "RequireAuthorization(policy) to MapAkkaKv and MapAkkaKvGrpc, or open them to every client with AllowAnonymous().");

    /// <summary>Whether the program has decided who may call this route.</summary>
    public static bool HasPolicy(HttpContext context) =>
        context.GetEndpoint()?.Metadata.Any(static one => one is IAuthorizeData or AuthorizationPolicy or IAllowAnonymous) == true

        // A fallback policy has no effect without its middleware, so only a user who has logged in counts.
        || (context.User.Identity is { IsAuthenticated: true }
            && context.RequestServices.GetService<IOptions<AuthorizationOptions>>()?.Value.FallbackPolicy is not null);

    /// <summary>A Unix socket has no address. A proxy on this machine has a loopback address, and says that it forwards.</summary>
    /// <remarks>The middleware for forwarded headers takes the address from a header that any client can send, and renames that.</remarks>
    public static bool IsLocal(HttpContext context) =>
        (context.Connection.RemoteIpAddress is not { } source || IPAddress.IsLoopback(source))
        && !context.Request.Headers.ContainsKey("X-Forwarded-For") && !context.Request.Headers.ContainsKey("Forwarded")
        && !context.Request.Headers.ContainsKey("X-Original-For");
}
