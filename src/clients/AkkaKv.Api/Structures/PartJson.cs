using System.Runtime.InteropServices;
using System.Text.Json;

namespace AkkaKv.Api.Structures;

/// <summary>A page as HTTP and the command line show it. Members with their default are left out.</summary>
internal static class PartJson
{
    /// <summary>Writes the members into an open object.</summary>
    public static void Write(Utf8JsonWriter json, ValuePart part)
    {
        json.WriteString("kind", EnumText.Of(part.Kind));
        json.WriteNumber("count", part.Count);
        WriteValue(json, part.Value, part.ExpiresAt);
        json.WriteStartArray("items");
        foreach (PartItem item in part.Items)
        {
            json.WriteStartObject();
            json.WriteNumber("rank"u8, item.Rank);
            WriteText(json, "name"u8, item.Name);
            WriteValue(json, item.Value, item.ExpiresAt);
            if (item.IsOmitted)
                json.WriteBoolean("omitted", true);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        WriteText(json, "nextCursor"u8, part.NextCursor);
        WriteText(json, "snapshot"u8, part.Snapshot);
    }

    public static ValuePart Read(JsonElement page) => EnumText.TryParse(TextOf(page, "kind"u8), out PartKind kind)
        ? new ValuePart(kind, page.GetProperty("count").GetInt64())
        {
            Value = ValueOf(page),
            ExpiresAt = ExpiryOf(page),
            Items = [.. page.GetProperty("items").EnumerateArray().Select(ItemOf)],
            NextCursor = TextOf(page, "nextCursor"u8),
            Snapshot = TextOf(page, "snapshot"u8),
        }
        : throw new JsonException("the page has no known kind");

    private static PartItem ItemOf(JsonElement item) => new(item.GetProperty("rank"u8).GetInt64(), TextOf(item, "name"u8), ValueOf(item))
    {
        ExpiresAt = ExpiryOf(item),
        IsOmitted = item.TryGetProperty("omitted"u8, out JsonElement omitted) && omitted.GetBoolean(),
    };

    private static void WriteValue(Utf8JsonWriter json, ReadOnlyMemory<byte> value, DateTimeOffset? expiry)
    {
        if (!value.IsEmpty)
        {
            json.WritePropertyName("value"u8);
            json.WriteRawValue(value.Span, skipInputValidation: true);
        }

        if (expiry is { } time)
            json.WriteString("expiresAt"u8, time.UtcDateTime);
    }

    private static void WriteText(Utf8JsonWriter json, ReadOnlySpan<byte> name, string? text)
    {
        if (text is not null)
            json.WriteString(name, text);
    }

    private static string? TextOf(JsonElement parent, ReadOnlySpan<byte> name) =>
        parent.TryGetProperty(name, out JsonElement text) ? text.GetString() : null;

    private static byte[]? ValueOf(JsonElement parent) =>
        parent.TryGetProperty("value"u8, out JsonElement value) ? JsonMarshal.GetRawUtf8Value(value).ToArray() : null;

    private static DateTimeOffset? ExpiryOf(JsonElement parent) =>
        parent.TryGetProperty("expiresAt"u8, out JsonElement time) ? time.GetDateTimeOffset() : null;
}
