using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaKv.Node.Hosting;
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

    public async Task OpenAsync(ActorSystem system, ManagementOptions options, ILoggerFactory logs)
    {
        var kestrel = new KestrelServerOptions { Limits = { MaxConcurrentConnections = ConnectionsMax, MaxRequestBodySize = 0 } };
        kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        try
        {
            kestrel.Listen((await Dns.GetHostAddressesAsync(options.Host, AddressFamily.InterNetwork))[0], options.Port);
            var sockets = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), logs);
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

    public Task ProcessRequestAsync(HttpContext context) => routes(context);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
        // A context holds no resources, and Kestrel has logged the exception.
    }
}
