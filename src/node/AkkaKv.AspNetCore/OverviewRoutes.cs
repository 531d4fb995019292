using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Security;
using AkkaKv.Security.Access;
using AkkaKv.Serving.Overview;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.AspNetCore;

/// <summary>The routes of the dashboard, which reach all members through this node. See docs/operating/monitoring.md.</summary>
internal sealed class OverviewRoutes(RouteServices shared)
{
    /// <summary>Concurrent requests of each kind: streams, operators' requests, and looks at replicas.</summary>
    public const int RequestsMax = 16;

    // The largest configuration in Base64.
    private const int RefoundBytesMax = 700 << 10;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private KvResult<IClusterObserver> Observer => (shared.Node.Value as IObservedNode)?.Observer
        ?? new KvError(KvErrorCode.NotReady, "The program has replaced IAkkaKvNode, so it has no overview. Use AddAkkaKv().");

    /// <summary>Adds the routes and the dashboard's files.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        // A stream must not occupy a connection that is reserved for operators.
        (RouteGate streams, RouteGate operators) = (GateOf("open dashboards", true), GateOf("requests for other members", false));
        routes.MapPlain("/cluster/overview", [HttpMethods.Get], RoutePermissions.Operator, context => WatchRoutes.IsStream(context.Request)
            ? streams.AnswerAsync(context, StreamAsync, ProblemWriter.WriteAsync)
            : operators.AnswerAsync(context, OnceAsync, ProblemWriter.WriteAsync)).WithMetadata(this);
        operators.Guard(routes.MapPlain("/cluster/history", [HttpMethods.Get], RoutePermissions.Operator, HistoryAsync));
        GateOf("requests for replicas", isForClients: true)
            .Guard(routes.MapGet("/cluster/replicas/{bucket}", ReplicasAsync).WithMetadata(RoutePermissions.ByHandler));
        MapAction(HttpMethods.Post, "repair", RoutePermissions.Operator, MemberAction.Repair);
        MapAction(HttpMethods.Post, "drain", RoutePermissions.Members, MemberAction.Drain);
        MapAction(HttpMethods.Delete, "drain", RoutePermissions.Members, MemberAction.EndDrain);
        routes.MapPlain(
            "/cluster/refound",
            [HttpMethods.Get, HttpMethods.Post],
            RoutePermissions.Members,
            context => operators.AnswerAsync(context, RefoundAsync, ProblemWriter.WriteAsync));
        new PurgeRoutes(shared, operators).Map(routes);
        routes.MapPlain("/security/session", [HttpMethods.Get], RoutePermissions.Public, SessionAsync);
        DashboardFiles.Map(routes, shared.CountShed);

