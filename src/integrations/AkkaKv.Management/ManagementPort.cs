using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Security.Logins;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Management;

/// <summary>A web server that runs as long as the actor system. It replaces the one of Akka.Management; see ADR 77.</summary>
internal sealed class ManagementPort(RequestDelegate routes, ManagementTls? tls) : IHttpApplication<HttpContext>
{
    // Each bootstrapping program and each probe needs one. Strangers must not use up the descriptors of the store.
    private static readonly int ConnectionsMax = Math.Min(128, NodeBudget.OfProcess.Handshakes);

    // A probe sends a few short headers.
    private const int HeaderBytesMax = 8 << 10;

    private readonly Lock _gate = new();
    private readonly PendingLogins<ConnectionContext> _connections = new();

    public async Task OpenAsync(ActorSystem system, ManagementOptions options, ILoggerFactory logs)
    {
        try
        {
            IPAddress address = (await Dns.GetHostAddressesAsync(options.Host, AddressFamily.InterNetwork))[0];
            WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
            builder.Services.AddSingleton(logs);
            builder.WebHost.UseKestrelCore()
                .UseSockets(static sockets => sockets.MaxReadBufferSize = 2 * HeaderBytesMax)
                .ConfigureKestrel(kestrel => Configure(kestrel, new IPEndPoint(address, options.Port)));

            // Only its server starts, because a second host would handle the program's signals.
            WebApplication host = builder.Build();
            system.RegisterOnTermination(((IDisposable)host).Dispose);
            await host.Services.GetRequiredService<IServer>().StartAsync(this, CancellationToken.None);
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

    private void Configure(KestrelServerOptions kestrel, IPEndPoint endpoint)
    {
        (kestrel.Limits.MaxRequestHeadersTotalSize, kestrel.Limits.MaxRequestBodySize) = (HeaderBytesMax, 0);
        kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        kestrel.Listen(endpoint, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => connection => ServeAsync(connection, next));
            tls?.Secure(listen);
        });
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
