using System.Runtime.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using Google.Protobuf;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>
/// Parts that several messages share. Reading accepts every request that can be represented: the gateway checks requests,
/// so that a bad one gets a response.
/// </summary>
internal static class Parts
{
    private const int RepeatedKeyBytesMax = 80 << 10;

    private static readonly long TimeMillisMin = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();
    private static readonly long TimeMillisMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
    private static readonly long SpanMillisMax = TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>Wraps without a copy: messages are immutable, and they are written before the call returns.</summary>
    public static ByteString Opaque(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    public static V1.Key ToProto(EntryKey key) => new() { Bucket = key.Bucket, Name = Opaque(key.Name) };

    public static EntryKey FromProto(V1.Key? key) => key is null
        ? throw new SerializationException("A request must name its key; found none.")
        : new EntryKey(key.Bucket, key.Name.Memory);

    /// <summary>The key in a response. One far above all limits is left out, so that its refusal still fits into a message.</summary>
    public static V1.Key? RepeatedKey(EntryKey? key) =>
        key is null || key.Bucket.Length + key.Name.Length > RepeatedKeyBytesMax ? null : ToProto(key);

    public static EntryKey? OptionalKey(V1.Key? key) => key is null ? null : FromProto(key);

    public static V1.Options? ToProto(RequestOptions options)
    {
        if (options == RequestOptions.Default)
            return null;
        var proto = new V1.Options { Order = (int)options.Order, WithoutValues = options.WithoutValues };
        if (options.Part is { } part)
            proto.Part = Opaque(PartCodec.Encode(part));
        if (options.N is { } n)
            proto.N = n;
        if (options.R is { } r)
            proto.R = r;
        if (options.W is { } w)
            proto.W = w;
        if (options.Mode is { } mode)
            proto.Strict = mode == QuorumMode.Strict;
        if (options.Timeout is { } timeout)
            proto.TimeoutMillis = MillisOf(timeout);
        return proto;
    }

    public static RequestOptions FromProto(V1.Options? options) => options is null ? RequestOptions.Default : new RequestOptions(
        options.HasN ? options.N : null,
        options.HasR ? options.R : null,
        options.HasW ? options.W : null,
        options.HasStrict ? options.Strict ? QuorumMode.Strict : QuorumMode.Sloppy : null,
        options.HasTimeoutMillis ? SpanOf(options.TimeoutMillis) : null)
    {
        Order = (WriteOrder)options.Order,
        WithoutValues = options.WithoutValues,
        Part = !options.HasPart ? null
            : PartCodec.DecodeQuery(options.Part.ToByteArray()) is { Command: null } query ? query : throw MalformedPart(),
    };

    public static SerializationException MalformedPart() => new("The part of a value, or its query, does not parse.");

    public static V1.Quorum? ToProto(QuorumReport? quorum) => quorum is null ? null : new V1.Quorum
    {
        N = quorum.N,
        Needed = quorum.Needed,
        Got = quorum.Got,
        Overlapping = quorum.Overlapping,
        Coordinator = quorum.Coordinator,
    };

    public static QuorumReport? FromProto(V1.Quorum? quorum) => quorum is null
        ? null
        : new QuorumReport(quorum.N, quorum.Needed, quorum.Got, quorum.Overlapping, quorum.Coordinator);

    public static V1.Error? ToProto(KvError? error)
    {
        if (error is null)
            return null;
        var proto = new V1.Error
        {
            Code = error.Slug,
            Detail = error.Detail,
            Indeterminate = error.Outcome == KvOutcome.Indeterminate,
            Retryable = error.Retryable,
            ListsTags = error.Tags is not null,
            Tags = { error.Tags ?? [] },
        };
        if (error.Needed is { } needed)
            proto.Needed = needed;
        if (error.Got is { } got)
            proto.Got = got;
        proto.Nodes.AddRange(error.Nodes ?? []);
        return proto;
    }

    // A code of a newer release keeps its sentence, its outcome and whether a retry may help.
    public static KvError? FromProto(V1.Error? error) => error is null ? null : new KvError(
        EnumText.TryParse(error.Code, out KvErrorCode code) ? code : KvErrorCode.NotReady,
        error.Detail,
        error.Indeterminate ? KvOutcome.Indeterminate : KvOutcome.NotAttempted,
        error.Retryable,
        error.HasNeeded ? error.Needed : null,
        error.HasGot ? error.Got : null,
        error.Nodes.Count == 0 ? null : [.. error.Nodes])
        {
            Tags = error.ListsTags ? [.. error.Tags] : null,
        }.WithCause();

    public static CausalContext? ContextOf(bool has, ByteString token) => has ? new CausalContext(token.Memory) : null;

    /// <summary>Milliseconds, rounded up: a timeout of less than one stays a timeout.</summary>
    public static long MillisOf(TimeSpan span) => (long)Math.Ceiling(span.Ticks / (double)TimeSpan.TicksPerMillisecond);

    public static TimeSpan SpanOf(long millis) => millis <= SpanMillisMax && millis >= -SpanMillisMax
        ? TimeSpan.FromTicks(millis * TimeSpan.TicksPerMillisecond)
        : throw new SerializationException($"A duration must have at most {SpanMillisMax} milliseconds; found {millis}.");

    public static DateTimeOffset TimeOf(long millis) => millis >= TimeMillisMin && millis <= TimeMillisMax
        ? DateTimeOffset.FromUnixTimeMilliseconds(millis)
        : throw new SerializationException($"A time must lie in the years 1 to 9999; found {millis} ms since 1970.");
}
