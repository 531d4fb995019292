using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>The routes that list and count the keys of a bucket.</summary>
internal sealed class KeyRoutes(Lazy<IAkkaKvNode> node, TimeProvider clock)
{
    // A longer count is continued by its client, so that no request waits silently.
    private static readonly TimeSpan CountTime = TimeSpan.FromSeconds(1);

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/keys/{bucket}", [HttpMethods.Get], context => AnswerAsync(context, KvQueryScope.List, ListAsync));
        routes.MapMethods("/keys/{bucket}/count", [HttpMethods.Get], context => AnswerAsync(context, KvQueryScope.Count, CountAsync));
    }

    private static Task AnswerAsync(HttpContext context, KvQueryScope scope, Func<HttpContext, KeyQuery, Task> answer)
    {
        if (KvQueryParser.Parse(context.Request.QueryString, scope, out KvQuery query) is { } problem)
            return ProblemWriter.WriteAsync(context, problem);
        KeyQuery? keys = query.Keys! with { Bucket = BucketOf(context.Request) };
        if (query.KeysCursor is { } cursor && (keys = ListCursor.Continue(keys!, cursor)) is null)
            return ProblemWriter.WriteAsync(context, Problems.InvalidQuery("cursor", cursor, CursorText.Required, null));
        if (Caller.Check(context, Permissions.Read, keys!.Bucket, keys.Prefix.Span) is { } refusal)
            return ProblemWriter.WriteAsync(context, refusal);
        return RequestBodies.IsAnnounced(context.Request)
            ? ProblemWriter.WriteAsync(context, Problems.UnexpectedBody())
            : answer(context, keys);
    }

    /// <summary>Routing decodes all characters except the slash, so the error would name a percent sign.</summary>
    public static string BucketOf(HttpRequest request) =>
        ((string)request.RouteValues["bucket"]!).Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads the key of a route that has it in its query, and checks the permissions on it.</summary>
    public static ProblemDocument? ReadKey(HttpContext context, KvQueryScope scope, Permissions needed, out EntryKey key, out KvQuery query)
    {
        ProblemDocument? malformed = KvQueryParser.Parse(context.Request.QueryString, scope, out query);
        key = new EntryKey(BucketOf(context.Request), query.Key);
        return malformed ?? Caller.Check(context, needed, key.Bucket, key.Name.Span)
            ?? (query.Key is null ? Problems.InvalidQuery("key", "missing", "the name of the key", null) : null);
    }

    private async Task ListAsync(HttpContext context, KeyQuery query)
    {
        KvResult<KeyList> page = await node.Value.ListKeysAsync(query, context.RequestAborted);
        ResponseBudget budget = RequestGate.Of(node.Value).Responses;
        using ResponseLease lease = budget.Open();
        if (page.ValueOrDefault is { } keys && !lease.TryHold(keys))
            page = budget.Busy();
        await using ITimer deadline = ResponseBytes.AbortLate(context, bytes: 0, clock);
        await JsonReply.WriteAsync(context, page, KeyListBody.Of, PlainJson.Bodies.KeyListBody);
    }

    // As in a listing, the pages before a failure are a response, and the next request reports the failure if it persists.
    private async Task CountAsync(HttpContext context, KeyQuery query)
    {
        long began = clock.GetTimestamp();
        KeyCount? soFar = null;
        KvResult<KeyCount> result = await node.Value.CountUntilAsync(query, IsEnough, context.RequestAborted);
        await JsonReply.WriteAsync(context, soFar ?? result, KeyCountBody.Of, PlainJson.Bodies.KeyCountBody);

        bool IsEnough(KeyCount count)
        {
            soFar = count;
            return clock.GetElapsedTime(began) >= CountTime;
        }
    }
}

/// <summary>A page of the keys of a bucket.</summary>
internal sealed record KeyListBody(IReadOnlyList<KeyNameBody> Keys, string? NextCursor)
{
    public static KeyListBody Of(KeyList page) => new([.. page.Keys.Select(KeyNameBody.Of)], ListCursor.Of(page));
}

/// <summary>A key as text if its bytes are UTF-8, and as base64 otherwise.</summary>
internal sealed record KeyNameBody(string? Key, byte[]? KeyBase64)
{
    public static KeyNameBody Of(EntryKey key) =>
        StrictText.TryDecode(key.Name.Span, out string? text) ? new(text, null) : new(null, key.Name.ToArray());
}

/// <summary>A count of the keys of a bucket, or a part of it.</summary>
internal sealed record KeyCountBody(long Counted, long Estimate, string? NextCursor)
{
    public static KeyCountBody Of(KeyCount count) => new(count.Counted, count.Estimate, CursorText.Format(count.NextCursor));
}
