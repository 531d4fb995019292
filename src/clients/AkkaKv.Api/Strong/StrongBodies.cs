using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Strong;

/// <summary>The body of <c>POST /strong</c>. Its conversions throw a <see cref="JsonException"/>.</summary>
internal sealed record StrongRequestBody(string Bucket, StepBody?[] Steps, string? Id = null)
{
    public static byte[] Write(StrongRequest request, DateTimeOffset now) => JsonSerializer.SerializeToUtf8Bytes(
        new(request.Bucket, [.. request.Steps.Select(step => StepBody.Of(step, now))], request.Id), StrongJson.Plain.StrongRequestBody);

    public static StrongRequest Read(ReadOnlySpan<byte> json, DateTimeOffset now)
    {
        // A step takes more memory than its text, so the steps are counted first.
        var reader = new Utf8JsonReader(json);
        for (int steps = 0; reader.Read();)
        {
            if (reader is { CurrentDepth: 2, TokenType: not JsonTokenType.EndObject } && ++steps > StrongRequest.StepsMax)
                throw new JsonException($"It must have at most {StrongRequest.StepsMax} steps.");
        }

        StrongRequestBody body = JsonSerializer.Deserialize(json, StrongJson.Strict.StrongRequestBody) ?? throw Null();
        return new StrongRequest(body.Bucket, [.. body.Steps.Select(step => step?.ToStep(now) ?? throw Null())]) { Id = body.Id };

        static JsonException Null() => new("It has null in place of an object.");
    }
}

internal sealed record StepBody(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] StepKind Op,
    string? Key = null,
    byte[]? KeyBase64 = null,
    long? IfVersion = null,
    long? FencingToken = null,
    string? Value = null,
    byte[]? ValueBase64 = null,
    string? ContentType = null,
    string? Ttl = null,
    string? Owner = null,
    string? Lease = null,
    bool Waits = false,
    string? WaitTime = null,
    string? Bucket = null,
    long Amount = 0,
    DateTimeOffset? ExpiresAt = null)
{
    public static StepBody Of(StrongStep step, DateTimeOffset now) => new(
        step.Kind,
        KeyBase64: step.Key.ToArray(),
        IfVersion: step.IfVersion,
        FencingToken: step.FencingToken,
        ValueBase64: step is { Kind: not StepKind.Put, Value.IsEmpty: true } ? null : step.Value.ToArray(),
        ContentType: step.ContentType,
        Ttl: step.ExpiresAt is { } end && !IsExact(step) ? TextOf(end - now) : null,
        Owner: step.Owner,
        Lease: step.Lease <= TimeSpan.Zero ? null : TextOf(step.Lease),
        Waits: step.Waits,
        WaitTime: step.WaitTime <= TimeSpan.Zero ? null : TextOf(step.WaitTime),
        Bucket: step.Bucket,
        Amount: step.Amount,
        ExpiresAt: IsExact(step) ? step.ExpiresAt : null);

    public StrongStep ToStep(DateTimeOffset now) => new(Op, JsonBytes.Read("key", Key, KeyBase64))
    {
        Bucket = Bucket,
        Amount = Amount,
        IfVersion = IfVersion,
        FencingToken = FencingToken,
        Value = this is { Op: not StepKind.Put, Value: null, ValueBase64: null } ? default : JsonBytes.Read("value", Value, ValueBase64),
        ContentType = ContentType,
        ExpiresAt = ExpiresAt is null ? now + DurationOf("ttl", Ttl, now)
            : Ttl is null ? ExpiresAt
            : throw new JsonException("A step must not have both \"ttl\" and \"expiresAt\"."),
        Owner = Owner,
        Lease = DurationOf("lease", Lease, now) ?? TimeSpan.Zero,
        Waits = Waits,
        WaitTime = DurationOf("waitTime", WaitTime, now) ?? TimeSpan.Zero,
    };

    // Any other expiry travels as a lifetime, because the client's clock may differ from the node's.
    private static bool IsExact(StrongStep step) => step.HasStoredExpiry || step.ExpiresAt == DateTimeOffset.MaxValue;

    private static string TextOf(TimeSpan time) =>
        FormattableString.Invariant($"{Math.Max(1, (long)Math.Ceiling(time.TotalMilliseconds))}ms");

    private static TimeSpan? DurationOf(string name, string? text, DateTimeOffset now) => text is null ? null
        : DurationText.TryParse(text, out TimeSpan time) && time > TimeSpan.Zero && time < DateTimeOffset.MaxValue - now ? time
        : throw new JsonException($"\"{name}\" must be {DurationText.Required}, more than zero, and end before the year 10000.");
}

/// <summary>The response of <c>POST /strong</c>.</summary>
internal sealed record StrongResultBody(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] bool Succeeded, StepResultBody[] Steps)
{
    public static StrongResultBody Of(StrongResult result) => new(result.Succeeded, [.. result.Steps.Select(StepResultBody.Of)]);

    public static StrongResult Read(ReadOnlySpan<byte> json, int steps) =>
        JsonSerializer.Deserialize(json, StrongJson.Plain.StrongResultBody) is { } body
        && body.Steps.Length == steps && Array.TrueForAll(body.Steps, static step => step is not null)
            ? new StrongResult(body.Succeeded, [.. body.Steps.Select(static step => step.ToResult())])
            : throw new JsonException($"it does not have {steps} results");
}

internal sealed record StepResultBody(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] long Version,
    string? Value = null,
    byte[]? ValueBase64 = null,
    string? ContentType = null,
    DateTimeOffset? WrittenAt = null,
    DateTimeOffset? ExpiresAt = null,
    string? Holder = null,
    int? Waiters = null,
    IReadOnlyList<ReadOnlyMemory<byte>>? KeysBase64 = null)
{
    public static StepResultBody Of(StepResult step)
    {
        (string? text, byte[]? bytes) = step is { Value.IsEmpty: true, WrittenAt: null } ? default : JsonBytes.Write(step.Value.Span);
        return new(
            step.Version, text, bytes, step.ContentType, step.WrittenAt, step.ExpiresAt, step.Holder,
            step.Waiters == 0 ? null : step.Waiters, step.Keys.Count == 0 ? null : step.Keys);
    }

    public StepResult ToResult() => new(Version)
    {
        Value = ValueBase64 ?? StrictText.Encode(Value ?? ""),
        ContentType = ContentType,
        WrittenAt = WrittenAt,
        ExpiresAt = ExpiresAt,
        Holder = Holder,
        Waiters = Waiters ?? 0,
        Keys = KeysBase64 ?? [],
    };
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StrongRequestBody))]
[JsonSerializable(typeof(StrongResultBody))]
internal sealed partial class StrongJsonContext : JsonSerializerContext;

internal static class StrongJson
{
    /// <summary>With only the escapes that JSON requires. It ignores the names of a newer release.</summary>
    public static StrongJsonContext Plain { get; } =
        new(new JsonSerializerOptions(StrongJsonContext.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    public static StrongJsonContext Strict { get; } = new(new JsonSerializerOptions(StrongJsonContext.Default.Options)
    {
        AllowDuplicateProperties = false,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    });
}
