using System.Net;
using AkkaKv.Api;
using AkkaKv.Security.Access;

namespace AkkaKv.AspNetCore;

/// <summary>Refuses the requests that another site makes a visitor's browser send. A page cannot forge the headers used here.</summary>
internal static class BrowserCheck
{
    /// <summary>Without <paramref name="checksHost"/> a program has opened the routes, and has its own list of hosts.</summary>
    public static KvError? RefusalOf(HttpRequest request, AccessOptions? options, bool checksHost)
    {
        IReadOnlyList<string> origins = options?.AllowedOrigins ?? [];
        string? site = request.Headers["Sec-Fetch-Site"];
        string? origin = request.Headers.Origin;

        // Browsers send this header only over HTTPS or to loopback, where a name cannot be rebound.
        if (site is "same-origin" or "none" || (origin is not null && origins.Contains(origin, StringComparer.OrdinalIgnoreCase)))
            return null;
        string host = request.Headers.Host.ToString();
        if (site is null ? origin is not null && !IsSame(origin, request.Scheme, host) : !IsLink(request))
        {
            return new KvError(
                KvErrorCode.Forbidden, "A page of another site sent this request. If it is yours, add it to Security:AllowedOrigins.");
        }

        // After DNS rebinding a page has the node's origin under the attacker's name. It has no certificate and no credentials.
        bool mayBeRebound = !request.IsHttps && options is not { RequiresLogin: true } && (checksHost || origin is not null);
        return mayBeRebound && !IsKnown(host, options?.AllowedHosts ?? [])
            ? new KvError(KvErrorCode.Forbidden, $"The node does not serve the name {host}. Add it to Security:AllowedHosts.")
            : null;
    }

    private static bool IsSame(string origin, string scheme, string host) =>
        origin.Equals($"{scheme}://{host}", StringComparison.OrdinalIgnoreCase);

    private static bool IsLink(HttpRequest request) => HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Dest"] == "document";

    // Public DNS has no name without a dot, such as localhost or that of a container.
    private static bool IsKnown(ReadOnlySpan<char> host, IReadOnlyList<string> hosts)
    {
        ReadOnlySpan<char> name = host.IndexOf(':') is >= 0 and var colon ? host[..colon] : host;
        return !name.Contains('.') || IPAddress.IsValid(name)
            || hosts.Contains("*", StringComparer.Ordinal) || hosts.Contains(name.ToString(), StringComparer.OrdinalIgnoreCase);
    }
}
