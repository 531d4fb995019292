using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>
/// The file "synced": a position of the log before which everything was durable. A log that lost its newest records looks like one that
/// never had them; this file shows the difference. Layout: 8 magic, 8 store id, 4 offset, 4 segment, 4 zeros, 4 CRC-32C of everything
/// before.
/// </summary>
/// <remarks>
/// The file is never synced, because an older position is true as well and only proves less. For the same reason a failed write and a
/// damaged file do no harm.
/// </remarks>
internal sealed class SyncedMark(IStoreDisk disk, ulong storeId) : IDisposable
{
    public const string FileName = "synced";

    private const int Bytes = 32;
    private const int ChecksumOffset = Bytes - sizeof(uint);

    private IStoreFile? _file;

    private static ReadOnlySpan<byte> Magic => "AKVSYNCD"u8;

    /// <summary>The position in the file; the start of the log when there is no valid one of this store.</summary>
    public static LogPosition Read(IStoreDisk disk, ulong storeId)
    {
        if (!disk.Exists(FileName))
            return default;
        Span<byte> bytes = stackalloc byte[Bytes];
        using IStoreFile file = disk.Open(FileName);
        bool isValid = file.ReadAt(0, bytes) == Bytes && bytes.StartsWith(Magic)
            && BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]) == storeId
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumOffset..]) == Crc32C.Of(bytes[..ChecksumOffset]);
        return isValid ? LogPosition.Unpack(BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..])) : default;
    }

    /// <summary>The content of the file.</summary>
    public static byte[] BytesOf(ulong storeId, LogPosition floor)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        bytes.Clear();
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], storeId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], floor.Packed);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumOffset..], Crc32C.Of(bytes[..ChecksumOffset]));
        return bytes.ToArray();
    }

    /// <param name="floor">Everything before it is durable.</param>
    public void Write(LogPosition floor)
    {
        try
        {
            _file ??= disk.Exists(FileName) ? disk.Open(FileName) : disk.Create(FileName);
            _file.WriteAt(0, BytesOf(storeId, floor));
        }
        catch (IOException)
        {
            // The file keeps an older position. The next write tries again.
        }
    }

    public void Dispose() => _file?.Dispose();
}
