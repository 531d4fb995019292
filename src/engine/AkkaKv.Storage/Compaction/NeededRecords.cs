using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>Copies the records of a run that recovery still needs, piece by piece.</summary>
/// <remarks>
/// - Objects and hints: the record that the index refers to. All others are superseded.
/// - Removals: needed as long as an older file may hold a record of the key. The first of a key is enough, because no later record of the
///   run is copied when the key is absent.
/// - Facts: the same two rules.
/// - Dots: the largest number. Sessions: the last opening; a closing matters only at the end of the log.
/// </remarks>
internal sealed class NeededRecords(CompactionScope scope, CompactedFile target, Reencryption? reencryption)
{
    private readonly LoopIndex _removed = new();
    private readonly HashSet<string> _removedFacts = new(StringComparer.Ordinal);
    private ulong _dotsReserved;
    private byte[] _session = [];

    /// <summary>See <see cref="SegmentHeader.RemovalBytes"/>.</summary>
    public long RemovalBytes { get; private set; }

    /// <summary>Whether a file before the run may hold a record that a removal in the current file supersedes.</summary>
    public bool KeepsRemovals { get; set; } = true;

    /// <summary>Marks the records of a loop's keys that are needed. Runs on that loop.</summary>
    public void Mark(RecordReader piece, int loop, LoopIndex index)
    {
        foreach (ref FoundRecord record in piece.Records)
        {
            if (SpaceOf(record.Type) is not { } space || scope.LoopOfHash(record.Hash) != loop)
                continue;
            record.IsNeeded = RecordTypes.IsRemoval(record.Type)
                ? KeepsRemovals && index.Of(space).Find(piece.KeyOf(record), record.Hash) is null
                : index.Of(space).RefersTo(record.At, piece.KeyOf(record), record.Hash);
        }
    }

    /// <summary>Copies the needed records of a piece, after every loop has marked its own.</summary>
    public void Copy(RecordReader piece)
    {
        foreach (ref FoundRecord record in piece.Records)
        {
            ReadOnlySpan<byte> key = piece.KeyOf(record);
            ReadOnlySpan<byte> value = piece.ObjectOf(record);
            bool isRemoval = RecordTypes.IsRemoval(record.Type);
            switch (record.Type)
            {
                case RecordType.DotsReserved:
                    _dotsReserved = Math.Max(_dotsReserved, BinaryPrimitives.ReadUInt64LittleEndian(value));
                    break;
                case RecordType.Opened:
                    _session = value.ToArray();
                    break;
                case RecordType.Fact:
                    record.IsNeeded = IsFactNeeded(Encoding.ASCII.GetString(key), record);
                    isRemoval = value.IsEmpty;
                    break;
                default:
                    record.IsNeeded = record.IsNeeded && (!isRemoval || IsFirstRemoval(key, record));
                    break;
            }

            if (!record.IsNeeded)
                continue;
            if (reencryption is not null && RecordTypes.IsPut(record.Type))
                reencryption.Copy(record.Type, key, value, target);
            else
                target.Append(record.Type, key, value);
            RemovalBytes += isRemoval ? RecordFormat.SizeOf(key.Length, 0) : 0;
        }
    }

    /// <summary>Marks the puts of an older file whose keys were removed since. Runs on the loop of these keys.</summary>
    public void MarkRemoved(RecordReader piece, int loop, LoopIndex index)
    {
        foreach (ref FoundRecord record in piece.Records)
        {
            if (RecordTypes.IsPut(record.Type) && scope.LoopOfHash(record.Hash) == loop)
                record.IsNeeded = !index.Of(SpaceOf(record.Type)!.Value).TryFind(piece.KeyOf(record), record.Hash, out _, out _);
        }
    }

    /// <summary>Removes the marked keys and absent facts of an older file again: a damaged record may have been their removal.</summary>
    public void RepeatRemovals(RecordReader piece)
    {
        foreach (ref readonly FoundRecord record in piece.Records)
        {
            ReadOnlySpan<byte> key = piece.KeyOf(record);
            bool isFact = record.Type == RecordType.Fact;
            bool isRemoved = isFact
                ? IsFactNeeded(Encoding.ASCII.GetString(key), record with { ObjectBytes = 0 })
                : record.IsNeeded && IsFirstRemoval(key, record);
            if (!isRemoved)
                continue;
            target.Append(isFact ? RecordType.Fact : RecordTypes.RemovedIn(SpaceOf(record.Type)!.Value), key, default);
            RemovalBytes += RecordFormat.SizeOf(key.Length, 0);
        }
    }

    /// <summary>Takes the facts, the session and the dots that damaged records may have held from memory.</summary>
    public void Restore(Salvage salvage)
    {
        foreach ((string name, ReadOnlyMemory<byte> value) in scope.Facts.At(salvage.Check.IsDamaged))
        {
            // A mark of time is true only in its place.
            if (TimeMarks.SecondsOf(name) is null)
                target.Append(RecordType.Fact, Encoding.ASCII.GetBytes(name), value.Span);
            else
                scope.Facts.Apply(name, default, default, 0);
        }

        _session = salvage.Session.ToBytes();
        _dotsReserved = salvage.DotsReserved;
    }

    /// <summary>Copies what is needed once for the whole run.</summary>
    public void CopyRest()
    {
        if (_session.Length > 0)
            target.Append(RecordType.Opened, default, _session);
        if (_dotsReserved == 0)
            return;
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(number, _dotsReserved);
        target.Append(RecordType.DotsReserved, default, number);
    }

    /// <summary>The space that a record's key belongs to; null for records without a key, and for facts.</summary>
    public static StoreSpace? SpaceOf(RecordType type) => RecordTypes.PlainOf(type) switch
    {
        RecordType.Put or RecordType.Removed => StoreSpace.Objects,
        RecordType.HintPut or RecordType.HintRemoved => StoreSpace.Hints,
        RecordType.PagePut or RecordType.PageRemoved => StoreSpace.Pages,
        RecordType.EntryPut or RecordType.EntryRemoved => StoreSpace.Entries,
        _ => null,
    };

    private bool IsFirstRemoval(ReadOnlySpan<byte> key, in FoundRecord record)
    {
        KeyIndex removed = _removed.Of(SpaceOf(record.Type)!.Value);
        if (removed.TryFind(key, record.Hash, out _, out _))
            return false;

        // A repeated removal only wastes disk space.
        if (removed.Bytes < scope.WorkBytesMax)
            removed.Put(key, record.Hash, record.At, 0);
        return true;
    }

    private bool IsFactNeeded(string name, in FoundRecord record)
    {
        bool isKnown = scope.Facts.TryFind(name, out LogPosition newest);
        return record.ObjectBytes > 0 ? isKnown && newest == record.At : !isKnown && KeepsRemovals && _removedFacts.Add(name);
    }
}
