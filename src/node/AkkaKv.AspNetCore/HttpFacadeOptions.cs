using System.Net;
using AkkaKv.Security.Certificates;
using AkkaKv.Serving;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.AspNetCore;

/// <summary>Settings of the HTTP server. The limits on keys, values and requests come from the node.</summary>
internal sealed record HttpFacadeOptions
{
    /// <summary>The address to listen on.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>Further addresses, with the handlers and the names of their protocols. All addresses share the limits.</summary>
    public IReadOnlyList<(IPEndPoint Address, ConnectionDelegate Serve, string Protocol)> OtherProtocols { get; init; } = [];

    /// <summary>Turns on TLS on all addresses; null for plain text.</summary>
    public NodeCertificates? Certificates { get; init; }

    /// <summary>The most open connections. For another one, the server closes the connection that has been idle the longest.</summary>
    public int ConnectionsMax { get; init; } = 1024;

    /// <summary>The highest file descriptor of a client's connection. Higher ones are reserved for the peers and the store.</summary>
    public int DescriptorMax { get; init; } = int.MaxValue;

    /// <summary>The time in which a request's headers must arrive.</summary>
    public TimeSpan HeadersTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The time in which a request's whole body must arrive, so that a slow sender does not keep its slot.</summary>
    public TimeSpan BodyTimeout { get; init; } = AkkaKvRoutes.BodyTimeout;

    /// <summary>The time for pending requests when the server stops.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Adds the program's own routes for operators. They share the limit of the other ones.</summary>
    public Action<IEndpointRouteBuilder> MapOperatorRoutes { get; init; } = static _ => { };

    /// <summary>Configures the log; by default there is none.</summary>
    public Action<ILoggingBuilder> Log { get; init; } = static _ => { };

    /// <summary>Adds middleware after the requests below <c>/kv/</c> and before routing. It checks credentials itself.</summary>
    internal Action<IApplicationBuilder> UseMoreRoutes { get; init; } = static _ => { };

    /// <summary>The event loops that read new connections; null until they run.</summary>
    internal Func<ISocketPoller?> Poller { get; init; } = static () => null;
}
