using System.Globalization;

namespace AkkaKv.Storage.Log;

/// <summary>
/// The name of a file of the log: the segment numbers that it covers, and the id by which positions refer to it. A segment covers its own
/// number, which is its id. A compacted file covers a run of numbers; its id is a counter with the top bit set, so a position in it is
/// never taken for one in the files that it replaced.
/// </summary>
internal readonly record struct LogFileName(uint First, uint Last, uint Id)
{
    public const string Extension = ".log";

    private const uint CompactedBit = 1u << 31;
    private const string SegmentPrefix = "segment-";
    private const string CompactedPrefix = "compacted-";

    // Numbers have ten digits, so names sort as numbers.
    private const int Digits = 10;

    public bool IsCompacted => (Id & CompactedBit) != 0;

    /// <summary>The number of a compacted file, from 1.</summary>
    public uint CompactedNumber => Id & ~CompactedBit;

    public static LogFileName Segment(uint number) => new(number, number, number);

    public static LogFileName Compacted(uint first, uint last, uint number) => new(first, last, number | CompactedBit);

    public bool Covers(LogFileName other) => First <= other.First && other.Last <= Last;

    public static bool TryParse(string name, out LogFileName file)
    {
        file = default;
        if (!name.EndsWith(Extension, StringComparison.Ordinal))
            return false;
        name = name[..^Extension.Length];
        if (name.StartsWith(SegmentPrefix, StringComparison.Ordinal) && TryParse(name.AsSpan(SegmentPrefix.Length), out uint number))
        {
            file = Segment(number);
            return true;
        }

        string[] parts = name.Split('-');
        if (parts.Length != 4 || !name.StartsWith(CompactedPrefix, StringComparison.Ordinal)
            || !TryParse(parts[1], out uint first) || !TryParse(parts[2], out uint last) || !TryParse(parts[3], out uint count))
            return false;
        file = Compacted(first, last, count);
        return first <= last;
    }

    public override string ToString() => IsCompacted
        ? $"{CompactedPrefix}{Text(First)}-{Text(Last)}-{Text(CompactedNumber)}{Extension}"
        : $"{SegmentPrefix}{Text(First)}{Extension}";

    private static string Text(uint number) => number.ToString("D10", CultureInfo.InvariantCulture);

    private static bool TryParse(ReadOnlySpan<char> text, out uint number) =>
        uint.TryParse(text, NumberStyles.None, null, out number) && text.Length == Digits && number is > 0 and < CompactedBit;
}
