using AkkaKv.Api;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.Listeners.Connections;
using AkkaKv.Listeners.Tls;
using AkkaKv.Security.Access;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace AkkaKv.AspNetCore;

/// <summary>HTTP access to a node, on Kestrel. docs/reference/http.md describes the requests.</summary>
internal static partial class HttpFacade
{
    // The longest key takes 48 KiB if all its bytes are escaped, and a sorted listing adds a cursor of 32 KiB.
    private const int RequestLineBytesMax = 84 << 10;

    // HTTP/2 counts the target among the headers. The longest context, of 24,602 characters, fits beside the longest key.
    private const int HeaderBytesMax = 88 << 10;

    private const double BodyBytesPerSecondMin = 1024;
    private const double ResponseBytesPerSecondMin = 16 << 10;

    // The gate counts a body only when it is read, so an HTTP/2 connection may buffer about as little as one of HTTP/1.1.
    private const int StreamWindowBytes = 96 << 10;
    private const int ConnectionWindowBytes = 128 << 10;
    private const int StreamsMax = 100;

    /// <summary>Makes the web application. It listens when it is started, and ignores signals.</summary>
    public static WebApplication Build(HttpFacadeOptions options, IAkkaKvNode node, TimeProvider clock)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(node);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore().AddCors();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = options.DrainTimeout);
        builder.Services.AddSingleton<IHostLifetime, PassiveLifetime>();
        var drain = new ConnectionDrain(clock);
        builder.Services.AddSingleton(drain);
        builder.Services.AddSingleton(RequestGate.Of(node));
        builder.Services.AddSingleton(services => new RouteServices(services, () => node, clock, options));
        builder.Services.AddSingleton(services => TableOf(options, node, clock, services.GetRequiredService<ILogger<ConnectionTable>>()));
        builder.Services.AddSingleton(_ => new HandshakeLimits(clock));
        options.Log(builder.Logging);
        builder.Logging.AddFilter(ClientTraces.HostingLog, LogLevel.None);
        builder.WebHost.UseKestrelCore();

        // The web server takes the last one.
        builder.Services.AddSingleton<IConnectionListenerFactory>(services => new ClientListenerFactory(
            options.Poller,
            services.GetRequiredService<ConnectionTable>(),
            services.GetRequiredService<IMemoryPoolFactory<byte>>(),
            clock));
        builder.WebHost.ConfigureKestrel(kestrel => Listen(kestrel, options, node));
        builder.WebHost.ConfigureKestrel(kestrel => ConfigureKestrel(kestrel, options, node.Limits));
        var app = builder.Build();
        RouteServices shared = RouteServices.Of(app.Services);
        (KvEndpoint entries, RequestGuard guard) = (shared.Entries.Value, shared.Guard.Value);
        app.Use(ClientTraces.Track);
        app.Use(drain.Track);
        app.Use(RequestTracking.Track);
        app.Use(new StreamBudget(node).Track);
        if (node.Access is AccessControl { Options.AllowedOrigins: { Count: > 0 } origins })
            app.UseCors(cors => cors.WithOrigins([.. origins]).AllowAnyMethod().AllowAnyHeader().WithExposedHeaders("*"));
        app.Use(next => context => entries.InvokeAsync(context, guard, next));
        app.Use(next => context => StatusProblems.InvokeAsync(context, next));
        options.UseMoreRoutes(app);
        app.UseRouting();
        RouteGroupBuilder routes = app.MapGroup("");
        AkkaKvRoutes.Map(routes, shared.Node, shared.Guard, options.MapOperatorRoutes, "curl {url}/metrics", "open {url}/scalar");
        AkkaKvRoutes.MapManyKeys(routes, shared);
        new OverviewRoutes(shared).Map(routes);
        return app;
    }

    /// <summary>Ignores signals; the program stops the web application.</summary>
    private sealed class PassiveLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private static ConnectionTable TableOf(HttpFacadeOptions options, IAkkaKvNode node, TimeProvider clock, ILogger log) =>
        new(new ConnectionLimits(options.ConnectionsMax, options.DescriptorMax), clock, text => LogLimit(log, text))
        {
            IsSecured = () => options.Certificates is not null || node.Access is { RequiresLogin: true },
            Audit = refusal => node.Access?.Audit(refusal),
        };

    [LoggerMessage(EventId = 1011, EventName = "ConnectionLimit", Level = LogLevel.Warning, Message = "{Text}")]
    private static partial void LogLimit(ILogger log, string text);

    private static void Listen(KestrelServerOptions kestrel, HttpFacadeOptions options, IAkkaKvNode node)
    {
        ClientTls? tls = options.Certificates is { } certificates
            ? new ClientTls(certificates, node, kestrel.ApplicationServices.GetRequiredService<HandshakeLimits>())
            : null;

        kestrel.Listen(options.Listen, listen =>
        {
            // By default the web server speaks HTTP/1.1 and HTTP/2, as the handshake has chosen.
            if (tls is null)
                listen.Protocols = HttpProtocols.Http1;
            listen.Use(serve => tls?.Secure(serve) ?? Http2Connections.Detect(serve, kestrel.Limits)).Use(Http2Connections.Linger);
        });
        foreach (var (address, serve, protocol) in options.OtherProtocols)
        {
            ConnectionDelegate secured = tls?.Secure(serve) ?? serve;
            kestrel.Listen(address, listen => listen.Use(_ => connection =>
            {
                connection.Features.GetRequiredFeature<OpenConnection>().Protocol = protocol;
                return secured(connection);
            }));
        }
    }

    private static void ConfigureKestrel(KestrelServerOptions kestrel, HttpFacadeOptions options, KvLimits limits)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.Http2.MaxStreamsPerConnection = StreamsMax;
        kestrel.Limits.Http2.InitialStreamWindowSize = StreamWindowBytes;
        kestrel.Limits.Http2.InitialConnectionWindowSize = ConnectionWindowBytes;
        kestrel.Limits.Http2.MaxRequestHeaderFieldSize = HeaderBytesMax;
        kestrel.Limits.MaxRequestHeadersTotalSize = HeaderBytesMax;
        kestrel.Limits.MaxRequestLineSize = RequestLineBytesMax;
        kestrel.Limits.RequestHeadersTimeout = options.HeadersTimeout;
        kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(BodyBytesPerSecondMin, TimeSpan.FromSeconds(5));
        kestrel.Limits.MinResponseDataRate = new MinDataRate(ResponseBytesPerSecondMin, TimeSpan.FromSeconds(5));
        // The body reader checks the exact limit. This larger one also counts the framing: five bytes for a chunk of one.
        kestrel.Limits.MaxRequestBodySize = (6L * limits.ValueBytesMax) + HeaderBytesMax;
    }
}
