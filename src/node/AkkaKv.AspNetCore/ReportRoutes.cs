using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>The report of this node in parts and as a whole, and its repair.</summary>
internal sealed class ReportRoutes(Lazy<IAkkaKvNode> node)
{
    private static readonly string[] ReadMethods = [HttpMethods.Get, HttpMethods.Head];
    private static readonly string[] RepairMethods = [HttpMethods.Get, HttpMethods.Head, HttpMethods.Post];

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPlain("/cluster/members", ReadMethods, RoutePermissions.Operator, MembersAsync);
        routes.MapPlain("/cluster/hints", ReadMethods, RoutePermissions.Operator, HintsAsync);
        routes.MapPlain("/cluster/tombstones", ReadMethods, RoutePermissions.Operator, TombstonesAsync);
        routes.MapPlain("/cluster/report", ReadMethods, RoutePermissions.Operator, ReportAsync);
        routes.MapPlain("/cluster/repair", RepairMethods, RoutePermissions.Operator, RepairAsync);
    }

    private Task MembersAsync(HttpContext context) => WriteReportAsync(
        context, report => new MembersBody(report.Members, report.IsComplete), PlainJson.Bodies.MembersBody);

    private Task HintsAsync(HttpContext context) => WriteReportAsync(
        context,
        report => new HintsBody(
            report.Hints, report.Hints.Sum(hints => hints.Keys), report.Hints.Sum(hints => hints.Bytes), report.IsComplete),
        PlainJson.Bodies.HintsBody);

    private Task TombstonesAsync(HttpContext context) => WriteReportAsync(
        context,
        report => new TombstonesBody(report.Reaping.Dead, report.Reaping.Waiting, report.IsComplete),
        PlainJson.Bodies.TombstonesBody);

    private Task ReportAsync(HttpContext context) => WriteReportAsync(
        context,
        report => new ReportBody(
            report.Members, report.Hints, report.Reaping, report.AntiEntropy, report.Repair, report.Counters, report.IsComplete),
        PlainJson.Bodies.ReportBody);

    private async Task WriteReportAsync<T>(HttpContext context, Func<NodeReport, T> bodyOf, JsonTypeInfo<T> type) =>
        await JsonReply.WriteAsync(context, await node.Value.ReportAsync(context.RequestAborted), bodyOf, type);

    private async Task RepairAsync(HttpContext context)
    {
        bool isStart = HttpMethods.IsPost(context.Request.Method);
        if (isStart && RequestBodies.IsAnnounced(context.Request))
        {
            await ProblemWriter.WriteAsync(context, Problems.UnexpectedBody());
            return;
        }

        var result = isStart
            ? await node.Value.StartRepairAsync(context.RequestAborted)
            : await node.Value.RepairAsync(context.RequestAborted);
        RepairBody BodyOf(RepairStatus status) => RepairBody.Of(status) with { Joined = isStart ? status.Joined : null };
        await JsonReply.WriteAsync(context, result, BodyOf, PlainJson.Bodies.RepairBody, isStart ? 202 : 200);
    }
}
