using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Inspection;

/// <summary>
/// The valid records of one file of the log, and its damaged places. Unlike recovery, it continues with the next valid record after a
/// damaged one.
/// </summary>
/// <param name="image">The content of the file.</param>
/// <param name="mayBeTorn">
/// No later file has records, so the last write may be unfinished. <see cref="LogRecovery"/> has the rules that tell this from damage.
/// </param>
/// <param name="synced">Everything before this position was durable.</param>
internal sealed class FileScan(
    ReadOnlyMemory<byte> image, LogFileName name, string path, uint seed, bool mayBeTorn, LogPosition synced)
{
    public List<FoundRecord> Records { get; } = [];

    public List<StoreDamage> Damage { get; } = [];

    /// <summary>The last write, which the next start removes because it was not finished; null when there is none.</summary>
    public StoreDamage? Unfinished { get; private set; }

    public ReadOnlyMemory<byte> KeyOf(in FoundRecord record) => image.Slice(record.Start + RecordFormat.HeaderBytes, record.KeyBytes);

    public ReadOnlyMemory<byte> ObjectOf(in FoundRecord record) =>
        image.Slice(record.Start + RecordFormat.HeaderBytes + record.KeyBytes, record.ObjectBytes);

    public void Run()
    {
        int at = SegmentHeader.Bytes;
        while (at < image.Length)
        {
            if (TryRead(at, out RecordView record))
            {
                Records.Add(new FoundRecord(
                    record.Type, PositionOf(at), at, record.Key.Length, record.Object.Length, StoreKey.HashOf(record.Key)));
                at += record.Bytes;
                if (record.Type == RecordType.Sealed)
                    return;
                continue;
            }

            if (mayBeTorn && !WasSynced(at))
            {
                if (image.Span[at..].IndexOfAnyExcept((byte)0) >= 0)
                    Unfinished = new StoreDamage(path, at, "the last write was not finished; the next start removes it");
                return;
            }

            int next = NextRecord(at);
            Damage.Add(new StoreDamage(path, at, next < image.Length
                ? $"no valid record; the next one is at offset {next}"
                : "no valid record from here to the end of the file"));
            at = next;
        }
    }

    // A later record that states so proves that the data at the offset was durable once.
    private bool WasSynced(int offset)
    {
        if (synced > PositionOf(offset))
            return true;
        for (int at = NextRecord(offset); at < image.Length; at = NextRecord(at))
        {
            if (TryRead(at, out RecordView record) && record.Floor > PositionOf(offset))
                return true;
        }

        return false;
    }

    /// <returns>The offset of the next valid record after this one; the length of the file if there is none.</returns>
    private int NextRecord(int offset)
    {
        for (int at = offset + RecordFormat.Alignment; at < image.Length; at += RecordFormat.Alignment)
        {
            int zeros = image.Span[at..].IndexOfAnyExcept((byte)0);
            if (zeros < 0)
                break;
            // The type is the eleventh byte of a record, so a record starts at most that far before its first non-zero byte.
            at += Math.Max(0, (zeros & -RecordFormat.Alignment) - 8);
            if (TryRead(at, out _))
                return at;
        }

        return image.Length;
    }

    private bool TryRead(int at, out RecordView record) => RecordFormat.TryRead(image.Span[at..], seed, PositionOf(at), out record);

    private LogPosition PositionOf(int offset) => new(name.Id, (uint)offset);
}
