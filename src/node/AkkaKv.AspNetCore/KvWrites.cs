using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.Primitives;

namespace AkkaKv.AspNetCore;

/// <summary>PUT, POST and DELETE of an entry.</summary>
internal sealed class KvWrites(
    IAkkaKvNode store, BodyReader bodies, RequestGate gate, WriteWindow window, RefusalPace refusals, TimeProvider clock)
{
    private const string Never = "never";

    private readonly LargeReads reads = new(store, gate.Responses);

    public WriteWindow Window => window;

    public StrongRequests Strong { get; } = new(store, gate, window, clock);

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder))]
    public async ValueTask PutAsync(HttpContext context, EntryKey key, KvQuery query)
    {
        DateTimeOffset? writtenAt = null;
        var problem = ReadHeaders(context.Request.Headers, query, out var seen, out var expiry, out var condition)
            ?? ReadInstant(context.Request.Headers, KvHeaders.OriginalTime, out writtenAt)
            ?? StructuredBodies.ProblemOf(context.Request, query);
        if (problem is not null)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        if (window.IsClosedFor(context.Request.ContentLength ?? 0))
        {
            await RefuseLargeAsync(context);
            refusals.Apply(context);
            return;
        }

        var body = await bodies.ReadAsync(context);
        if (body.Problem is not null)
        {
            await ProblemWriter.WriteAsync(context, body.Problem);
            refusals.Apply(context);
            return;
        }

        try
        {
            bool isStrong = StrongNames.IsStrong(key.Bucket);

            var put = new PutRequest(body.Bytes, context.Request.ContentType, seen, expiry, query.LastWriteWins) { WrittenAt = writtenAt };
            if (!StructuredBodies.Adapt(context.Request, query, put).TryGetValue(out PutRequest? adapted, out KvError? malformed)
                || !Update.AddId(adapted, key, context.Request.Headers[KvHeaders.Id]).TryGetValue(out adapted, out malformed))
                await ProblemWriter.WriteAsync(context, Problems.Of(malformed));
            else if (isStrong)
                await Strong.WriteAsync(context, key, adapted, seen, condition, query.Options);
            else if (condition is not null)
                await WriteIfAsync(context, key, adapted, condition.WriteOf(key, seen, query.Options), query.Options);
            else
                await AnswerAsync(context, await StoreAsync(key, adapted, query.Options, TokenOf(context, adapted)), tagged: true);
            refusals.Apply(context, body.Bytes.Length);
        }
        finally
        {
            gate.Release(body.Reserved);
        }
    }

    public async Task DeleteAsync(HttpContext context, EntryKey key, KvQuery query)
    {
        if (ReadHeaders(context.Request.Headers, query, out var seen, out _, out var condition) is { } problem)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        if (StrongNames.IsStrong(key.Bucket))
        {
            await Strong.WriteAsync(context, key, put: null, seen, condition, query.Options);
            return;
        }

        if (context.Request.Headers.ContainsKey(KvHeaders.Id))
            await ProblemWriter.WriteAsync(context, Problems.Of(RequestId.NotKept));
        else if (condition is not null)
            await WriteIfAsync(context, key, put: null, condition.WriteOf(key, seen, query.Options), query.Options);
        else
            await AnswerAsync(context, await store.DeleteAsync(key, seen, query.Options, context.RequestAborted), tagged: false);
    }

    private async Task WriteIfAsync(HttpContext context, EntryKey key, PutRequest? put, CheckedWrite write, RequestOptions options)
    {
        RequestOptions ifUnchanged = options with { Order = WriteOrder.IfUnchanged };
        KvResult<WriteReceipt> result = await write.RunAsync(
            mode => reads.SummaryAsync(key, options with { Mode = mode }, StreamBudget.TokenOfLargeWork(context)),
            seen => put is null
                ? store.DeleteAsync(key, seen, ifUnchanged, context.RequestAborted)
                : StoreAsync(key, put with { Context = seen }, ifUnchanged, TokenOf(context, put)));
        if (write.Mismatch is { } found)
        {
            context.Response.Headers[KvHeaders.Siblings] = QuorumText.OfCount(found.Count);
            if (found.Count > 0)
                context.Response.Headers.ETag = EntityTags.Of(found);
        }

        await AnswerAsync(context, result, tagged: put is not null);
    }

    /// <summary>Writes a value within the window of large writes.</summary>
    public ValueTask<KvResult<WriteReceipt>> StoreAsync(EntryKey key, PutRequest put, RequestOptions options, CancellationToken ended) =>
        put.Value.Length <= WriteWindow.LargeBytes ? store.PutAsync(key, put, options, ended) : StoreLargeAsync(key, put, options, ended);

    private async ValueTask<KvResult<WriteReceipt>> StoreLargeAsync(
        EntryKey key, PutRequest put, RequestOptions options, CancellationToken ended)
    {
        if (!window.TryEnter(put.Value.Length, out long began))
            return gate.Shed(WriteWindow.Limit);

        // A client that disconnects does not show that the node is slow.
        KvResult<WriteReceipt> result = default;
        try
        {
            return result = await store.PutAsync(key, put, options, ended);
        }
        finally
        {
            window.Leave(put.Value.Length, began, isDone: !WriteWindow.ShowsOverload(result.Error));
        }
    }

    private static CancellationToken TokenOf(HttpContext context, PutRequest put) =>
        put.Value.Length <= RequestGate.SmallBodyBytes ? context.RequestAborted : StreamBudget.TokenOfLargeWork(context);

    private Task RefuseLargeAsync(HttpContext context) => ProblemWriter.WriteAsync(context, Problems.Of(gate.Shed(WriteWindow.Limit)));

    public static Task AnswerAsync(HttpContext context, KvResult<WriteReceipt> result, bool tagged)
    {
        if (!result.TryGetValue(out WriteReceipt? receipt, out KvError? error))
            return ProblemWriter.WriteAsync(context, Problems.Of(error));
        var response = context.Response;
        var headers = response.Headers;
        response.StatusCode = StatusCodes.Status204NoContent;
        if (receipt.Context is { } seen)
            headers[KvHeaders.Context] = seen.ToString();
        headers[KvHeaders.Siblings] = QuorumText.OfCount(receipt.Siblings);
        if (tagged && receipt.Tag is not null)
            headers.ETag = EntityTags.Of(receipt.Tag);
        if (receipt.Quorum is { } quorum)
        {
            headers[KvHeaders.Quorum] = QuorumText.OfWrite(quorum);
            headers[KvHeaders.Coordinator] = quorum.Coordinator;
        }

        if (receipt.Results.IsEmpty)
            return Task.CompletedTask;
        response.StatusCode = StatusCodes.Status200OK;
        (response.ContentType, response.ContentLength) = ("application/json", receipt.Results.Length);
        return response.BodyWriter.WriteAsync(receipt.Results, context.RequestAborted).AsTask();
    }

    private ProblemDocument? ReadHeaders(
        IHeaderDictionary headers, KvQuery query, out CausalContext? seen, out DateTimeOffset? expiry, out WriteCondition? condition)
    {
        (expiry, condition) = (null, null);
        return ReadContext(headers, out seen)
            ?? WriteCondition.Read(headers, out condition)
            ?? CheckHeaders(headers)
            ?? ReadExpiry(headers, query.TimeToLive, out expiry);
    }

    /// <summary>Refuses headers that would have no effect: a condition on time, encodings of the body, and a second content type.</summary>
    private static ProblemDocument? CheckHeaders(IHeaderDictionary headers)
    {
        if (headers.ContentType.Count > 1)
            return Problems.InvalidHeader("Content-Type", headers.ContentType.ToString(), "given once");
        if (headers.IfUnmodifiedSince.Count > 0)
            return Problems.UnsupportedPrecondition("If-Unmodified-Since");
        if (headers.ContentEncoding.Count > 0)
            return Problems.UnsupportedEncoding("Content-Encoding", StatusCodes.Status415UnsupportedMediaType);
        return headers.ContentRange.Count > 0
            ? Problems.UnsupportedEncoding("Content-Range", StatusCodes.Status400BadRequest)
            : null;
    }

    private static ProblemDocument? ReadContext(IHeaderDictionary headers, out CausalContext? seen)
    {
        seen = null;
        if (!headers.TryGetValue(KvHeaders.Context, out StringValues values) || values.Count == 0)
            return null;
        if (values.Count > 1)
            return Problems.InvalidContext($"{values.Count} of them");
        return CausalContext.TryParse(values[0], out seen)
            ? null
            : Problems.InvalidContext($"{values[0]?.Length ?? 0} characters that are none");
    }

    private ProblemDocument? ReadExpiry(IHeaderDictionary headers, TimeSpan? life, out DateTimeOffset? expiry)
    {
        expiry = null;
        var given = headers.TryGetValue(KvHeaders.Expires, out StringValues values) && values.Count > 0;
        if (!given && life is null)
            return null;
        if (given && life is not null)
        {
            return Problems.InvalidQuery(
                "ttl", $"the header {KvHeaders.Expires} as well", "the only place for the expiry", null);
        }

        if (values == Never)
        {
            expiry = DateTimeOffset.MaxValue;
            return null;
        }

        return life is { } duration ? AddLife(duration, out expiry) : ReadInstant(headers, KvHeaders.Expires, out expiry);
    }

    private static ProblemDocument? ReadInstant(IHeaderDictionary headers, string name, out DateTimeOffset? time)
    {
        time = null;
        if (headers[name] is not { Count: > 0 } values)
            return null;
        if (values.Count > 1 || !InstantText.TryParse(values[0] ?? "", out var instant))
        {
            return Problems.InvalidHeader(
                name, values.ToString(), "a time as RFC 1123 or ISO 8601 with its offset, as in 2026-11-22T15:52:17Z");
        }

        time = instant;
        return null;
    }

    private ProblemDocument? AddLife(TimeSpan life, out DateTimeOffset? expiry)
    {
        var now = clock.GetUtcNow() + gate.ClockCorrection;
        expiry = life < DateTimeOffset.MaxValue - now ? now + life : null;
        return expiry is null ? Problems.InvalidQuery("ttl", life.ToString(), "a time before the year 10000", null) : null;
    }
}
