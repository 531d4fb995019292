using System.Buffers;
using System.Text;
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
            return FindKey(text.Span, out string problem) is { } key
                ? new LoadItem(number, key, text, text, null)
                : LoadItem.Malformed(number, text, problem);
        }
        catch (JsonException failure)
        {
            return LoadItem.Malformed(number, text, $"not JSON at byte {failure.BytePositionInLine}: {FirstSentence(failure.Message)}");
        }
        catch (Exception failure) when (failure is InvalidOperationException or ArgumentException)
        {
            return LoadItem.Malformed(number, text, "not JSON: it has half of a surrogate pair");
        }
    }

    /// <summary>
    /// Reads the whole line, to check that the text after the key is JSON too. Of a repeated name the last one
    /// counts.
    /// </summary>
    private string? FindKey(ReadOnlySpan<byte> text, out string problem)
    {
        problem = $"it has no field '{keyField}'";
        string? key = null;
        var reader = new Utf8JsonReader(text);
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            problem = "it is not a JSON object";
            return null;
        }
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isKey = reader.ValueTextEquals(keyField);
            if (!isKey && key is null && !reader.ValueIsEscaped && reader.GetString() is { } name && CsvHeader.IsAlike(name, keyField))
                problem = $"it has no field '{keyField}', but '{name}'. Names in JSON are exact: give that one as --key";
            reader.Read();
            if (isKey)
                key = KeyText(ref reader, ref problem);
            reader.Skip();
        }
        while (reader.Read())
        {
        }
        return key;
    }

    private string? KeyText(ref Utf8JsonReader reader, ref string problem)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.String when reader.GetString() is { Length: > 0 } text:
                return text;
            case JsonTokenType.String:
                problem = $"its field '{keyField}' is empty, so it names no key";
                return null;
            case JsonTokenType.Number:
                return Encoding.ASCII.GetString(reader.HasValueSequence ? reader.ValueSequence.ToArray() : reader.ValueSpan);
            default:
                problem = $"its field '{keyField}' is neither a string nor a number";
                return null;
        }
    }

    private static string FirstSentence(string message)
    {
        int end = message.IndexOf(". ", StringComparison.Ordinal);
        return end < 0 ? message : message[..end];
    }
}