        void MapAction(string method, string name, RoutePermissions needed, MemberAction action) => routes.MapPlain(
            $"/cluster/members/{{member}}/{name}",
            [method],
            needed,
            context => operators.AnswerAsync(context, admitted => ActAsync(admitted, action), ProblemWriter.WriteAsync));
    }

    /// <summary>The dashboard sends a header that an EventSource cannot send. It shows an error, and reconnects by itself.</summary>
    public static bool MayBeEventSource(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<OverviewRoutes>() is not null
        && WatchRoutes.IsStream(context.Request) && context.Request.Headers.XRequestedWith.Count == 0;

    private static Task ReplyAsync<T>(HttpContext context, KvResult<T> result, JsonTypeInfo<T> type)
        where T : class
    {
        context.Response.Headers.CacheControl = "no-store";
        return JsonReply.WriteAsync(context, result, type);
    }

    private RouteGate GateOf(string kind, bool isForClients) =>
        new(static () => RequestsMax, () => $"{RequestsMax} {kind}", shared.CountShed, isForClients);

    // The permissions are read after each overview, because a stream may outlast them.
    private async Task<KvResult<ClusterOverview>> OverviewAsync(HttpContext context, CancellationToken ended)
    {
        if (!Observer.TryGetValue(out IClusterObserver? observer, out KvError? error)
            || !(await observer.OverviewAsync(ended)).TryGetValue(out ClusterOverview? overview, out error))
            return error;
        return Caller.Of(context).Principal is { } user && user.Has(Permissions.Operator) ? overview.VisibleTo(user) : AccessErrors.Ended;
    }

    private async Task OnceAsync(HttpContext context) =>
        await ReplyAsync(context, await OverviewAsync(context, context.RequestAborted), OverviewJson.Default.ClusterOverview);

    // The next overview is made only after the last one is sent, so nothing queues up for a slow client.
    private async Task StreamAsync(HttpContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, shared.Stopping);
        using var ticks = new PeriodicTimer(Interval, shared.Clock);
        KvError? error;
        try
        {
            while ((await OverviewAsync(context, ended.Token)).TryGetValue(out ClusterOverview? overview, out error))
            {
                await WriteEventAsync(context.Response, overview, ended.Token);
                await ticks.WaitForNextTickAsync(ended.Token);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            error = new KvError(KvErrorCode.NotReady, "The node is stopping. Use another node.", Retryable: true);
        }

        // A stream just ends. Its client connects again, and gets the error then.
        if (!context.Response.HasStarted)
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
    }

    private static async Task WriteEventAsync(HttpResponse response, ClusterOverview overview, CancellationToken ended)
    {
        if (!response.HasStarted)
        {
            (response.ContentType, response.Headers.CacheControl) = (WatchRoutes.EventStream, "no-store");
            response.Headers["X-Accel-Buffering"] = "no";
            response.HttpContext.Features.GetRequiredFeature<IHttpResponseBodyFeature>().DisableBuffering();
        }

        await response.WriteAsync("data: ", ended);
        await JsonSerializer.SerializeAsync(response.Body, overview, OverviewJson.Default.ClusterOverview, ended);
        await response.WriteAsync("\n\n", ended);
    }

    private async Task HistoryAsync(HttpContext context)
    {
        var history = Observer.TryGetValue(out var observer, out var error) ? await observer.HistoryAsync() : error;
        await ReplyAsync(context, history, MemberJson.Default.LoadHistory);
    }

    private async Task ReplicasAsync(HttpContext context)
    {
        if (KeyRoutes.ReadKey(context, KvQueryScope.Placement, Permissions.Read, out EntryKey key, out KvQuery query) is { } refusal)
        {
            await ProblemWriter.WriteAsync(context, refusal);
            return;
        }

        var replicas = Observer.TryGetValue(out var observer, out var error) ? await observer.ReplicasAsync(key, query.Options) : error;
        await ReplyAsync(context, replicas, MemberJson.Default.KeyReplicas);
    }

    private async Task ActAsync(HttpContext context, MemberAction action)
    {
        if (RequestBodies.IsAnnounced(context.Request))
        {
            await ProblemWriter.WriteAsync(context, Problems.UnexpectedBody());
            return;
        }

        string member = (string)context.Request.RouteValues["member"]!;
        Caller.Of(context).Audit(context, member);
        var receipt = Observer.TryGetValue(out var observer, out var error) ? await observer.ActAsync(member, action) : error;
        await ReplyAsync(context, receipt, OverviewJson.Default.ActionReceipt);
    }

    private async Task RefoundAsync(HttpContext context)
    {
        (RefoundOrder? order, ProblemDocument? problem) = HttpMethods.IsPost(context.Request.Method)
            ? await OrderReader.ReadAsync(context, OverviewJson.Default.RefoundOrder, RefoundBytesMax)
            : default;
        if (problem is not null)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        if (order is not null)
            Caller.Of(context).Audit(context, "found the cluster again");
        KvResult<RefoundState> state = !Observer.TryGetValue(out var observer, out var error) ? error
            : order is null ? await observer.Refounder.StateAsync(context.RequestAborted)
            : await observer.Refounder.AdoptAsync(order, context.RequestAborted);
        await ReplyAsync(context, state, OverviewJson.Default.RefoundState);
    }

    private async Task SessionAsync(HttpContext context)
    {
        Principal? user = await shared.Guard.Value.PrincipalOfAsync(context);
        var session = new SessionBody(
            shared.Node.Value.Access is { RequiresLogin: true },
            user?.Name,
            [.. user?.Grants.Select(static grant => $"{grant}") ?? []],
            [.. Enum.GetValues<Permissions>().Where(one => one != Permissions.None && user?.Has(one) == true).Select(EnumText.Of)]);
        await ReplyAsync<SessionBody>(context, session, PlainJson.Bodies.SessionBody);
    }
}

/// <summary>The user of a request, if it has one. The permissions are those that hold for all buckets.</summary>
internal sealed record SessionBody(bool RequiresLogin, string? User, IReadOnlyList<string> Grants, IReadOnlyList<string> Permissions);
