using System.Buffers.Binary;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Log;

/// <summary>
/// The first 100 bytes of an index file: 8 magic, 4 format version, 4 offset at which the records of the data file end, 4 digest of these
/// records, 4 CRC-32C of the entries, 8 length of the index file, 64 bytes that are a copy of the data file's header, and 4 CRC-32C of
/// everything before. Entries follow; see <see cref="IndexEntryFormat"/>.
/// </summary>
/// <remarks>
/// The copied header binds the index to a file of this name, length and store. The digest binds it to the file's records: it must be equal
/// to that in the segment's seal, or in the header of a compacted file. A directory that was restored from a backup has files with the same
/// headers and other records.
/// </remarks>
internal readonly record struct IndexHeader(uint End, uint Digest, uint EntriesChecksum, long FileBytes)
{
    public const int Bytes = ChecksumOffset + sizeof(uint);
    public const string Extension = ".index";

    // Version 1 has no states. An earlier release ignores a later version, and reads the data file.
    private const uint Version = 2;
    private const int DataHeaderOffset = 32;
    private const int ChecksumOffset = DataHeaderOffset + SegmentHeader.Bytes;

    private static ReadOnlySpan<byte> Magic => "AKVINDEX"u8;

    /// <summary>The name of a data file's index.</summary>
    public static string FileNameOf(LogFileName data) => data.ToString()[..^LogFileName.Extension.Length] + Extension;

    public byte[] ToBytes(in SegmentHeader data)
    {
        var bytes = new byte[Bytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Version);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), End);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(16), Digest);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(20), EntriesChecksum);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), FileBytes);
        data.ToBytes().CopyTo(bytes, DataHeaderOffset);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(ChecksumOffset), Crc32C.Of(bytes.AsSpan(0, ChecksumOffset)));
        return bytes;
    }

    /// <summary>Reads a whole index file.</summary>
    /// <returns>False when it is damaged, incomplete, of another version, or the index of another data file.</returns>
    public static bool TryRead(ReadOnlySpan<byte> file, in SegmentHeader data, out IndexHeader header)
    {
        header = default;
        if (!IsValid(file, data.ToBytes()))
            return false;
        header = new IndexHeader(
            BinaryPrimitives.ReadUInt32LittleEndian(file[12..]),
            BinaryPrimitives.ReadUInt32LittleEndian(file[16..]),
            BinaryPrimitives.ReadUInt32LittleEndian(file[20..]),
            BinaryPrimitives.ReadInt64LittleEndian(file[24..]));
        return true;
    }

    /// <summary>Whether a whole index file has valid checksums and belongs to the data file with this header.</summary>
    public static bool IsValid(ReadOnlySpan<byte> file, ReadOnlySpan<byte> dataHeader) =>
        file.Length >= Bytes && file.StartsWith(Magic) && BinaryPrimitives.ReadUInt32LittleEndian(file[8..]) is 1 or Version
        && BinaryPrimitives.ReadUInt32LittleEndian(file[ChecksumOffset..]) == Crc32C.Of(file[..ChecksumOffset])
        && file[DataHeaderOffset..ChecksumOffset].SequenceEqual(dataHeader)
        && BinaryPrimitives.ReadInt64LittleEndian(file[24..]) == file.Length
        && BinaryPrimitives.ReadUInt32LittleEndian(file[20..]) == Crc32C.Of(file[Bytes..]);
}
