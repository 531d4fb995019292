using System.Text.Json;

namespace AkkaKv.Api;

/// <summary>Facts about the JSON of an update that decide its way, before its owner parses it.</summary>
internal static class UpdateText
{
    /// <summary>True when an update depends on what it reads. Only such an update may have large results.</summary>
    public static bool TestsOrPops(ReadOnlySpan<byte> update)
    {
        // Most updates have neither word, and no escape that could spell one.
        if (update.IndexOf("\"pop\""u8) < 0 && update.IndexOf("\"test\""u8) < 0 && update.IndexOf("\\u00"u8) < 0)
            return false;
        var json = new Utf8JsonReader(update);
        try
        {
            int depth = json.Read() && json.TokenType == JsonTokenType.StartArray ? 2 : 3;
            while (json.Read())
            {
                if (json.CurrentDepth == depth && json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals("op"u8)
                    && json.Read() && (json.ValueTextEquals("pop"u8) || json.ValueTextEquals("test"u8)))
                    return true;
            }
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The owner names the fault.
            return false;
        }

        return false;
    }
}
