using System.Buffers.Binary;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>Replays the records of complete files from their indexes, so that recovery need not read the files.</summary>
/// <remarks>An index that is missing, damaged or not of this file costs time, never data: the caller reads the file instead.</remarks>
internal sealed class IndexReader(IStoreDisk disk, ulong storeId)
{
    private readonly uint _seed = RecordFormat.StoreSeed(storeId);
    private readonly HashSet<string> _names = [.. disk.List()];
    private byte[] _image = [];

    /// <summary>Passes every record of a sealed or compacted file to the sink, and notes the length of its index.</summary>
    /// <param name="floor">The floor of the segment's seal; nothing for a compacted file.</param>
    /// <returns>False when the file has no valid index. The sink received nothing.</returns>
    public bool TryReplay(LogFile data, RecordSink sink, out LogPosition floor)
    {
        floor = default;
        ReadOnlySpan<byte> file = Read(data);
        if (!IndexHeader.TryRead(file, data.Header, out IndexHeader header) || !HasRecordsOf(data, header, out floor))
            return false;
        ReadOnlySpan<byte> entries = file[IndexHeader.Bytes..];
        if (!IsWhole(entries, header.End))
            return false;
        var at = new LogPosition(data.Name.Id, SegmentHeader.Bytes);
        while (IndexEntryFormat.TryTake(ref entries, out RecordView record))
        {
            sink(at, record);
            at = at with { Offset = at.Offset + (uint)record.Bytes };
        }

        data.IndexBytes = file.Length;
        return true;
    }

    private ReadOnlySpan<byte> Read(LogFile data)
    {
        string name = IndexHeader.FileNameOf(data.Name);
        if (!_names.Contains(name))
            return [];
        try
        {
            using IStoreFile file = disk.Open(name);
            // An entry is shorter than its record.
            if (file.Length > data.Bytes + IndexHeader.Bytes)
                return [];
            int length = (int)file.Length;
            // Larger than needed: the next index is about as long, and each large array may cause a full garbage collection.
            if (_image.Length < length)
                _image = new byte[length + (length / 4)];
            return _image.AsSpan(0, file.ReadAt(0, _image.AsSpan(0, length)));
        }
        catch (IOException)
        {
            return [];
        }
    }

    // The data file may have been replaced by one with the same header. Its last record shows which records it has.
    private bool HasRecordsOf(LogFile data, in IndexHeader header, out LogPosition floor)
    {
        floor = default;
        if (data.Name.IsCompacted)
            return header.End == data.Bytes && header.Digest == data.Header.Digest;
        Span<byte> bytes = stackalloc byte[RecordFormat.EmptyRecordBytes];
        var at = new LogPosition(data.Name.Id, header.End - RecordFormat.EmptyRecordBytes);
        if (header.End > data.Bytes || at.Offset < SegmentHeader.Bytes || data.Content.ReadAt(at.Offset, bytes) < bytes.Length
            || !RecordFormat.TryRead(bytes, _seed, at, out RecordView seal))
            return false;
        floor = seal.Floor;
        return seal.Type == RecordType.Sealed && IsDigest(seal.Object, header.Digest);
    }

    /// <summary>Whether a seal's object is this digest; never for the empty one of an older release.</summary>
    public static bool IsDigest(ReadOnlySpan<byte> value, uint digest) =>
        value.Length == sizeof(uint) && BinaryPrimitives.ReadUInt32LittleEndian(value) == digest;

    // Checked before the first record is passed on: the sink cannot take anything back.
    private static bool IsWhole(ReadOnlySpan<byte> entries, uint end)
    {
        long at = SegmentHeader.Bytes;
        while (IndexEntryFormat.TryTake(ref entries, out RecordView record))
            at += record.Bytes;
        return entries.IsEmpty && at == end;
    }
}
