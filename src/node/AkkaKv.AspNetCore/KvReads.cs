using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Writes;

namespace AkkaKv.AspNetCore;

/// <summary>GET and HEAD of an entry and of its placement.</summary>
internal sealed class KvReads(IKeyValueStore store, INodeDiagnostics diagnostics, ResponseBudget budget, TimeProvider clock)
{
    private readonly LargeReads largeReads = new(store, budget);

    // A stored page must not get this origin's rights when it is opened in a browser.
    private const string Sandbox = "sandbox";

    public ValueTask GetAsync(HttpContext context, EntryKey key, in KvQuery query) =>
        query.Part is null ? GetWholeAsync(context, key, query.Options, query.Sibling) : new(GetPartAsync(context, key, query));

    private Task GetPartAsync(HttpContext context, EntryKey key, in KvQuery query) => query switch
    {
        { Sibling: { } tag } => ProblemWriter.WriteAsync(context, Problems.InvalidQuery("sibling", tag, "absent for a part", null)),
        { IsPage: true } => GetPageAsync(context, key, query.Options with { Part = query.Part, WithoutValues = !query.WithPlainValues }),
        _ => StreamAsync(context, key, query.Options with { WithoutValues = true }, query.Part!.Path, wanted: null),
    };

    public async Task PlacementAsync(HttpContext context, EntryKey key, KvQuery query)
    {
        var result = await diagnostics.PlacementAsync(key, query.Options, context.RequestAborted);
        await JsonReply.WriteAsync(context, result, BodyOf, PlainJson.Bodies.PlacementBody);

        PlacementBody BodyOf(PlacementInfo placement) => new(
            key.Bucket,
            key.NameText,
            Convert.ToBase64String(key.Name.Span),
            $"0x{placement.Hash:x16}",
            placement.Partition,
            placement.Owners,
            placement.Fallbacks);
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder))]
    private async ValueTask GetWholeAsync(HttpContext context, EntryKey key, RequestOptions options, string? wanted)
    {
        // The options let only small objects pass, which the number of requests bounds. A larger one is refused with its size.
        options = HttpMethods.IsHead(context.Request.Method) ? options with { WithoutValues = true } : options;
        var result = await store.GetAsync(key, options, context.RequestAborted);
        if (result.Error is { Code: KvErrorCode.ObjectTooLarge, ObjectBytes: > ResponseBudget.SmallBytes } refused)
            await GetLargeAsync(context, key, options, wanted, refused.ObjectBytes);
        else if (Streams(context, result))
            await StreamAsync(context, key, options, path: null, wanted);
        else
            await AnswerAsync(context, key, result, wanted);
    }

    private async Task GetLargeAsync(HttpContext context, EntryKey key, RequestOptions options, string? wanted, long objectBytes)
    {
        using (ResponseLease lease = budget.Open(hasPlace: true))
        {
            var result = await largeReads.ReadAsync(key, options, objectBytes, lease, StreamBudget.TokenOfLargeWork(context));
            if (!Streams(context, result))
            {
                await using ITimer deadline = ResponseBytes.AbortLate(context, objectBytes, clock);
                await AnswerAsync(context, key, result, wanted);
                return;
            }
        }

        await StreamAsync(context, key, options, path: null, wanted);
    }

    private static bool Streams(HttpContext context, KvResult<EntrySnapshot> read) =>
        read.Error is { Code: KvErrorCode.CollectionTooLarge } && context.Request.Headers[KvHeaders.Stream] != "false";

    // Without a path, the response is that of a whole read.
    private async Task StreamAsync(HttpContext context, EntryKey key, RequestOptions options, string? path, string? wanted)
    {
        using ResponseLease lease = budget.Open(hasPlace: true);
        var opened = await largeReads.OpenAsync(key, path ?? "", options, lease, StreamBudget.TokenOfLargeWork(context));
        try
        {
            if (!opened.TryGetValue(out ValueSnapshot? value, out KvError? error))
                await ProblemWriter.WriteAsync(context, Problems.Of(error));
            else if (path is not null && value is { Kind: PartKind.Absent, Entry.Found: true })
                await ProblemWriter.WriteAsync(context, Problems.PathNotFound());
            else
                await AnswerAsync(context, key, value.Entry, path is null ? wanted : value.Sibling?.Tag, value);
        }
        catch (AkkaKvException)
        {
            // The status has left. Without its last chunk, no client takes the body for the whole value.
            context.Abort();
        }
    }

    private async Task GetPageAsync(HttpContext context, EntryKey key, RequestOptions options)
    {
        using ResponseLease lease = budget.Open(hasPlace: true);
        KvResult<EntrySnapshot> read = await largeReads.PageAsync(key, options, lease, StreamBudget.TokenOfLargeWork(context));
        if (read.ValueOrDefault is not { } entry || (!entry.Found && options.Part!.Snapshot is null))
        {
            await AnswerAsync(context, key, read, wanted: null);
            return;
        }

        SetHeaders(context.Response, entry);
        await (entry.Found && ConditionHeaders.RefusalOfRead(context.Request.Headers, entry.Siblings) is { } refusal
            ? ProblemWriter.WriteAsync(context, refusal)
            : SiblingsWriter.WritePageAsync(context, entry, withValues: !options.WithoutValues));
    }

    private Task AnswerAsync(
        HttpContext context, EntryKey key, KvResult<EntrySnapshot> result, string? wanted, ValueSnapshot? streamed = null)
    {
        if (!result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return ProblemWriter.WriteAsync(context, Problems.Of(error));
        SetHeaders(context.Response, entry);
        if (wanted is not null)
            return WriteWantedAsync(context, entry, wanted, streamed);
        return entry.Siblings.Count switch
        {
            0 when StrongNames.IsStrong(key.Bucket) => ProblemWriter.WriteAsync(context, Problems.Absent()),
            0 => ProblemWriter.WriteNotFoundAsync(context, deleted: entry.Context is not null),
            1 => WriteValueAsync(context, entry.Siblings[0], streamed),
            _ => WriteSiblingsAsync(context, entry, streamed),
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

    private Task WriteValueAsync(HttpContext context, Sibling sibling, ValueSnapshot? streamed)
    {
        if (context.Request.Headers is { IfMatch.Count: > 0 } headers && ConditionHeaders.RefusalOfRead(headers, [sibling]) is { } refusal)
            return ProblemWriter.WriteAsync(context, refusal);
        var response = context.Response;
        var etag = EntityTags.Of(sibling.Tag);
        response.Headers.ETag = etag;
        if (sibling.WrittenAt is { } written)
            response.Headers[KvHeaders.WrittenAt] = InstantText.Format(written);
        if (sibling.ExpiresAt is { } expiry)
            response.Headers[KvHeaders.Expires] = InstantText.Format(expiry);
        if (ConditionHeaders.IsCached(context.Request.Headers.IfNoneMatch, etag))
            return NotModified(response);
        if (sibling.ContentType is null)
            response.Headers[KvHeaders.Untyped] = "true";
        response.ContentType = sibling.ContentType ?? KvHeaders.UnnamedContentType;
        response.Headers.ContentSecurityPolicy = Sandbox;
        bool isStreamed = ReferenceEquals(sibling, streamed?.Sibling);

        // The size of a structured value that is too large to render is an estimate, or unknown.
        bool isUnmeasured = sibling is { ContentType: ContentTypes.Structured, Value.IsEmpty: true }
            && (sibling.ValueBytes == 0 || sibling.ValueBytes > store.Limits.PageBytesMax);
        response.ContentLength = isStreamed || isUnmeasured ? null : sibling.ValueBytes;
        if (HttpMethods.IsHead(context.Request.Method))
            return Task.CompletedTask;
        if (isStreamed)
            return streamed!.CopyToAsync(response.Body, context.RequestAborted);

        // One call for head and body is the fastest way for a small value.
        return sibling.Value.Length <= ResponseBudget.SmallBytes
            ? response.BodyWriter.WriteAsync(sibling.Value, context.RequestAborted).AsTask()
            : ResponseBytes.WriteAsync(response.BodyWriter, sibling.Value, context.RequestAborted).AsTask();
    }

    private Task WriteWantedAsync(HttpContext context, EntrySnapshot entry, string tag, ValueSnapshot? streamed)
    {
        var wanted = entry.Siblings.FirstOrDefault(sibling => sibling.Tag == tag);
        return wanted is null
            ? ProblemWriter.WriteAsync(context, Problems.SiblingNotFound(tag, [.. entry.Siblings.Select(sibling => sibling.Tag)]))
            : WriteValueAsync(context, wanted, streamed);
    }

    private static Task WriteSiblingsAsync(HttpContext context, EntrySnapshot entry, ValueSnapshot? streamed)
    {
        if (ConditionHeaders.RefusalOfRead(context.Request.Headers, entry.Siblings) is { } refusal)
            return ProblemWriter.WriteAsync(context, refusal);
        bool isJson = SiblingsWriter.PrefersJson(context.Request.Headers.Accept);
        var etag = isJson ? EntityTags.OfJson(entry.Siblings) : EntityTags.Of(entry.Siblings);
        (context.Response.Headers.ETag, context.Response.Headers.Vary) = (etag, "Accept");
        if (ConditionHeaders.IsCached(context.Request.Headers.IfNoneMatch, etag))
            return NotModified(context.Response);
        context.Response.StatusCode = StatusCodes.Status300MultipleChoices;
        return SiblingsWriter.WriteAsync(context, entry, etag, isJson, streamed);
    }

    private static Task NotModified(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status304NotModified;
        return Task.CompletedTask;
    }
}
