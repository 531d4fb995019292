using System.Runtime.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using Google.Protobuf;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>
/// Reads the parts that several messages share. It accepts every request that can be represented: the gateway checks
/// requests, so that a bad one gets a response.
/// </summary>
internal static class Parts
{
    private static readonly long TimeMillisMin = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();
    private static readonly long TimeMillisMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
    private static readonly long SpanMillisMax = TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond;

    public static EntryKey FromProto(V1.Key? key) => key is null
        ? throw new SerializationException("A request must name its key; found none.")
        : new EntryKey(key.Bucket, key.Name.Memory);

    public static EntryKey? OptionalKey(V1.Key? key) => key is null ? null : FromProto(key);

    public static RequestOptions FromProto(V1.Options? options) => options is null ? RequestOptions.Default : new RequestOptions(
        options.HasN ? options.N : null,
        options.HasR ? options.R : null,
        options.HasW ? options.W : null,
        options.Committed ? QuorumMode.Committed : options.HasStrict ? options.Strict ? QuorumMode.Strict : QuorumMode.Sloppy : null,
        options.HasTimeoutMillis ? SpanOf(options.TimeoutMillis) : null)
    {
        Order = (WriteOrder)options.Order,
        WithoutValues = options.WithoutValues,
        Part = !options.HasPart ? null
            : PartCodec.DecodeQuery(options.Part.ToByteArray()) is { Command: null } query ? query : throw MalformedPart(),
    };

    public static SerializationException MalformedPart() => new("The part of a value, or its query, does not parse.");

    public static QuorumReport? FromProto(V1.Quorum? quorum) => quorum is null
        ? null
        : new QuorumReport(quorum.N, quorum.Needed, quorum.Got, quorum.Overlapping, quorum.Coordinator);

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
            CauseName = error.Cause,
        };

    public static CausalContext? ContextOf(bool has, ByteString token) => has ? new CausalContext(token.Memory) : null;

    public static TimeSpan SpanOf(long millis) => millis <= SpanMillisMax && millis >= -SpanMillisMax
        ? TimeSpan.FromTicks(millis * TimeSpan.TicksPerMillisecond)
        : throw new SerializationException($"A duration must have at most {SpanMillisMax} milliseconds; found {millis}.");

    public static DateTimeOffset TimeOf(long millis) => millis >= TimeMillisMin && millis <= TimeMillisMax
        ? DateTimeOffset.FromUnixTimeMilliseconds(millis)
        : throw new SerializationException($"A time must lie in the years 1 to 9999; found {millis} ms since 1970.");
}
