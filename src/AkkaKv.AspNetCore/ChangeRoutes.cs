using AkkaKv.Api;
using AkkaKv.Serving;

namespace AkkaKv.AspNetCore;

/// <summary>Status, plan and changes of the members.</summary>
internal sealed class ChangeRoutes(Lazy<IAkkaKvNode> node)
{
    private static readonly string[] ReadMethods = [HttpMethods.Get, HttpMethods.Head];
    private static readonly string[] ChangesMethods = [HttpMethods.Get, HttpMethods.Head, HttpMethods.Post, HttpMethods.Delete];
    private static readonly string[] PostMethods = [HttpMethods.Post];

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPlain("/cluster/changes", ChangesMethods, RoutePermissions.Members, ChangesAsync);
        routes.MapPlain("/cluster/plan", ReadMethods, RoutePermissions.Members, PlanAsync);
        routes.MapPlain("/cluster/commit", PostMethods, RoutePermissions.Members, CommitAsync);
        routes.MapPlain("/cluster/abort", PostMethods, RoutePermissions.Members, AbortAsync);
        routes.MapPlain("/cluster/without-majority", PostMethods, RoutePermissions.Members, SetRuleAsync);
    }

    private static async Task AnswerAsync(HttpContext context, string audited, ValueTask<KvResult<ChangeReceipt>> change)
    {
        Caller.Of(context).Audit(context, audited);
        await JsonReply.WriteAsync(
            context, await change, static receipt => new OrderBody(Done: true, receipt.Detail, receipt.Epoch), PlainJson.Bodies.OrderBody);
    }

    private Task ChangesAsync(HttpContext context)
    {
        if (HttpMethods.IsPost(context.Request.Method))
            return StageAsync(context);
        return HttpMethods.IsDelete(context.Request.Method) ? UnstageAsync(context) : StatusAsync(context);
    }

    private async Task StatusAsync(HttpContext context)
    {
        KvResult<ClusterStatus> status = await node.Value.StatusAsync(context.RequestAborted);
        await JsonReply.WriteAsync(context, status, ChangesBody.Of, PlainJson.Bodies.ChangesBody);
    }

    private async Task StageAsync(HttpContext context)
    {
        var (order, problem) = await OrderReader.ReadAsync(context, StrictJson.Bodies.ChangeOrder);
        problem ??= ProblemOf(order!);
        ChangeKind kind = default;
        if (problem is null && !EnumText.TryParse(order!.Kind, out kind))
            problem = Problems.Of(RequestErrors.UnknownChangeKind(order.Kind!));
        if (problem is not null)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        var change = new ClusterChange(kind, NodeOf(order!), order!.Member, order.Dead) { N = order.N, Datacenters = order.Datacenters };
        await AnswerAsync(context, ChangeAuditText.Stage(change), node.Value.StageAsync(change, context.RequestAborted));
    }

    private async Task UnstageAsync(HttpContext context)
    {
        var (order, problem) = await OrderReader.ReadAsync(context, StrictJson.Bodies.ChangeOrder);
        problem ??= ProblemOfParts(order!);
        string? name = order is null ? null : NodeOf(order);
        if (problem is not null)
            await ProblemWriter.WriteAsync(context, problem);
        else
            await AnswerAsync(context, ChangeAuditText.Unstage(name!), node.Value.UnstageAsync(name!, context.RequestAborted));
    }

    private static string NodeOf(ChangeOrder order) => order.Node ?? order.Member?.Name ?? ClusterChange.AllNodes;

    private static ProblemDocument? ProblemOf(ChangeOrder order) => order.Kind is null
        ? Problems.OrderIncomplete($"\"kind\", one of {string.Join(", ", EnumText.All<ChangeKind>())}")
        : ProblemOfParts(order);

    private static ProblemDocument? ProblemOfParts(ChangeOrder order)
    {
        bool isWhole = order.Member is null or { Name: not null, Endpoint: not null, Http: not null, Zone: not null, StoreId: not null };
        if (!isWhole)
            return Problems.OrderIncomplete("a \"member\" whose parts are texts: at least its \"name\"");
        bool isNamed = order.Node is not null || order.Kind == EnumText.Of(ChangeKind.Replicas)
            || (order.Member is not null && order.Kind != EnumText.Of(ChangeKind.Replace));
        return isNamed ? null : Problems.OrderIncomplete("\"node\", the member that changes");
    }

    private async Task PlanAsync(HttpContext context)
    {
        if ((await node.Value.PlanAsync(context.RequestAborted)).TryGetValue(out ChangePlanInfo? plan, out KvError? error))
            await JsonReply.WriteAsync(context, 200, plan, PlainJson.Bodies.ChangePlanInfo);
        else
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
    }

    private async Task CommitAsync(HttpContext context)
    {
        var (order, problem) = await OrderReader.ReadAsync(context, StrictJson.Bodies.CommitOrder);
        if (problem is null && order!.Epoch is null)
            problem = Problems.OrderIncomplete("\"epoch\", the epoch of the plan that you have read (GET /cluster/plan)");
        if (problem is not null)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        long epoch = order!.Epoch!.Value;
        await AnswerAsync(context, ChangeAuditText.Commit(epoch), node.Value.CommitAsync(epoch, context.RequestAborted));
    }

    private async Task AbortAsync(HttpContext context)
    {
        var (order, problem) = await OrderReader.ReadAsync(context, StrictJson.Bodies.AbortOrder);
        var dead = order?.Dead;
        if (problem is null && dead?.All(name => !string.IsNullOrEmpty(name)) != true)
            problem = Problems.OrderIncomplete("in \"dead\" a list of members' names, which may be empty");
        if (problem is not null)
            await ProblemWriter.WriteAsync(context, problem);
        else
            await AnswerAsync(context, ChangeAuditText.Abort(dead!), node.Value.AbortAsync(dead, context.RequestAborted));
    }

    private async Task SetRuleAsync(HttpContext context)
    {
        var (order, problem) = await OrderReader.ReadAsync(context, StrictJson.Bodies.MajorityOrder);
        WithoutMajority? choice = EnumText.TryParse(order?.Rule, out WithoutMajority named) ? named : null;
        if (problem is null && choice is null && order!.Rule != "default")
            problem = Problems.OrderIncomplete("\"rule\", one of refuse, accept, default");
        await (problem is not null
            ? ProblemWriter.WriteAsync(context, problem)
            : AnswerAsync(context, $"without majority: {order!.Rule}", node.Value.SetWithoutMajorityAsync(choice, context.RequestAborted)));
    }
}
