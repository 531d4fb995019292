using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;

namespace AkkaKv.AspNetCore;

/// <summary>Unique ids: issues and decodes them, and leases worker numbers.</summary>
/// <remarks>There is no HEAD, because it would issue ids and discard them.</remarks>
/// <param name="node">The node. Its ids are read for each request, because they change when the node starts or stops.</param>
internal sealed class IdRoutes(Lazy<IAkkaKvNode> node)
{
    private const string CountName = "count";

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/ids/{scheme}", [HttpMethods.Get], NextAsync).WithMetadata(RoutePermissions.Of(Permissions.Ids));
        routes.MapPlain("/ids/snowflake/{id}", [HttpMethods.Get], RoutePermissions.Of(Permissions.Ids), DecodeAsync);
        routes.MapOrder("/ids/workers/lease", RoutePermissions.Of(Permissions.Ids), StrictJson.Bodies.LeaseOrder, LeaseAsync);
        routes.MapOrder("/ids/workers/release", RoutePermissions.Of(Permissions.Ids), StrictJson.Bodies.ReleaseOrder, ReleaseAsync);
    }

    private async Task NextAsync(HttpContext context)
    {
        string name = (string)context.Request.RouteValues["scheme"]!;
        if (!EnumText.TryParse(name, out IdScheme scheme))
            await ProblemWriter.WriteAsync(context, UnknownScheme(name));
        else if (ReadCount(context.Request.Query, out int count) is { } problem)
            await ProblemWriter.WriteAsync(context, problem);
        else
            await WriteAsync(context, scheme, count, await node.Value.Ids.NextAsync(scheme, count, context.RequestAborted));
    }

    private static Task WriteAsync(HttpContext context, IdScheme scheme, int count, KvResult<IdBatch> result)
    {
        context.Response.Headers.CacheControl = "no-store";
        return JsonReply.WriteAsync(context, result, batch => new(scheme, count, batch.Ids, batch.Warning), PlainJson.Bodies.IdsBody);
    }

    private async Task DecodeAsync(HttpContext context)
    {
        string text = (string)context.Request.RouteValues["id"]!;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long id))
        {
            await ProblemWriter.WriteAsync(context, InvalidId(text));
            return;
        }

        KvResult<SnowflakeInfo> result = await node.Value.Ids.DecodeAsync(id, context.RequestAborted);
        await JsonReply.WriteAsync(context, result, BodyOf, PlainJson.Bodies.SnowflakeBody);
    }

    private async Task LeaseAsync(HttpContext context, LeaseOrder order)
    {
        KvResult<ClientLease> result = await node.Value.Ids.LeaseWorkerAsync(order.Holder, order.NowMillis, context.RequestAborted);
        await JsonReply.WriteAsync(context, result, PlainJson.Bodies.ClientLease);
    }

    private async Task ReleaseAsync(HttpContext context, ReleaseOrder order)
    {
        KvResult<ClientRelease> result = await node.Value.Ids.ReleaseWorkerAsync(order.Holder, order.LastMillis, context.RequestAborted);
        await JsonReply.WriteAsync(context, result, PlainJson.Bodies.ClientRelease);
    }

    private static SnowflakeBody BodyOf(SnowflakeInfo info) => new(
        info.Id.ToString(CultureInfo.InvariantCulture),
        info.Time,
        info.Time.ToUnixTimeMilliseconds(),
        info.Datacenter,
        info.Machine,
        info.Sequence);

    private static ProblemDocument? ReadCount(IQueryCollection query, out int count)
    {
        count = 1;
        foreach ((string name, var values) in query)
        {
            if (name != CountName)
                return Problems.UnknownQuery(name, CountName, NearestName.Of(name, [CountName]));
            if (values.Count != 1)
                return Problems.InvalidQuery(name, "given twice", "once", null);
            bool isNumber = int.TryParse(values[0], NumberStyles.None, CultureInfo.InvariantCulture, out count);
            if (!isNumber || count is < 1 or > IIdService.CountMax)
                return Problems.InvalidQuery(name, values[0] ?? "", $"a whole number from 1 to {IIdService.CountMax}", null);
        }

        return null;
    }

    private static ProblemDocument UnknownScheme(string found)
    {
        string? suggestion = NearestName.Of(found, EnumText.All<IdScheme>());
        string allowed = string.Join(", ", EnumText.All<IdScheme>());
        string detail = Problems.Sentence("The id scheme", found, $"one of {allowed}", suggestion);
        return Problems.Refusal("unknown-scheme", "The id scheme does not exist", 404, detail) with
        {
            Found = found,
            Allowed = allowed,
            Suggestion = suggestion,
        };
    }

    private static ProblemDocument InvalidId(string found) => Problems.Refusal(
        "invalid-id", "The id is not valid", 400,
        $"A Snowflake id must be a whole number from 0 to {long.MaxValue}, in decimal digits; found \"{found}\".") with { Found = found };
}
