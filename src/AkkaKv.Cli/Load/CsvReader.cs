using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>CSV with a header line; the value is a JSON object of the row, all fields as strings, in the header's order.</summary>
internal sealed class CsvReader : IRecordReader
{
    private const string StrayLineEnd = "it has a carriage return or a line feed outside quotes. Remove that, or put the field in quotes";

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

    public IEnumerable<LoadItem> Read() => Rows().Select(row => Convert(row) with
    {
        Header = Header.Text,
        LikelyKey = row.Fields.ElementAtOrDefault(_keyAt) is { Length: > 0 } key ? key : null,
    });

    // The parser ends a row at each CR and LF. Rows that are the pieces of one record are joined again, so that no piece is stored.
    private IEnumerable<CsvRow> Rows()
    {
        using var ends = new OddLineEnds(_source, OddLineEnds.LastLineOf(Header.Line, Encoding.UTF8.GetBytes(Header.Text)));
        (CsvRow? held, List<byte> joined, long lastLine) = (null, [], 0);
        foreach (CsvRow row in CsvRow.Read(ends, Header.Separator, Header.IsPadded).Where(row => row.Line > Header.Line))
        {
            if (held is not null && ends.OddEndsBetween(lastLine, row.Line) is { } gap && ArePieces(held, gap, row))
            {
                if (joined.Count <= _recordBytesMax)
                {
                    joined.AddRange([.. joined.Count == 0 ? held.Raw : [], .. Encoding.ASCII.GetBytes(gap), .. row.Raw]);
                    held.Fields.AddRange(row.Fields.Skip(1));
                }
            }
            else
            {
                if (held is not null)
                    yield return Release();
                held = row;
            }

            if (ends.EndsAsUsual(lastLine = OddLineEnds.LastLineOf(row.Line, row.Raw)))
                yield return Release();
        }

        if (held is not null)
            yield return Release();

        CsvRow Release()
        {
            CsvRow whole = joined.Count == 0 ? held! : held! with { Raw = [.. joined], Problem = StrayLineEnd };
            (held, joined) = (null, []);
            return whole;
        }
    }

    // A file may mix its line ends, so two rows that both have all fields are two records.
    private bool ArePieces(CsvRow first, string gap, CsvRow second) =>
        second.Fields.Count < _fieldsMin || second.Fields.Skip(_names.Length).Any(static text => !CsvRow.IsPadding(text))
        || (first.Fields.Count == 1 && (_fieldsMin > 1 || gap == "\r"));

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
