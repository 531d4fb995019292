using System.Buffers;

namespace AkkaKv.Cli.Load;

/// <summary>One record of a CSV file while it is read: its raw bytes, its fields, and its first problem.</summary>
internal sealed class CsvRow(long line, int bytesMax)
{
    private readonly ArrayBufferWriter<byte> _raw = new();
    private readonly ArrayBufferWriter<byte> _field = new();

    public long Line { get; } = line;

    public List<byte[]> Fields { get; } = [];

    public string? Problem { get; private set; }

    /// <summary>The record as it is in the file, without its line's end.</summary>
    public ReadOnlyMemory<byte> Raw => _raw.WrittenSpan.TrimEnd("\r\n"u8).ToArray();

    /// <summary>True when spaces around a field were skipped.</summary>
    public bool HasPadding { get; set; }

    /// <summary>True for an empty line, and for the empty row of a spreadsheet. A single quoted field is a record.</summary>
    public bool IsBlank => Problem is null && !IsTooLong && Fields.TrueForAll(static one => !one.AsSpan().ContainsAnyExcept(" \t"u8))
        && (Fields.Count > 1 || !_raw.WrittenSpan.Contains((byte)'"'));

    public int FieldNumber => Fields.Count + 1;

    /// <summary>True when the record is too long, so that the rest of its line is skipped.</summary>
    public bool IsTooLong => _raw.WrittenCount >= bytesMax;

    public void Keep(int value)
    {
        if (!IsTooLong)
            _raw.Write([(byte)value]);
    }

    public void Append(int value) => _field.Write([(byte)value]);

    public void EndField(bool trims)
    {
        Fields.Add((trims ? _field.WrittenSpan.TrimEnd(" \t"u8) : _field.WrittenSpan).ToArray());
        HasPadding |= Fields[^1].Length < _field.WrittenCount;
        _field.ResetWrittenCount();
    }

    public void FailTooLong() => Fail($"the record is longer than {bytesMax} bytes. An unclosed quote joins many lines to one record");

    public void Fail(string problem) => Problem ??= problem;
}
