using System.Buffers;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Reads the keys of the records after a mark, for one <see cref="StoreLogRequest"/>. It runs on a reader's thread.</summary>
/// <remarks>
/// It holds no file, so it never delays a compaction. A file is deleted only after it has left the log. So what was read is valid if
/// the files are still in the log afterwards, and otherwise the caller repeats it.
/// </remarks>
/// <param name="visible">The loops were sent the completions of all records before this position.</param>
internal sealed class ChangeReader(OpenedLog log, LogPosition visible, StoreLogRequest request, TimeProvider time)
{
    private const int BufferBytes = 256 << 10;

    // A segment's header is this long, so every end has so many bytes before it.
    private const int CheckedBytes = SegmentHeader.Bytes;

    // A long search must not delay the reads of clients, which share these threads, nor make this node look silent.
    private static readonly TimeSpan TimeMax = TimeSpan.FromMilliseconds(50);

    private readonly IReadOnlyList<LogFile> _files = log.Engine.Segments.Files;
    private readonly long _began = time.GetTimestamp();
    private readonly List<LoggedKey> _keys = [];
    private readonly HashSet<StoreKey> _known = [];
    private int _weight;
    private bool _hasDamage;

    /// <returns>Null when a compaction has replaced files meanwhile.</returns>
    public LogPart? TryRead()
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            LogPart? part = SegmentOf(visible.Segment) is null ? null : Read(buffer);
            return _files.SequenceEqual(log.Engine.Segments.Files.Take(_files.Count)) ? part : null;
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private LogPart Read(byte[] buffer)
    {
        (LogMark asked, uint directory) = (request.From, (uint)log.Identity.StoreId | 1);
        var present = new LogEnd(visible.Segment, visible.Offset);
        var head = new LogHead(present, SessionEnds.IdOf(log.Session), CheckOf(present));
        if (asked is { Directory: 0, IsAtEnd: true })
            return new LogPart([], LogMark.At(directory, present, head));
        bool isRewound = asked.Directory == directory && !Continues(asked.Head, head.Session);
        if (isRewound || asked.Directory != directory)
            asked = new LogMark(directory, Next: default, present, IsAtEnd: false, head);

        // A compaction writes no record. So a reset may take back only a compacted file, and another one may get its number.
        if (asked.Head.Session != head.Session && asked.Next.File != 0)
            asked = asked with { Next = asked.Next with { Offset = 0 } };
        if (request.KeysMax == 0)
            return new LogPart([], asked with { Head = head }) { IsRewound = isRewound };

        // An end within a compacted file cannot be found again.
        LogEnd end = asked.IsAtEnd || SegmentOf(asked.End.Segment) is null ? present : asked.End;
        LogPlace? next = null;
        foreach (LogFile file in _files.Where(file => file.Name.Last >= asked.Next.Segment && file.Name.First <= end.Segment))
        {
            bool isSame = (file.Name.First, NumberOf(file)) == (asked.Next.Segment, asked.Next.File);
            var records = new RecordReader(log.Identity.StoreId, buffer, file)
            {
                End = file.Name.First == end.Segment ? end.Offset : file.Bytes,
            };
            records.ContinueAt((uint)Math.Clamp(isSame ? asked.Next.Offset : 0, SegmentHeader.Bytes, records.End));
            if ((next = Collect(records, file)) is not null)
                break;
        }

        LogMark mark = next is { } place ? new LogMark(directory, place, end, IsAtEnd: false, head) : LogMark.At(directory, end, head);
        return new LogPart(_keys, mark) { IsRewound = isRewound, HasDamage = _hasDamage };
    }

    private static uint NumberOf(LogFile file) => file.Name.IsCompacted ? file.Name.CompactedNumber : 0;

    private bool Continues(LogHead seen, uint session) =>
        (seen.Session == session ? visible : SessionEnds.Find(log.Facts, seen.Session)) is { } end
        && new LogPosition(seen.End.Segment, seen.End.Offset) <= end && seen.End.Offset >= CheckedBytes
        && (SegmentOf(seen.End.Segment) is null || CheckOf(seen.End) == seen.Check);

    private LogFile? SegmentOf(uint number) => _files.LastOrDefault(file => !file.Name.IsCompacted && file.Name.First == number);

    private uint CheckOf(LogEnd end)
    {
        Span<byte> bytes = stackalloc byte[CheckedBytes];
        return Crc32C.Of(bytes[..SegmentOf(end.Segment)!.Content.ReadAt(end.Offset - CheckedBytes, bytes)]);
    }

    /// <returns>The place at which the part is full; null at the end of the file.</returns>
    private LogPlace? Collect(RecordReader records, LogFile file)
    {
        for (bool isLate = false; Next(records); isLate = time.GetElapsedTime(_began) > TimeMax)
        {
            foreach (ref readonly FoundRecord record in records.Records)
            {
                var place = new LogPlace(file.Name.First, NumberOf(file), record.At.Offset);
                if (isLate || _weight >= request.KeysMax)
                    return place;
                ReadOnlySpan<byte> bytes = ObjectKeyOf(record.Type, records.KeyOf(record));
                if (bytes.IsEmpty || !request.Takes(bytes) || StoreKey.OfStored(bytes.ToArray()) is var key && !_known.Add(key))
                    continue;
                _keys.Add(new LoggedKey(key, place));
                _weight += EntryKey.WeightOf(bytes.Length);
            }
        }

        return null;
    }

    // A damaged record that is still needed is healed, which writes it again. The other owners name its key too.
    private bool Next(RecordReader records)
    {
        while (!records.Next())
        {
            if (records.DamagedAt is not { } offset)
                return false;
            _hasDamage = true;
            records.ContinueAt(records.FindRecordAfter(offset));
        }

        return true;
    }

    // A removal changes nothing that readers see, and each change of a paged value writes its head.
    private static ReadOnlySpan<byte> ObjectKeyOf(RecordType type, ReadOnlySpan<byte> key) => RecordTypes.PlainOf(type) switch
    {
        RecordType.Put => key,
        RecordType.PagePut when ObjectPatches.IsPatch(key) => PageKeys.OwnerOf(StoreKey.OfStored(key.ToArray())).Span,
        _ => default,
    };
}
