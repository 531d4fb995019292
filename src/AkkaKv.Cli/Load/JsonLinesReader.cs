using System.Text.Json;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>The objects of a JSON file, as <see cref="JsonRecords"/> finds them. The value is the object's unchanged text.</summary>
internal sealed class JsonLinesReader(TextSource source, string keyField, int recordBytesMax) : IRecordReader
{
    /// <exception cref="UsageException">The file has no record, as after a failed export.</exception>
    public IEnumerable<LoadItem> Read()
    {
        bool any = false;
        foreach ((long number, ReadOnlyMemory<byte> text, bool tooLong) in new JsonRecords(source, recordBytesMax).Read())
        {
            any = true;
            yield return tooLong ? LoadItem.TooLong(number, $"the line is longer than {recordBytesMax} bytes") : Parse(number, text);
        }
        if (!any)
            throw new UsageException("the file is empty, so nothing was loaded");
    }

    /// <summary>Reads one line.</summary>
    public LoadItem Parse(long number, ReadOnlyMemory<byte> text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            (string? key, string? problem) = KeyOf(document.RootElement);
            return problem is null ? new LoadItem(number, key, text, text, null) : LoadItem.Malformed(number, text, problem);
        }
        catch (JsonException failure)
        {
            string problem = $"not JSON at byte {failure.BytePositionInLine}: {FirstSentence(failure.Message)}";
            return LoadItem.Malformed(number, text, problem) with { LikelyKey = KeyBeforeFault(text.Span) };
        }
        catch (Exception failure) when (failure is InvalidOperationException or ArgumentException)
        {
            return LoadItem.Malformed(number, text, "not JSON: it has half of a surrogate pair");
        }
    }

    /// <summary>Of a repeated name the last one counts.</summary>
    private (string? Key, string? Problem) KeyOf(JsonElement record)
    {
        if (record.ValueKind != JsonValueKind.Object)
            return (null, "it is not a JSON object");
        if (!record.TryGetProperty(keyField, out JsonElement key))
        {
            string? near = record.EnumerateObject().Select(static one => one.Name).LastOrDefault(name => CsvHeader.IsAlike(name, keyField));
            string advice = near is null ? "" : $", but '{near}'. Names in JSON are exact: give that one as --key";
            return (null, $"it has no field '{keyField}'{advice}");
        }

        if (key.ValueKind is not (JsonValueKind.String or JsonValueKind.Number))
            return (null, $"its field '{keyField}' is neither a string nor a number");
        return key.ToString() is { Length: > 0 } text ? (text, null) : (null, $"its field '{keyField}' is empty, so it names no key");
    }

    private string? KeyBeforeFault(ReadOnlySpan<byte> text)
    {
        try
        {
            for (var json = new Utf8JsonReader(text); json.Read();)
            {
                if (json is { CurrentDepth: 1, TokenType: JsonTokenType.PropertyName } && json.ValueTextEquals(keyField) && json.Read())
                    return JsonElement.ParseValue(ref json).ToString();
            }
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            // The fault comes before the key.
        }

        return null;
    }

    private static string FirstSentence(string message)
    {
        int end = message.IndexOf(". ", StringComparison.Ordinal);
        return end < 0 ? message : message[..end];
    }
}
