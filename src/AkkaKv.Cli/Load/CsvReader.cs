using System.Text.Encodings.Web;
using System.Text.Json;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>CSV with a header line; the value is a JSON object of the row, all fields as strings, in the header's order.</summary>
internal sealed class CsvReader : IRecordReader
{
    private static readonly JsonWriterOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly TextSource _source;
    private readonly int _recordBytesMax;
    private readonly string[] _names;
    private readonly int _fieldsMin;
    private readonly int _keyAt;

    /// <summary>Reads the header.</summary>
    /// <exception cref="UsageException">There is no usable header, or it does not name the key.</exception>
    public CsvReader(TextSource source, string keyField, int recordBytesMax, CsvOptions options = default)
    {
        (_source, _recordBytesMax) = (source, recordBytesMax);
        Header = CsvHeader.Find(source, keyField, options);
        (_names, _keyAt) = (Header.Names, Header.KeyAt);
        _fieldsMin = Math.Max(_keyAt, Array.FindLastIndex(_names, static name => name.Length > 0)) + 1;
    }

    public CsvHeader Header { get; }

    public IEnumerable<LoadItem> Read() => CsvRow.Read(_source, Header.Separator, Header.IsPadded)
        .Where(row => row.Line > Header.Line).Select(row => Convert(row) with { Header = Header.Text });

    private LoadItem Convert(CsvRow row)
    {
        if (row.Raw.Length > _recordBytesMax)
            return LoadItem.TooLong(row.Line, $"it is longer than {_recordBytesMax} bytes. An unclosed quote joins many lines to one");
        var source = row.Raw;
        if (row.Problem is { } problem)
            return LoadItem.Malformed(row.Line, source, problem);

        // Some programs end each field with a separator.
        while (row.Fields.Count > _names.Length && CsvRow.IsPadding(row.Fields[^1]))
            row.Fields.RemoveAt(row.Fields.Count - 1);
        if (row.Fields.Count < _fieldsMin || row.Fields.Count > _names.Length)
            return LoadItem.Malformed(row.Line, source, $"it has {row.Fields.Count} fields, but the header has {_names.Length}");
        if (row.Fields[_keyAt].Length == 0)
            return LoadItem.Malformed(row.Line, source, $"its field '{_names[_keyAt]}' is empty, so it names no key");
        if (row.Fields.Where((text, at) => _names[at].Length == 0 && text.Length > 0).Skip(1).Any())
            return LoadItem.Malformed(row.Line, source, "it has values in several columns without a name. Name them in the header");
        return IsHeader(row)
            ? LoadItem.Malformed(row.Line, source, "it repeats the header line, as in a file that was joined from several")
            : new LoadItem(row.Line, row.Fields[_keyAt], ToJson(row.Fields), source, null);
    }

    // The second file's byte order mark is in front of its header.
    private bool IsHeader(CsvRow row) =>
        (row.Fields[0].TrimStart('\uFEFF') == _names[0] && row.Fields.Skip(1).SequenceEqual(_names.Skip(1)))
        || row.Text.TrimStart('\uFEFF') == Header.Text;

    private byte[] ToJson(List<string> texts)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes, Relaxed))
        {
            writer.WriteStartObject();
            for (int at = 0; at < texts.Count; at++)
            {
                if (_names[at].Length + texts[at].Length > 0)
                    writer.WriteString(_names[at], texts[at]);
            }
            writer.WriteEndObject();
        }
        return bytes.ToArray();
    }
}
