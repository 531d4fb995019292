using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Writes;
using Microsoft.Extensions.Primitives;

namespace AkkaKv.AspNetCore;

/// <summary>PUT, POST and DELETE of an entry.</summary>
internal sealed class KvWrites(EntryWrites writes, BodyReader bodies, RequestGate gate, RefusalPace refusals, TimeProvider clock)
{
    private const string Never = "never";

    private readonly StrongRequests strong = new(writes, gate, clock);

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

        if (writes.Window.IsClosedFor(context.Request.ContentLength ?? 0))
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
            var put = new PutRequest(body.Bytes, context.Request.ContentType, seen, expiry, query.LastWriteWins) { WrittenAt = writtenAt };
            if (!StructuredBodies.Adapt(context.Request, query, put).TryGetValue(out PutRequest? adapted, out KvError? malformed)
                || !Update.AddId(adapted, key, context.Request.Headers[KvHeaders.Id]).TryGetValue(out adapted, out malformed))
                await ProblemWriter.WriteAsync(context, Problems.Of(malformed));
            else
                await WriteAsync(context, new EntryWrite(key, adapted, seen, condition), query.Options);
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
            await ProblemWriter.WriteAsync(context, problem);
        else if (context.Request.Headers.ContainsKey(KvHeaders.Id) && !StrongNames.IsStrong(key.Bucket))
            await ProblemWriter.WriteAsync(context, Problems.Of(RequestId.NotKept));
        else
            await WriteAsync(context, new EntryWrite(key, Put: null, seen, condition), query.Options);
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder))]
    private async ValueTask WriteAsync(HttpContext context, EntryWrite write, RequestOptions options)
    {
        if (StrongNames.IsStrong(write.Key.Bucket))
            await strong.WriteAsync(context, write, options);
        else
            await AnswerAsync(context, await writes.WriteAsync(write, options, TokenOf(context, write)), tagged: write.Put is not null);
    }

    // The read of a condition may load a large value.
    private static CancellationToken TokenOf(HttpContext context, EntryWrite write) =>
        write.Condition is not null || write.Put?.Value.Length > RequestGate.SmallBodyBytes
            ? StreamBudget.TokenOfLargeWork(context)
            : context.RequestAborted;

    private Task RefuseLargeAsync(HttpContext context) => ProblemWriter.WriteAsync(context, Problems.Of(gate.Shed(WriteWindow.Limit)));

    /// <summary>After a failed condition the response also has the headers of the values that were found.</summary>
    public static ProblemDocument ProblemOf(HttpContext context, KvError error)
    {
        if (error.Tags is { } found)
            context.Response.Headers[KvHeaders.Siblings] = QuorumText.OfCount(found.Count);
        if (error.Tags is { Count: > 0 })
            context.Response.Headers.ETag = EntityTags.Of(error.Tags);
        return Problems.Of(error);
    }

    public static Task AnswerAsync(HttpContext context, KvResult<WriteReceipt> result, bool tagged)
    {
        if (!result.TryGetValue(out WriteReceipt? receipt, out KvError? error))
            return ProblemWriter.WriteAsync(context, ProblemOf(context, error));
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
            ?? ConditionHeaders.Read(headers, out condition)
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
