using System.Globalization;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Index;

/// <summary>The marks that an opening finds in the log. They tell how long the store has run since each record. See ADR 174.</summary>
/// <remarks>
/// A mark is the fact <c>store/ran/SECONDS</c>, whose value is the version 1. It says that all records before it were durable when the
/// processes of this directory had run for so long in all. Compaction keeps the order of the records, so that stays true.
/// Only the opening changes this object.
/// </remarks>
internal sealed class TimeMarks
{
    public const string Prefix = "store/ran/";

    private readonly List<long> _seconds = [];

    // For each file the number of the marks in earlier files, and the offsets of its own.
    private readonly Dictionary<uint, (int Before, List<uint> Offsets)> _files = [];
    private uint _lastFile;

    public static ReadOnlySpan<byte> Value => [1];

    /// <summary>The time of the latest mark, from which this process continues.</summary>
    public long LastSeconds { get; private set; }

    public static string NameOf(long seconds) => Prefix + seconds.ToString(CultureInfo.InvariantCulture);

    /// <returns>Null for the name of another fact.</returns>
    public static long? SecondsOf(string name) => name.StartsWith(Prefix, StringComparison.Ordinal)
        && uint.TryParse(name.AsSpan(Prefix.Length), NumberStyles.None, null, out uint seconds) ? seconds : null;

    /// <summary>Takes the position of each record, in the order of the log.</summary>
    public void OnRecord(LogPosition at)
    {
        if (at.Segment != _lastFile)
            _files[_lastFile = at.Segment] = (_seconds.Count, []);
    }

    /// <summary>A mark that a later record removes is still true.</summary>
    public void OnFact(LogPosition at, string name, ReadOnlySpan<byte> value)
    {
        if (SecondsOf(name) is not { } seconds || !value.SequenceEqual(Value))
            return;
        _files[at.Segment].Offsets.Add(at.Offset);
        _seconds.Add(seconds);
        LastSeconds = Math.Max(LastSeconds, seconds);
    }

    /// <summary>The number of marks before a record; null in a file that a compaction of this process has written.</summary>
    public int? CountBefore(LogPosition at) => _files.TryGetValue(at.Segment, out var file)
        ? file.Before + (file.Offsets.BinarySearch(at.Offset) is var place and < 0 ? ~place : 0)
        : null;

    /// <summary>How long earlier processes have run, at least, after a record with so many marks before it.</summary>
    /// <remarks>The seconds of a mark are rounded down.</remarks>
    public TimeSpan AgeAfter(int marks) =>
        TimeSpan.FromSeconds(marks < _seconds.Count ? Math.Max(0, LastSeconds - _seconds[marks] - 1) : 0);
}
