using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>CSV with a header line; the value is a JSON object of the row, all fields as strings, in the header's order.</summary>
internal sealed class CsvReader : IRecordReader
{
    private static readonly JsonWriterOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly ByteSource _source;
    private readonly CsvRowReader _rows;
    private readonly string[] _names;
    private readonly int _fieldsMin;
    private readonly int _keyAt;

    /// <summary>Reads the header.</summary>
    /// <exception cref="UsageException">There is no usable header, or it does not name the key.</exception>
    public CsvReader(ByteSource source, string keyField, int recordBytesMax, CsvOptions options = default)
    {
        _source = source;
        _rows = new CsvRowReader(source, recordBytesMax);
        Header = CsvHeader.Read(_rows, keyField, options);
        (_names, _keyAt) = (Header.Names, Header.KeyAt);
        _fieldsMin = Math.Max(_keyAt, Array.FindLastIndex(_names, static name => name.Length > 0)) + 1;
    }

    public CsvHeader Header { get; }

    public long BytesRead => _source.Consumed;

    public IEnumerable<LoadItem> Read()
    {
        while (_rows.Next() is { } row)
            yield return Convert(row) with { Header = Header.Text };
    }

    private LoadItem Convert(CsvRow row)
    {
        if (row.IsTooLong)
        {
            row.FailTooLong();
            return LoadItem.TooLong(row.Line, row.Problem!);
        }

        var source = row.Raw;
        if (row.Problem is { } problem)
            return LoadItem.Malformed(row.Line, source, problem);

        // Some programs end each field with a separator.
        while (row.Fields.Count > _names.Length && !row.Fields[^1].AsSpan().ContainsAnyExcept(" \t"u8))
            row.Fields.RemoveAt(row.Fields.Count - 1);
        if (row.Fields.Count < _fieldsMin || row.Fields.Count > _names.Length)
            return LoadItem.Malformed(row.Line, source, $"it has {row.Fields.Count} fields, but the header has {_names.Length}");
        if (row.Fields[_keyAt].Length == 0)
            return LoadItem.Malformed(row.Line, source, $"its field '{_names[_keyAt]}' is empty, so it names no key");
        if (!Utf8.IsValid(source.Span))
            return LoadItem.Malformed(row.Line, source, EncodingOption.NotUtf8);
        string[] texts = [.. row.Fields.Select(Encoding.UTF8.GetString)];
        if (texts.Where((text, at) => _names[at].Length == 0 && text.Length > 0).Skip(1).Any())
            return LoadItem.Malformed(row.Line, source, "it has values in several columns without a name. Name them in the header");
        return IsHeader(texts, source.Span)
            ? LoadItem.Malformed(row.Line, source, "it repeats the header line, as in a file that was joined from several")
            : new LoadItem(row.Line, texts[_keyAt], ToJson(texts), source, null);
    }

    // The second file's byte order mark is in front of its header.
    private bool IsHeader(string[] texts, ReadOnlySpan<byte> source) =>
        (texts[0].TrimStart('\uFEFF') == _names[0] && texts.AsSpan(1).SequenceEqual(_names.AsSpan(1)))
        || Encoding.UTF8.GetString(source).TrimStart('\uFEFF') == Header.Text;

    private byte[] ToJson(string[] texts)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes, Relaxed))
        {
            writer.WriteStartObject();
            for (int at = 0; at < texts.Length; at++)
            {
                if (_names[at].Length + texts[at].Length > 0)
                    writer.WriteString(_names[at], texts[at]);
            }
            writer.WriteEndObject();
        }
        return bytes.ToArray();
    }
}
