using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>
/// The first 64 bytes of a file of the log: 8 magic, 4 format version, 4 id, 8 store id, 8 file length; of a compacted file also 4 first
/// and 4 last segment number, 8 bytes of kept removals, a 4-byte digest and an 8-byte key id; and in the last 4 a CRC-32C of everything
/// before. Later formats keep the places of magic, version and CRC, so that an older program can tell a newer format from corruption.
/// </summary>
internal readonly record struct SegmentHeader(LogFileName File, ulong StoreId, long SegmentBytes)
{
    public const int Bytes = 64;
    public const string UnfinishedExtension = WholeFile.UnfinishedExtension;

    /// <summary>The format of compacted files. Segments have version 1, which older programs read.</summary>
    private const uint CompactedVersion = 2;
    private const int ChecksumOffset = Bytes - 4;

    private static ReadOnlySpan<byte> Magic => "AKVSEGMT"u8;

    public uint Number => File.Id;

    /// <summary>
    /// Bytes of removals in a compacted file. They must stay as long as an older file may hold a record of the same key, so they are not
    /// garbage.
    /// </summary>
    public long RemovalBytes { get; init; }

    /// <summary>The digest of a compacted file's records; 0 in files of older releases. That of a segment is in its seal.</summary>
    public uint Digest { get; init; }

    /// <summary>The key with which all objects and hints of a compacted file are encrypted; 0 when no such key is known.</summary>
    public ulong KeyId { get; init; }

    /// <summary>The file name of a segment that is still being filled with zeros.</summary>
    public static string UnfinishedFileName(uint number) =>
        LogFileName.Segment(number).ToString()[..^LogFileName.Extension.Length] + UnfinishedExtension;

    public byte[] ToBytes()
    {
        var bytes = new byte[Bytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), File.IsCompacted ? CompactedVersion : 1);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), File.Id);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), StoreId);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), SegmentBytes);
        if (File.IsCompacted)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(32), File.First);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(36), File.Last);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(40), RemovalBytes);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(48), Digest);
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(52), KeyId);
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(ChecksumOffset), Crc32C.Of(bytes.AsSpan(0, ChecksumOffset)));
        return bytes;
    }

    /// <summary>Checks that the file is the expected one of the expected store.</summary>
    /// <param name="file">At least the start of the file.</param>
    /// <exception cref="StoreOpenException">It is not; the message names the file and the difference.</exception>
    public static SegmentHeader Read(ReadOnlySpan<byte> file, long fileLength, IStoreDisk disk, LogFileName expected, ulong expectedStore)
    {
        string path = Path.Combine(disk.Directory, expected.ToString());
        if (file.Length < Bytes || !file.StartsWith(Magic)
            || BinaryPrimitives.ReadUInt32LittleEndian(file[ChecksumOffset..]) != Crc32C.Of(file[..ChecksumOffset]))
            throw StoreErrors.Corrupt(path, 0, "the segment's header is invalid");
        uint version = BinaryPrimitives.ReadUInt32LittleEndian(file[8..]);
        if (version > CompactedVersion)
            throw StoreErrors.NewerFormat(path, version, CompactedVersion);
        uint id = BinaryPrimitives.ReadUInt32LittleEndian(file[12..]);
        LogFileName name = version == CompactedVersion
            ? new(BinaryPrimitives.ReadUInt32LittleEndian(file[32..]), BinaryPrimitives.ReadUInt32LittleEndian(file[36..]), id)
            : LogFileName.Segment(id);
        var header = new SegmentHeader(
            name, BinaryPrimitives.ReadUInt64LittleEndian(file[16..]), BinaryPrimitives.ReadInt64LittleEndian(file[24..]))
        {
            RemovalBytes = BinaryPrimitives.ReadInt64LittleEndian(file[40..]),
            Digest = BinaryPrimitives.ReadUInt32LittleEndian(file[48..]),
            KeyId = BinaryPrimitives.ReadUInt64LittleEndian(file[52..]),
        };
        if (header.StoreId != expectedStore)
            throw StoreErrors.Corrupt(
                path, 16, $"the segment belongs to store {header.StoreId:x16}, the directory to store {expectedStore:x16}");
        if (name != expected)
            throw StoreErrors.Corrupt(path, 12, $"the file holds {name}");
        if (header.SegmentBytes != fileLength)
            throw StoreErrors.Corrupt(path, 24, $"the header states {header.SegmentBytes} bytes, but the file has {fileLength}");
        return header;
    }
}
