using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;

namespace AkkaKv.AspNetCore;

/// <summary>Reads the body of a batch: a JSON array with an object for each key.</summary>
internal static class BatchBody
{
    private const int ReasonCharsMax = 300;

    /// <summary>Reads all entries or none. It stops at the limit, because an entry takes more memory than its text.</summary>
    public static ProblemDocument? Read<T>(ReadOnlySpan<byte> body, Func<BatchEntry, T> convert, out List<T> items)
    {
        items = [];
        var reader = new Utf8JsonReader(body);
        try
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartArray)
                return Problems.BatchMalformed("it is not an array");
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                if (items.Count == Batch.KeysMax)
                    return Problems.Of(RequestErrors.BatchTooLong(null));
                BatchEntry? entry = JsonSerializer.Deserialize(ref reader, StrictJson.Bodies.BatchEntry);
                items.Add(convert(entry ?? throw new JsonException("It must be an object.")));
            }

            // Throws if anything follows the array.
            reader.Read();
            return null;
        }
        catch (JsonException malformed)
        {
            return Problems.BatchMalformed($"at index {items.Count}: {ReasonOf(malformed)}");
        }
    }

    /// <summary>The start of a message, which may quote a name of any length.</summary>
    public static string ReasonOf(JsonException error) =>
        string.Concat(JsonErrorText.Of(error).EnumerateRunes().Take(ReasonCharsMax)).TrimEnd('.');
}

/// <summary>One key of a batch. Its methods throw a <see cref="JsonException"/> for a missing, invalid or needless name.</summary>
internal sealed record BatchEntry(
    string? Bucket,
    string? Key,
    byte[]? KeyBase64,
    string? Context,
    string? Value,
    byte[]? ValueBase64,
    string? ContentType,
    string? Ttl,
    bool? Lww,
    string? ExpiresAt,
    string? WrittenAt)
{
    public EntryKey ToGet() => Context is null ? ToDelete().Key : throw new JsonException("A read must not have \"context\".");

    public BatchDelete ToDelete() =>
        this is { Value: null, ValueBase64: null, ContentType: null, Ttl: null, Lww: null, ExpiresAt: null, WrittenAt: null }
            ? new BatchDelete(ReadKey(), ReadContext())
            : throw new JsonException("Only a put may have \"value\", \"valueBase64\", \"contentType\", \"ttl\", \"lww\" or a time.");

    public BatchPut ToPut(DateTimeOffset now) => new(
        ReadKey(),
        new PutRequest(JsonBytes.Read("value", Value, ValueBase64), ContentType, ReadContext(), ReadExpiry(now), Lww)
        {
            WrittenAt = ReadInstant("writtenAt", WrittenAt),
        });

    private static DateTimeOffset? ReadInstant(string name, string? text)
    {
        if (text is null)
            return null;
        return InstantText.TryParse(text, out DateTimeOffset instant)
            ? instant
            : throw new JsonException($"\"{name}\" must be a time with its zone, as in 2030-01-31T12:00:00Z.");
    }

    private EntryKey ReadKey() => new(Bucket ?? throw new JsonException("It must have \"bucket\"."), JsonBytes.Read("key", Key, KeyBase64));

    private CausalContext? ReadContext()
    {
        if (Context is null)
            return null;
        return CausalContext.TryParse(Context, out CausalContext? context)
            ? context
            : throw new JsonException("\"context\" must be the context of an earlier response.");
    }

    private DateTimeOffset? ReadExpiry(DateTimeOffset now)
    {
        if (Ttl is null)
            return ReadInstant("expiresAt", ExpiresAt);
        if (ExpiresAt is not null)
            throw new JsonException("It must not have both \"ttl\" and \"expiresAt\".");
        return DurationText.TryParse(Ttl, out TimeSpan life) && life > TimeSpan.Zero && life < DateTimeOffset.MaxValue - now
            ? now + life
            : throw new JsonException($"\"ttl\" must be {DurationText.Required}, and end before the year 10000.");
    }
}
