using AkkaKv.Api;
using AkkaKv.Serving;

namespace AkkaKv.AspNetCore;

/// <summary>Status, plan and changes of the members.</summary>
internal sealed class ChangeRoutes(Lazy<IAkkaKvNode> node)
{
    private static readonly string[] ReadMethods = [HttpMethods.Get, HttpMethods.Head];
    private static readonly string[] ChangesMethods = [HttpMethods.Get, HttpMethods.Head, HttpMethods.Post, HttpMethods.Delete];

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPlain("/cluster/changes", ChangesMethods, RoutePermissions.Members, ChangesAsync);
        routes.MapPlain("/cluster/plan", ReadMethods, RoutePermissions.Members, PlanAsync);
        routes.MapOrder("/cluster/commit", RoutePermissions.Members, StrictJson.Bodies.CommitOrder, CommitAsync);
        routes.MapOrder("/cluster/abort", RoutePermissions.Members, StrictJson.Bodies.AbortOrder, AbortAsync);
        routes.MapOrder("/cluster/without-majority", RoutePermissions.Members, StrictJson.Bodies.MajorityOrder, SetRuleAsync);
    }

    private static async Task AnswerAsync(HttpContext context, string audited, ValueTask<KvResult<ChangeReceipt>> change)
    {
        Caller.Of(context).Audit(context, audited);
        await JsonReply.WriteAsync(
            context, await change, static receipt => new OrderBody(Done: true, receipt.Detail, receipt.Epoch), PlainJson.Bodies.OrderBody);
    }

    private static Task RefuseAsync(HttpContext context, string required) =>
        ProblemWriter.WriteAsync(context, Problems.OrderIncomplete(required));

    private Task ChangesAsync(HttpContext context) =>
        HttpMethods.IsPost(context.Request.Method) ? OrderReader.AnswerAsync(context, StrictJson.Bodies.ChangeOrder, StageAsync)
        : HttpMethods.IsDelete(context.Request.Method) ? OrderReader.AnswerAsync(context, StrictJson.Bodies.ChangeOrder, UnstageAsync)
        : StatusAsync(context);

    private async Task StatusAsync(HttpContext context)
    {
        KvResult<ClusterStatus> status = await node.Value.StatusAsync(context.RequestAborted);
        await JsonReply.WriteAsync(context, status, PlainJson.Bodies.ClusterStatus);
    }

    private Task StageAsync(HttpContext context, ChangeOrder order)
    {
        if (order.Kind is null)
            return RefuseAsync(context, $"\"kind\", one of {string.Join(", ", EnumText.All<ChangeKind>())}");
        if (MissingPartOf(order) is { } missing)
            return RefuseAsync(context, missing);
        if (!EnumText.TryParse(order.Kind, out ChangeKind kind))
            return ProblemWriter.WriteAsync(context, Problems.Of(RequestErrors.UnknownChangeKind(order.Kind)));
        var change = new ClusterChange(kind, NodeOf(order), order.Member, order.Dead) { N = order.N, Datacenters = order.Datacenters };
        return AnswerAsync(context, ChangeAuditText.Stage(change), node.Value.StageAsync(change, context.RequestAborted));
    }

    private Task UnstageAsync(HttpContext context, ChangeOrder order) => MissingPartOf(order) is { } missing
        ? RefuseAsync(context, missing)
        : AnswerAsync(context, ChangeAuditText.Unstage(NodeOf(order)), node.Value.UnstageAsync(NodeOf(order), context.RequestAborted));

    private static string NodeOf(ChangeOrder order) => order.Node ?? order.Member?.Name ?? ClusterChange.AllNodes;

    private static string? MissingPartOf(ChangeOrder order)
    {
        bool isWhole = order.Member is null or { Name: not null, Endpoint: not null, Http: not null, Zone: not null, StoreId: not null };
        if (!isWhole)
            return "a \"member\" whose parts are texts: at least its \"name\"";
        bool isNamed = order.Node is not null || order.Kind == EnumText.Of(ChangeKind.Replicas)
            || (order.Member is not null && order.Kind != EnumText.Of(ChangeKind.Replace));
        return isNamed ? null : "\"node\", the member that changes";
    }

    private async Task PlanAsync(HttpContext context) =>
        await JsonReply.WriteAsync(context, await node.Value.PlanAsync(context.RequestAborted), PlainJson.Bodies.ChangePlanInfo);

    private Task CommitAsync(HttpContext context, CommitOrder order) => order.Epoch is { } epoch
        ? AnswerAsync(context, ChangeAuditText.Commit(epoch), node.Value.CommitAsync(epoch, context.RequestAborted))
        : RefuseAsync(context, "\"epoch\", the epoch of the plan that you have read (GET /cluster/plan)");

    private Task AbortAsync(HttpContext context, AbortOrder order) => order.Dead is { } dead && !dead.Any(string.IsNullOrEmpty)
        ? AnswerAsync(context, ChangeAuditText.Abort(dead), node.Value.AbortAsync(dead, context.RequestAborted))
        : RefuseAsync(context, "in \"dead\" a list of members' names, which may be empty");

    private Task SetRuleAsync(HttpContext context, MajorityOrder order)
    {
        WithoutMajority? choice = EnumText.TryParse(order.Rule, out WithoutMajority named) ? named : null;
        return choice is null && order.Rule != "default"
            ? RefuseAsync(context, "\"rule\", one of refuse, accept, default")
            : AnswerAsync(context, ChangeAuditText.Rule(choice), node.Value.SetWithoutMajorityAsync(choice, context.RequestAborted));
    }
}
