using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Cli.Export;

/// <summary>One line of an export. A key or value is text if its bytes are UTF-8, and base64 otherwise.</summary>
internal sealed record ExportedEntry
{
    public static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Strict)
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        PropertyNameCaseInsensitive = true,
        AllowTrailingCommas = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new ZonedTimeConverter() },
    };

    public required string Bucket { get; init; }

    public string? Key { get; init; }

    public byte[]? KeyBase64 { get; init; }

    public string? Context { get; init; }

    /// <inheritdoc cref="KeyValues.FencingToken"/>
    public long? FencingToken { get; init; }

    public required IReadOnlyList<ExportedSibling> Siblings { get; init; }

    /// <summary>The structured value is only an outline, and an <see cref="ExportedPiece"/> follows.</summary>
    public bool? HasPieces { get; init; }

    /// <summary>Writes the line of a key.</summary>
    public static void Write(Stream output, EntryKey key, EntrySnapshot entry, bool hasPieces = false, long fencingToken = 0)
    {
        (string? text, byte[]? bytes) = JsonBytes.Write(key.Name.Span);
        var line = new ExportedEntry
        {
            Bucket = key.Bucket,
            Key = text,
            KeyBase64 = bytes,
            Context = entry.Context?.ToString(),
            FencingToken = fencingToken == 0 ? null : fencingToken,
            Siblings = [.. entry.Siblings.Select(SiblingOf)],
            HasPieces = hasPieces ? true : null,
        };
        WriteLine(output, line);
    }

    public static void WriteLine<T>(Stream output, T line)
    {
        output.Write(JsonSerializer.SerializeToUtf8Bytes(line, Json));
        output.WriteByte((byte)'\n');
    }

    /// <exception cref="JsonException">The line is not an exported entry.</exception>
    public static KeyValues Read(ReadOnlySpan<byte> line) => Read(line, out _);

    /// <inheritdoc cref="Read(ReadOnlySpan{byte})"/>
    /// <param name="isOfCluster">It has a field that only a cluster makes.</param>
    public static KeyValues Read(ReadOnlySpan<byte> line, out bool isOfCluster)
    {
        ExportedEntry? entry = JsonSerializer.Deserialize<ExportedEntry>(line, Json);
        if (entry is not { Siblings.Count: > 0 } || entry.Siblings.Any(static sibling => sibling is null))
            throw new JsonException("It must be an object with at least one object in \"siblings\".");
        isOfCluster = entry.Context is not null || entry.FencingToken is not null;
        return new KeyValues(
            new EntryKey(entry.Bucket, JsonBytes.Read("key", entry.Key, entry.KeyBase64)),
            [.. entry.Siblings.Select(static one =>
                new PutRequest(JsonBytes.Read("value", one.Value, one.ValueBase64), one.ContentType, ExpiresAt: one.ExpiresAt)
                {
                    WrittenAt = one.WrittenAt,
                })])
        {
            FencingToken = entry.FencingToken ?? 0,
            Pieces = entry.HasPieces is true ? AsyncEnumerable.Empty<ReadOnlyMemory<byte>>() : null,
        };
    }

    /// <summary>The cause of a failed <see cref="Read(ReadOnlySpan{byte})"/>. The library's own texts name classes.</summary>
    public static string CauseOf(JsonException failure)
    {
        string reason = JsonErrorText.ReasonOf(failure);
        return VisibleText.Of(
            Says("could not be mapped") ? $"An export has no field {failure.Path}"
            : Says("missing required") && failure.Path is "$" ? "It must have \"bucket\" and \"siblings\""
            : Says("missing required") ? $"{failure.Path} lacks a field"
            : Says("Duplicate property") ? $"It has {failure.Path} twice"
            : Says("could not be converted") || Says("nullability") ? $"{failure.Path} must be {TypeAt(failure.Path ?? "$")}"
            : failure.Path is null or "$" ? reason : $"At {failure.Path}: {reason}");

        bool Says(string text) => reason.Contains(text, StringComparison.Ordinal);
    }

    private static string TypeAt(string path) =>
        path is "$" or [.., ']'] ? "an object"
        : path.EndsWith("siblings", StringComparison.OrdinalIgnoreCase) ? "an array"
        : path is "$.fencingToken" || path.StartsWith("$.e", StringComparison.Ordinal) ? "as an export has it"
        : path.EndsWith("Base64", StringComparison.OrdinalIgnoreCase) ? "a string in base64" : "a string of whole characters";

    private static ExportedSibling SiblingOf(Sibling sibling)
    {
        (string? text, byte[]? bytes) = JsonBytes.Write(sibling.Value.Span);
        return new ExportedSibling(text, bytes, sibling.ContentType, sibling.WrittenAt, sibling.ExpiresAt);
    }
}

/// <summary>One of the concurrent values in a line of an export.</summary>
internal sealed record ExportedSibling(
    string? Value = null,
    byte[]? ValueBase64 = null,
    string? ContentType = null,
    DateTimeOffset? WrittenAt = null,
    DateTimeOffset? ExpiresAt = null);

/// <summary>Refuses a time without a zone, which would be read in that of the importing machine.</summary>
internal sealed partial class ZonedTimeConverter : JsonConverter<DateTimeOffset>
{
    /// <returns>Null unless the text is a time with its zone.</returns>
    public static DateTimeOffset? Parse(string text) =>
        Time().Match(text) is { Success: true } time
        && DateTimeOffset.TryParse(
            time.Result("${day}T${time}") + (time.Groups["offset"].Success ? time.Groups["offset"].Value : "Z"),
            CultureInfo.InvariantCulture,
            out DateTimeOffset instant)
            ? instant
            : null;

    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        (reader.TokenType == JsonTokenType.String ? ReadExported(ref reader) ?? Parse(reader.GetString()!) : null)
            ?? throw new JsonException("A time must be a string with its zone, as in \"2030-01-31T12:00:00Z\".");

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value);

    // The library reads the times of an export many times faster, but it also takes those without a zone.
    private static DateTimeOffset? ReadExported(ref Utf8JsonReader reader) =>
        reader.ValueSpan.EndsWith("+00:00"u8) && reader.TryGetDateTimeOffset(out DateTimeOffset instant) ? instant : null;

    [GeneratedRegex(
        @"^ *(?<day>\d{4}-\d\d-\d\d)[Tt ](?<time>\d\d:\d\d(:\d\d(\.\d+)?)?) ?([Zz]|UTC|GMT|(?<offset>[+-]\d\d(:?\d\d)?)) *\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Time();
}
