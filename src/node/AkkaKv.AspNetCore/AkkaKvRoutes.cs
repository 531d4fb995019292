using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>All routes of the HTTP API except those below <c>/kv/</c>.</summary>
internal static class AkkaKvRoutes
{
    /// <summary>The time in which the whole body of a request must arrive.</summary>
    public static readonly TimeSpan BodyTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Concurrent operators' requests. Most of them wait for the same report, which the node makes only once.</summary>
    private const int OperatorRequestsMax = 64;

    /// <summary>Concurrent requests of backups and exports. Each may hold some MiB.</summary>
    private const int BackupRequestsMax = 4;

    /// <summary>Adds the routes.</summary>
    /// <param name="routes">Where to add them.</param>
    /// <param name="node">The node; read at the first request, because the actor system may start later than the routes.</param>
    /// <param name="guard">Protects all routes of the group, including those that are added later.</param>
    /// <param name="mapMore">Adds operators' routes of the program.</param>
    /// <param name="moreIdeas">Requests that the welcome page shows beside those of this project.</param>
    public static void Map(
        RouteGroupBuilder routes,
        Lazy<IAkkaKvNode> node,
        Lazy<RequestGuard> guard,
        Action<IEndpointRouteBuilder> mapMore,
        params IReadOnlyList<string> moreIdeas)
    {
        RequestBodies.RefuseInReads(routes);
        RequestGuard.Protect(routes, guard);
        HttpMetrics.Measure(routes, node);
        new SecurityRoutes(node).Map(routes);
        var cluster = new ClusterRoutes(node, guard, moreIdeas);
        cluster.MapProbes(routes);
        RouteGroupBuilder operators = routes.MapGroup("");
        cluster.Map(operators);
        new ReportRoutes(node).Map(operators);
        new ChangeRoutes(node).Map(operators);
        new JoinRoute(node).Map(operators);
        mapMore(operators.MapGroup("").WithMetadata(RoutePermissions.Operator));
        new RouteGate(static () => OperatorRequestsMax, OperatorLimit, Count, isForClients: false) { AdmitsReserve = true }
            .Guard(operators);
        RouteGroupBuilder backups = routes.MapGroup("");
        new BackupRoutes(node).Map(backups);
        new RouteGate(static () => BackupRequestsMax, BackupLimit, Count, isForClients: false).Guard(backups);
        RouteGroupBuilder ids = routes.MapGroup("");
        new IdRoutes(node).Map(ids);
        new RouteGate(() => node.Value.Limits.RequestsInFlightMax, ClientLimit, Count, isForClients: true).Guard(ids);

        void Count() => node.Value.CountShedRequest();
    }

    /// <summary>Adds the routes that concern many keys: batches, listings, counts, their owners and watches.</summary>
    public static void MapManyKeys(IEndpointRouteBuilder routes, RouteServices shared)
    {
        (Lazy<IAkkaKvNode> node, Lazy<KvEndpoint> entries, TimeProvider clock) = (shared.Node, shared.Entries, shared.Clock);
        routes = routes.MapGroup("").WithMetadata(RoutePermissions.ByHandler);
        routes.MapPost("/batch/get", context => entries.Value.AnswerBatchAsync(context, KvTargetKind.BatchGet));
        routes.MapPost("/batch/put", context => entries.Value.AnswerBatchAsync(context, KvTargetKind.BatchPut));
        routes.MapPost("/batch/delete", context => entries.Value.AnswerBatchAsync(context, KvTargetKind.BatchDelete));
        routes.MapPost("/strong", context => entries.Value.AnswerBatchAsync(context, KvTargetKind.Strong));
        RouteGroupBuilder listings = routes.MapGroup("");
        new KeyRoutes(node, clock).Map(listings);
        new BucketRoutes(node).Map(listings);
        shared.Listings.Guard(listings);
        RouteGroupBuilder routing = routes.MapGroup("");
        new RoutingRoute(node, clock, shared.RedisPort).Map(routing);
        new StreamRoutes(node).Map(routing);
        new RouteGate(() => node.Value.Limits.RequestsInFlightMax, ClientLimit, shared.CountShed, isForClients: true).Guard(routing);
        RouteGroupBuilder watches = routes.MapGroup("");
        new WatchRoutes(node, shared.Stopping).Map(watches);
        shared.Watchers.Guard(watches);
    }

    private static string OperatorLimit() => $"{OperatorRequestsMax} operators' requests in flight";

    private static string BackupLimit() => $"{BackupRequestsMax} requests of backups and exports in flight";

    private static string ClientLimit() => "requests in flight (Limits:RequestsInFlightMax, Limits:ConnectionsMax)";
}
