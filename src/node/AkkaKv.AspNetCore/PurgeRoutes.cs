using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.AspNetCore;

/// <summary>Starts a purge of all members through this node, and reports its progress.</summary>
internal sealed class PurgeRoutes(RouteServices shared, RouteGate gate)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        RequestDelegate answer = context => gate.AnswerAsync(context, AnswerAsync, ProblemWriter.WriteAsync);
        routes.MapPlain("/cluster/purge", [HttpMethods.Get, HttpMethods.Post], RoutePermissions.Members, answer);
        routes.MapPlain("/cluster/purge/{id}", [HttpMethods.Get], RoutePermissions.Operator, answer);
    }

    private async Task AnswerAsync(HttpContext context)
    {
        bool isStart = HttpMethods.IsPost(context.Request.Method);
        if (isStart && RequestBodies.IsAnnounced(context.Request))
        {
            await ProblemWriter.WriteAsync(context, Problems.UnexpectedBody());
            return;
        }

        if (isStart)
            Caller.Of(context).Audit(context, "purge");
        KvResult<PurgeStatus> result = shared.Node.Value is not IPurger purger
            ? new KvError(KvErrorCode.NotReady, "The program has replaced IAkkaKvNode, so it cannot purge. Use AddAkkaKv().")
            : isStart ? await purger.StartPurgeAsync(context.RequestAborted)
            : await purger.PurgeStatusAsync((string?)context.Request.RouteValues["id"], context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        await JsonReply.WriteAsync(context, result, OverviewJson.Default.PurgeStatus, isStart ? 202 : 200);
    }
}
