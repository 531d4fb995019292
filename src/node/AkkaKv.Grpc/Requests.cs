using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.AspNetCore;
using AkkaKv.Serving.Writes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Net.Http.Headers;

namespace AkkaKv.Grpc;

/// <summary>Converts requests to the types of the API. The methods throw an <see cref="RpcException"/> for an invalid field.</summary>
internal static class Requests
{
    // The rest of the time is for the response, so that the client learns the outcome before its deadline.
    private const double DeadlineShare = 0.9;

    public static EntryKey KeyOf(V1.Key? key) => key is null ? throw Invalid("The key is missing.") : new(key.Bucket, key.Name.Memory);

    public static RequestOptions OptionsOf(V1.Options? given, ServerCallContext context)
    {
        RequestOptions options = given is null ? RequestOptions.Default : new(
            given.HasN ? given.N : null,
            given.HasR ? given.R : null,
            given.HasW ? given.W : null,
            given.HasStrict ? given.Strict ? QuorumMode.Strict : QuorumMode.Sloppy : null,
            DurationOf("timeout", given.Timeout))
        {
            Order = (WriteOrder)given.Order,
        };

        // The library has computed the deadline with the system's clock.
        TimeSpan left = (context.Deadline - TimeProvider.System.GetUtcNow().UtcDateTime) * DeadlineShare;
        if (left <= TimeSpan.Zero)
            throw CallErrors.ExceptionOf(CallErrors.Late);
        return left < (options.Timeout ?? CallState.Of(context).Node.Limits.RequestTimeout) ? options with { Timeout = left } : options;
    }

    public static BatchPut PutOf(V1.PutRequest put, DateTimeOffset now)
    {
        bool? replaces = put.HasLastWriteWins ? put.LastWriteWins : null;
        return new(KeyOf(put.Key), new(put.Value.Memory, OrNull(put.ContentType), ContextOf(put.Context), ExpiryOf(put, now), replaces));
    }

    public static BatchDelete DeleteOf(V1.DeleteRequest delete) => new(KeyOf(delete.Key), ContextOf(delete.Context));

    public static BatchPut EntryOf(V1.PutRequest put, DateTimeOffset now) =>
        put is { Options: null, Condition: null, IdempotencyKey: "" } ? PutOf(put, now) : throw NotInBatch();

    public static BatchDelete EntryOf(V1.DeleteRequest delete) =>
        delete is { Options: null, Condition: null, IdempotencyKey: "" } ? DeleteOf(delete) : throw NotInBatch();

    public static WriteCondition? ConditionOf(V1.Condition? condition) => condition switch
    {
        null => null,
        { HasExists: true, Exists: true } => new([WriteCondition.Any], NoneOf: null),
        { HasExists: true } => new(OneOf: null, [WriteCondition.Any]),
        { Tag.Length: > 0 } when EntityTagHeaderValue.TryParse(EntityTags.Of(condition.Tag), out var tag) => new([$"{tag}"], NoneOf: null),
        _ => throw Invalid("A condition must have \"exists\", or the tag of an earlier response."),
    };

    public static KeyQuery QueryOf(V1.ScanRequest scan)
    {
        var query = new KeyQuery(scan.Bucket)
        {
            Prefix = scan.Prefix.Memory,
            From = scan.FromKey.Memory,
            Before = scan.BeforeKey.Memory,
            Sorted = scan.Sorted,
            Limit = scan.HasLimit ? scan.Limit : KeyQuery.LimitMax,
        };
        return scan.Cursor.Length == 0 ? query
            : ListCursor.Continue(query, scan.Cursor) ?? throw Invalid("The cursor must be the next_cursor of the last page.");
    }

    public static PartQuery? QueryOf(V1.PartQuery? part) => part is null ? null : new(part.Path)
    {
        Limit = part.HasLimit ? part.Limit : PartQuery.DefaultLimit,
        Start = part.Start,
        Reverse = part.Reverse,
        Cursor = OrNull(part.Cursor),
        Member = part.HasMember ? part.Member : null,
        From = part.HasFromName ? part.FromName : null,
        To = part.HasToName ? part.ToName : null,
        MinScore = part.HasMinScore ? part.MinScore : null,
        MaxScore = part.HasMaxScore ? part.MaxScore : null,
        BeginsSnapshot = part.BeginsSnapshot,
        Snapshot = OrNull(part.Snapshot),
    };

    public static WatchQuery QueryOf(V1.WatchRequest watch)
    {
        var query = new WatchQuery(OrNull(watch.Bucket))
        {
            Prefix = (watch.HasName ? watch.Name : watch.Prefix).Memory,
            IsExact = watch.HasName,
            Cursor = OrNull(watch.Cursor),
            WithValues = watch.Values,
            FromStart = watch.FromStart,
        };
        return query with { Wait = DurationOf("wait", watch.Wait) ?? query.Wait };
    }

    public static IdScheme SchemeOf(string name) => EnumText.TryParse(OrNull(name) ?? EnumText.Of(IdScheme.Snowflake), out IdScheme scheme)
        ? scheme
        : throw Invalid($"The scheme must be one of {string.Join(", ", EnumText.All<IdScheme>())}.");

    private static CausalContext? ContextOf(ByteString token) => token.Length switch
    {
        0 => null,
        <= CausalContext.TokenBytesMax => new(token.Memory),
        _ => throw CallErrors.ExceptionOf(RequestErrors.UnreadableContext("The context", $"{token.Length} bytes")),
    };

    private static DateTimeOffset? ExpiryOf(V1.PutRequest put, DateTimeOffset now)
    {
        try
        {
            return put.ExpiresAt?.ToDateTimeOffset() ?? now + DurationOf("ttl", put.Ttl);
        }
        catch (Exception invalid) when (invalid is InvalidOperationException or ArgumentOutOfRangeException)
        {
            throw Invalid("The expiry must be a valid time before the year 10000.");
        }
    }

    public static TimeSpan? DurationOf(string name, Duration? duration) => duration switch
    {
        null => null,
        { Seconds: >= 0 and <= Duration.MaxSeconds, Nanos: >= 0 and < Duration.NanosecondsPerSecond }
            when duration.ToTimeSpan() is { TotalMilliseconds: >= 1 } time => time,
        _ => throw Invalid($"The {name} must be a valid duration of at least 1 ms."),
    };

    private static string? OrNull(string text) => text.Length == 0 ? null : text;

    private static RpcException NotInBatch() => Invalid("An entry of a batch must not have options, a condition or an idempotency_key.");

    private static RpcException Invalid(string sentence) => CallErrors.ExceptionOf(CallErrors.Invalid(sentence));
}
