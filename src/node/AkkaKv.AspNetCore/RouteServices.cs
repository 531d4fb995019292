using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Listeners.Connections;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>The node, the guard and the limits that all routes of one web application share, over HTTP and gRPC.</summary>
internal sealed class RouteServices
{
    // If the actor system fails to start, nothing is cached, and the next request tries again.
    private const LazyThreadSafetyMode Retried = LazyThreadSafetyMode.PublicationOnly;

    private static readonly ConditionalWeakTable<IServiceProvider, RouteServices> OfPrograms = [];

    /// <param name="services">The services of the web application.</param>
    /// <param name="node">Called at the first request, because the actor system may start later than the routes.</param>
    /// <param name="clock">The clock of all routes.</param>
    /// <param name="own">The options of AkkaKv's own web server; null in a program's.</param>
    public RouteServices(IServiceProvider services, Func<IAkkaKvNode> node, TimeProvider clock, HttpFacadeOptions? own)
    {
        (Node, Clock) = (new(node, Retried), clock);
        Stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        RedisPort = own?.OtherProtocols.FirstOrDefault(static port => port.Protocol == "redis").Address?.Port;
        Guard = new(() => new RequestGuard(Node.Value, ownsHost: own is not null), Retried);
        var log = services.GetRequiredService<ILogger<KvEndpoint>>();
        TimeSpan bodyTimeout = own?.BodyTimeout ?? AkkaKvRoutes.BodyTimeout;
        Entries = new(() => new KvEndpoint(Node.Value, RequestGate.Of(Node.Value), bodyTimeout, clock, log), Retried);
        Listings = new RouteGate(() => Node.Value.Limits.RequestsInFlightMax, ListingLimit, CountShed, isForClients: true);

        // A watcher's connection is never closed for another client, so watchers leave a quarter of the connections.
        int connections = services.GetService<ConnectionTable>()?.Limits.ConnectionsMax ?? int.MaxValue;
        Watchers = new RouteGate(() => connections - (connections / 4), WatcherLimit, CountShed, isForClients: true);
    }

    public Lazy<IAkkaKvNode> Node { get; }

    public Lazy<RequestGuard> Guard { get; }

    public Lazy<KvEndpoint> Entries { get; }

    public RouteGate Listings { get; }

    public RouteGate Watchers { get; }

    /// <summary>Null when this node serves no Redis clients.</summary>
    public int? RedisPort { get; }

    public TimeProvider Clock { get; }

    public CancellationToken Stopping { get; }

    /// <summary>AkkaKv's own server registers the instance. A program gets one when it maps its first routes.</summary>
    public static RouteServices Of(IServiceProvider services) => services.GetService<RouteServices>() ?? OfPrograms.GetValue(services, New);

    public void CountShed() => Node.Value.CountShedRequest();

    private static RouteServices New(IServiceProvider services)
    {
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IAkkaKvNode)) == false)
        {
            throw new InvalidOperationException(
                "MapAkkaKv found no IAkkaKvNode among the program's services, so it has no node to serve. "
                + "Call services.AddAkkaKv() before the program is built.");
        }

        return new(services, services.GetRequiredService<IAkkaKvNode>, services.GetService<TimeProvider>() ?? TimeProvider.System, null);
    }

    private string ListingLimit() =>
        $"{Node.Value.Limits.RequestsInFlightMax} listings in flight (Limits:RequestsInFlightMax), or connections (Limits:ConnectionsMax)";

    private static string WatcherLimit() => "watchers, which may have three quarters of the connections (Limits:ConnectionsMax)";
}
