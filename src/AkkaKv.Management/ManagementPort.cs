using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaKv.Node.Hosting;
using AkkaKv.Security.Logins;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AkkaKv.Management;

/// <summary>A web server that runs as long as the actor system. It replaces the one of Akka.Management; see ADR 77.</summary>
internal sealed class ManagementPort(RequestDelegate routes) : IHttpApplication<HttpContext>
{
    // Each bootstrapping program and each probe needs one. Strangers must not use up the descriptors of the store.
    private const int ConnectionsMax = 128;

    // A probe sends a few short headers.
    private const int HeaderBytesMax = 8 << 10;

    private readonly Lock _gate = new();
    private readonly PendingLogins<ConnectionContext> _connections = new();

    public async Task OpenAsync(ActorSystem system, ManagementOptions options, ILoggerFactory logs)
    {
        var kestrel = new KestrelServerOptions { Limits = { MaxRequestHeadersTotalSize = HeaderBytesMax, MaxRequestBodySize = 0 } };
        kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        try
        {
            IPAddress address = (await Dns.GetHostAddressesAsync(options.Host, AddressFamily.InterNetwork))[0];
            kestrel.Listen(address, options.Port, listen => listen.Use(next => connection => ServeAsync(connection, next)));
            var transport = new SocketTransportOptions { MaxReadBufferSize = 2 * HeaderBytesMax };
            var sockets = new SocketTransportFactory(Options.Create(transport), logs);
            var server = new KestrelServer(Options.Create(kestrel), sockets, logs);
            system.RegisterOnTermination(server.Dispose);
            await server.StartAsync(this, CancellationToken.None);
        }
        catch (Exception cause) when (cause is SocketException or IOException)
        {
            throw new AkkaKvConfigurationException(
                [$"Cannot listen at {options.Host}:{options.Port} ({cause.Message}). Correct Management:Host or Management:Port."]);
        }
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context)
    {
        // Further requests would renew the timeouts.
        context.Response.Headers.Connection = "close";
        return routes(context);
    }

    public void DisposeContext(HttpContext context, Exception? exception)
    {
        // A context holds no resources, and Kestrel has logged the exception.
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            Add(connection)?.Abort();
            await next(connection);
        }
        finally
        {
            lock (_gate)
                _connections.Remove(connection);
        }
    }

    /// <returns>A connection to close.</returns>
    private ConnectionContext? Add(ConnectionContext connection)
    {
        lock (_gate)
        {
            _connections.Add(connection, (connection.RemoteEndPoint as IPEndPoint)?.Address.GetHashCode() ?? 0, deadline: null);
            if (_connections.Count <= ConnectionsMax)
                return null;
            ConnectionContext evicted = _connections.NextToEvict();
            _connections.Remove(evicted);
            return evicted;
        }
    }
}
