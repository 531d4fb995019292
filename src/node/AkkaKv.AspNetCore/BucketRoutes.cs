using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>The routes that list, configure and empty buckets.</summary>
internal sealed class BucketRoutes(Lazy<IAkkaKvNode> node)
{
    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPlain("/buckets", [HttpMethods.Get], RoutePermissions.ByHandler, ListAsync);
        routes.MapPlain("/buckets/{bucket}", [HttpMethods.Get], RoutePermissions.ByHandler, GetAsync);
        string[] changes = [HttpMethods.Put, HttpMethods.Patch, HttpMethods.Delete];
        routes.MapPlain("/buckets/{bucket}/settings", changes, RoutePermissions.ByHandler, ConfigureAsync);
        routes.MapMethods("/buckets/{bucket}/keys", [HttpMethods.Delete], EmptyAsync);
    }

    private static Task ReplyAsync(HttpContext context, KvResult<BucketReceipt> result) =>
        JsonReply.WriteAsync(context, result, PlainJson.Bodies.BucketReceipt);

    private static ProblemDocument? RefuseBody(HttpContext context) =>
        RequestBodies.IsAnnounced(context.Request) ? Problems.UnexpectedBody() : null;

    private static async Task<(BucketSettings?, ProblemDocument?)> ReadSettingsAsync(HttpContext context)
    {
        (ReadOnlyMemory<byte> body, ProblemDocument? problem) = await OrderReader.ReadBytesAsync(context);
        (BucketSettings? read, problem) = problem is null ? OrderReader.Parse(body, StrictJson.Bodies.BucketSettings) : (null, problem);
        return (HttpMethods.IsPut(context.Request.Method) ? read?.AsWhole() : read?.AsPatch(body.Span), problem);
    }

    private async Task ListAsync(HttpContext context) => await JsonReply.WriteAsync(
        context,
        await node.Value.Buckets.ListAsync(context.RequestAborted),
        all => new BucketList([.. BucketAccess.VisibleOf(context, all)]),
        PlainJson.Bodies.BucketList);

    private async Task GetAsync(HttpContext context)
    {
        string bucket = KeyRoutes.BucketOf(context.Request);
        if (BucketAccess.CheckGet(context, bucket) is { } refusal)
        {
            await ProblemWriter.WriteAsync(context, refusal);
            return;
        }

        KvResult<BucketInfo> result = await node.Value.Buckets.GetAsync(bucket, context.RequestAborted);
        await JsonReply.WriteAsync(context, result, PlainJson.Bodies.BucketInfo);
    }

    private async Task ConfigureAsync(HttpContext context)
    {
        string bucket = KeyRoutes.BucketOf(context.Request);
        (BucketSettings? settings, ProblemDocument? problem) = BucketAccess.CheckConfigure(context, bucket) is { } refusal ? (null, refusal)
            : HttpMethods.IsDelete(context.Request.Method) ? (null, RefuseBody(context))
            : await ReadSettingsAsync(context);
        if (problem is not null)
            await ProblemWriter.WriteAsync(context, problem);
        else
            await ReplyAsync(context, await BucketAccess.ConfigureAsync(context, node.Value, bucket, settings));
    }

    private async Task EmptyAsync(HttpContext context)
    {
        string bucket = KeyRoutes.BucketOf(context.Request);
        ProblemDocument? malformed = KvQueryParser.Parse(context.Request.QueryString, KvQueryScope.Batch, out KvQuery query);
        if ((malformed ?? BucketAccess.CheckEmpty(context, bucket) ?? RefuseBody(context)) is { } problem)
            await ProblemWriter.WriteAsync(context, problem);
        else
            await ReplyAsync(context, await BucketAccess.EmptyAsync(context, node.Value, bucket, query.Options));
    }
}
