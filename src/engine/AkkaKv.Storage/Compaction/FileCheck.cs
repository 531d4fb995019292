using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>Verifies the header and every durable record of one file while the store runs.</summary>
internal sealed class FileCheck(CompactionScope scope, LogFile file)
{
    private static readonly Comparer<LogRange> ByStart = Comparer<LogRange>.Create((left, right) => left.Start.CompareTo(right.Start));

    private readonly List<LogRange> _damage = [];

    /// <summary>The ranges without a valid record, in the order of the file.</summary>
    public IReadOnlyList<LogRange> Damage => _damage;

    public IEnumerable<CompactionStep> Steps()
    {
        var reader = new RecordReader(scope, file) { End = DurableEnd() };
        if (!reader.HasValidHeader())
            Add(0, SegmentHeader.Bytes);
        while (true)
        {
            while (reader.Next())
                yield return new CompactionStep(Bytes: reader.Bytes);
            if (reader.DamagedAt is not { } start)
                yield break;
            uint end = reader.FindRecordAfter(start);
            Add(start, end);
            reader.ContinueAt(end);
            yield return new CompactionStep(Bytes: end - start);
        }
    }

    /// <summary>Whether the record at a position is damaged.</summary>
    public bool IsDamaged(LogPosition at) => at.Segment == file.Name.Id && RangeOf(at) is not null;

    /// <summary>The damaged range that contains a position; null when there is none.</summary>
    public LogRange? RangeOf(LogPosition at)
    {
        int found = _damage.BinarySearch(new LogRange(at, 0), ByStart);
        int last = found >= 0 ? found : ~found - 1;
        return last >= 0 && _damage[last].Contains(at) ? _damage[last] : null;
    }

    private void Add(uint start, uint end) => _damage.Add(new LogRange(new LogPosition(file.Name.Id, start), end));

    // The writer changes nothing before the floor. During a roll the floor is still in the previous segment.
    private long DurableEnd()
    {
        LogPosition floor = scope.Floor();
        if (file.Name.Last < floor.Segment)
            return file.Bytes;
        return file.Name.Last == floor.Segment ? floor.Offset : SegmentHeader.Bytes;
    }
}
