using AkkaKv.Api;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>GET and HEAD of an entry and of its placement.</summary>
internal sealed class KvReads(IKeyValueStore store, INodeDiagnostics diagnostics, ResponseBudget budget, TimeProvider clock)
{
    private readonly LargeReads largeReads = new(store, budget);

    // A stored page must not get this origin's rights when it is opened in a browser.
    private const string Sandbox = "sandbox";

    public async Task GetAsync(HttpContext context, EntryKey key, KvQuery query)
    {
        // The options let only small objects pass, which the number of requests bounds. A larger one is refused with its size.
        RequestOptions options = HttpMethods.IsHead(context.Request.Method) ? query.Options with { WithoutValues = true } : query.Options;
        var result = await store.GetAsync(key, options, context.RequestAborted);
        if (result.Error is { Code: KvErrorCode.ObjectTooLarge, ObjectBytes: > ResponseBudget.SmallBytes } refused)
            await GetLargeAsync(context, key, options, query.Sibling, refused.ObjectBytes);
        else
            await AnswerAsync(context, key, result, query.Sibling);
    }

    public async Task PlacementAsync(HttpContext context, EntryKey key, KvQuery query)
    {
        var result = await diagnostics.PlacementAsync(key, query.Options, context.RequestAborted);
        if (!result.TryGetValue(out PlacementInfo? placement, out KvError? error))
        {
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
            return;
        }

        var body = new PlacementBody(
            key.Bucket,
            key.NameText,
            Convert.ToBase64String(key.Name.Span),
            $"0x{placement.Hash:x16}",
            placement.Partition,
            placement.Owners,
            placement.Fallbacks);
        await JsonReply.WriteAsync(context, 200, body, PlainJson.Bodies.PlacementBody);
    }

    private async Task GetLargeAsync(HttpContext context, EntryKey key, RequestOptions options, string? wanted, long objectBytes)
    {
        using ResponseLease lease = budget.Open();
        var result = await largeReads.ReadAsync(key, options, objectBytes, lease, StreamBudget.TokenOfLargeWork(context));
        await using ITimer deadline = ResponseBytes.AbortLate(context, objectBytes, clock);
        await AnswerAsync(context, key, result, wanted);
    }

    private static Task AnswerAsync(HttpContext context, EntryKey key, KvResult<EntrySnapshot> result, string? wanted)
    {
        if (!result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return ProblemWriter.WriteAsync(context, Problems.Of(error));
        SetHeaders(context.Response, entry);
        if (wanted is not null)
            return WriteWantedAsync(context, entry, wanted);
        return entry.Siblings.Count switch
        {
            0 when StrongNames.IsStrong(key.Bucket) => ProblemWriter.WriteAsync(context, Problems.Absent()),
            0 => ProblemWriter.WriteNotFoundAsync(context, deleted: entry.Context is not null),
            1 => WriteValueAsync(context, entry.Siblings[0]),
            _ => WriteSiblingsAsync(context, entry),
        };
    }

    private static void SetHeaders(HttpResponse response, EntrySnapshot entry)
    {
        var headers = response.Headers;

        // Otherwise a browser keeps a 300 without a limit. With this it asks each time, and the ETag saves the body.
        headers.CacheControl = "no-cache";
        if (entry.Context is { } seen)
            headers[KvHeaders.Context] = seen.ToString();
        headers[KvHeaders.Siblings] = QuorumText.OfCount(entry.Siblings.Count);
        if (entry.Quorum is not { } quorum)
            return;
        headers[KvHeaders.Quorum] = QuorumText.OfRead(quorum);
        headers[KvHeaders.Coordinator] = quorum.Coordinator;
    }

    private static Task WriteValueAsync(HttpContext context, Sibling sibling)
    {
        var response = context.Response;
        var etag = EntityTags.Of(sibling.Tag);
        response.Headers.ETag = etag;
        if (sibling.WrittenAt is { } written)
            response.Headers[KvHeaders.WrittenAt] = InstantText.Format(written);
        if (sibling.ExpiresAt is { } expiry)
            response.Headers[KvHeaders.Expires] = InstantText.Format(expiry);
        if (EntityTags.Matches(context.Request.Headers.IfNoneMatch, etag))
            return NotModified(response);
        if (sibling.ContentType is null)
            response.Headers[KvHeaders.Untyped] = "true";
        response.ContentType = sibling.ContentType ?? KvHeaders.UnnamedContentType;
        response.Headers.ContentSecurityPolicy = Sandbox;
        response.ContentLength = sibling.ValueBytes;
        if (HttpMethods.IsHead(context.Request.Method))
            return Task.CompletedTask;

        // One call for head and body is the fastest way for a small value.
        return sibling.Value.Length <= ResponseBudget.SmallBytes
            ? response.BodyWriter.WriteAsync(sibling.Value, context.RequestAborted).AsTask()
            : ResponseBytes.WriteAsync(response.BodyWriter, sibling.Value, context.RequestAborted).AsTask();
    }

    private static Task WriteWantedAsync(HttpContext context, EntrySnapshot entry, string tag)
    {
        var wanted = entry.Siblings.FirstOrDefault(sibling => sibling.Tag == tag);
        return wanted is null
            ? ProblemWriter.WriteAsync(context, Problems.SiblingNotFound(tag, [.. entry.Siblings.Select(sibling => sibling.Tag)]))
            : WriteValueAsync(context, wanted);
    }

    private static Task WriteSiblingsAsync(HttpContext context, EntrySnapshot entry)
    {
        bool isJson = SiblingsWriter.PrefersJson(context.Request.Headers.Accept);
        var etag = isJson ? EntityTags.OfJson(entry.Siblings) : EntityTags.Of(entry.Siblings);
        (context.Response.Headers.ETag, context.Response.Headers.Vary) = (etag, "Accept");
        if (EntityTags.Matches(context.Request.Headers.IfNoneMatch, etag))
            return NotModified(context.Response);
        context.Response.StatusCode = StatusCodes.Status300MultipleChoices;
        return SiblingsWriter.WriteAsync(context, entry, etag, isJson);
    }

    private static Task NotModified(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status304NotModified;
        return Task.CompletedTask;
    }
}
