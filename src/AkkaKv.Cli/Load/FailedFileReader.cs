using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>
/// Reads the <see cref="FailureFile"/> of an earlier load. Each record is read as in its original file,
/// so that it has the same key and value.
/// </summary>
internal sealed class FailedFileReader(TextSource source, string keyField, int recordBytesMax, char? separator = null) : IRecordReader
{
    // People edit these files. If a misspelt "header" were ignored, a row of CSV would be read as JSON.
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, AllowDuplicateProperties = false,
    };

    /// <summary>A record in a JSON string: a control character takes six bytes.</summary>
    private readonly int _lineBytesMax = (recordBytesMax * 6) + (64 * 1024);

    private readonly JsonLinesReader _lines = new(source, keyField, recordBytesMax);

    public IEnumerable<LoadItem> Read()
    {
        // Any field works, because only the line is used.
        foreach (LoadItem line in new JsonLinesReader(source, "outcome", _lineBytesMax).Read())
            yield return line.Problem is null ? Unwrap(line) with { Line = line.Line } : line;
    }

    private LoadItem Unwrap(LoadItem line)
    {
        try
        {
            var failed = JsonSerializer.Deserialize<FailedRecord>(line.Source.Span, Json);
            if (failed is not { Record: { } record })
                return LoadItem.TooLong(line.Line, "the earlier load did not keep this record, because it was too long");
            LoadItem item = failed.Header is { } header
                ? FromCsv(line, header, record)
                : _lines.Parse(line.Line, Encoding.UTF8.GetBytes(record));

            // The file has the later records only of the key that it names.
            return item with { MayBeOutdated = (item.Key ?? item.LikelyKey) != failed.Key };
        }
        catch (JsonException failure)
        {
            return LoadItem.Malformed(line.Line, line.Source, $"it is not a line of a failed file: {failure.Message}");
        }
    }

    private LoadItem FromCsv(LoadItem line, string header, string text)
    {
        (string file, byte[] record) = ($"{header}\n{text}", Encoding.UTF8.GetBytes(text));
        try
        {
            using var rows = new TextSource(new StringReader(file), file.Length);
            var items = new CsvReader(rows, keyField, recordBytesMax, new CsvOptions(separator, HeaderLine: 1)).Read().ToList();
            return items is [var only]
                ? only
                : LoadItem.Malformed(line.Line, record, $"it has {items.Count} records instead of one") with { Header = header };
        }
        catch (UsageException misuse)
        {
            return LoadItem.Malformed(line.Line, record, misuse.Message) with { Header = header };
        }
    }
}
