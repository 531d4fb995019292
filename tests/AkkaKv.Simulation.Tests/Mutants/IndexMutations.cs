using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>A disk that changes each index before it gets its name: removals become empty records, with valid checksums.</summary>
internal sealed class ForgetsInIndexes(IStoreDisk inner) : MutantDisk(inner)
{
    public override void Rename(string from, string to)
    {
        if (to.EndsWith(IndexHeader.Extension, StringComparison.Ordinal))
            Forget(Inner.Open(from), IndexFiles.HeaderOfDataFile(Inner, to));
        Inner.Rename(from, to);
    }

    private static void Forget(IStoreFile file, in SegmentHeader data)
    {
        var bytes = new byte[file.Length];
        file.ReadAt(0, bytes);
        IndexHeader.TryRead(bytes, data, out IndexHeader header).ShouldBeTrue();
        Span<byte> entries = bytes.AsSpan(IndexHeader.Bytes);
        ReadOnlySpan<byte> rest = entries;
        while (!rest.IsEmpty)
        {
            Span<byte> entry = entries[^rest.Length..];
            IndexEntryFormat.TryTake(ref rest, out RecordView record).ShouldBeTrue();
            if (RecordTypes.IsRemoval(record.Type))
                IndexEntryFormat.Write(entry, RecordType.Mark, record.Key.ToArray(), default);
        }

        (header with { EntriesChecksum = Crc32C.Of(entries) }).ToBytes(data).CopyTo(bytes, 0);
        file.WriteAt(0, bytes);
        file.Sync();
    }
}

/// <summary>
/// A disk that writes the entries of its first index into every later one, with valid checksums: the data file is another one, and the index
/// is used nevertheless.
/// </summary>
internal sealed class KeepsItsFirstIndex(IStoreDisk inner) : MutantDisk(inner)
{
    private byte[]? _entries;
    private uint _end;

    public override void Rename(string from, string to)
    {
        if (to.EndsWith(IndexHeader.Extension, StringComparison.Ordinal))
            Change(from, IndexFiles.HeaderOfDataFile(Inner, to));
        Inner.Rename(from, to);
    }

    private void Change(string name, in SegmentHeader data)
    {
        IStoreFile file = Inner.Open(name);
        var bytes = new byte[file.Length];
        file.ReadAt(0, bytes);
        IndexHeader.TryRead(bytes, data, out IndexHeader header).ShouldBeTrue();
        if (_entries is null)
        {
            (_entries, _end) = (bytes[IndexHeader.Bytes..], header.End);
            return;
        }

        // An empty record fills the rest of a longer file; a shorter one keeps its own index.
        if (header.End < _end + RecordFormat.EmptyRecordBytes)
            return;
        var filler = new byte[header.End - _end - RecordFormat.HeaderBytes];
        var last = new byte[IndexEntryFormat.SizeOf(RecordType.Mark, 0, filler.Length)];
        IndexEntryFormat.Write(last, RecordType.Mark, default, filler);
        byte[] entries = [.. _entries, .. last];
        header = header with { EntriesChecksum = Crc32C.Of(entries), FileBytes = IndexHeader.Bytes + entries.Length };
        Inner.Delete(name);
        IStoreFile changed = Inner.Create(name);
        changed.WriteAt(0, [.. header.ToBytes(data), .. entries]);
        changed.Sync();
    }
}

/// <summary>Finds the data file of an index.</summary>
internal static class IndexFiles
{
    public static SegmentHeader HeaderOfDataFile(IStoreDisk disk, string index)
    {
        string name = Path.ChangeExtension(index, LogFileName.Extension);
        LogFileName.TryParse(name, out LogFileName data).ShouldBeTrue();
        IStoreFile file = disk.Open(name);
        var header = new byte[SegmentHeader.Bytes];
        file.ReadAt(0, header);
        return SegmentHeader.Read(header, file.Length, disk, data, BinaryPrimitives.ReadUInt64LittleEndian(header.AsSpan(16)));
    }
}

/// <summary>A disk that deletes a file of the log once it has an index, while the store still lists it.</summary>
internal sealed class DeletesIndexedFiles(IStoreDisk inner) : MutantDisk(inner)
{
    public override void Rename(string from, string to)
    {
        Inner.Rename(from, to);
        if (to.EndsWith(IndexHeader.Extension, StringComparison.Ordinal))
            Inner.Delete(Path.ChangeExtension(to, LogFileName.Extension));
    }
}
