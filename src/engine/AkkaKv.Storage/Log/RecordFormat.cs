using System.Buffers.Binary;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Log;

/// <summary>A record in a buffer.</summary>
internal readonly ref struct RecordView(RecordType type, LogPosition floor, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, int bytes)
{
    public RecordType Type { get; } = type;

    /// <summary>What an index file knows of the object.</summary>
    public IndexState State { get; init; }

    /// <summary>Everything in the log before this position was durable when the record was written.</summary>
    public LogPosition Floor { get; } = floor;

    public ReadOnlySpan<byte> Key { get; } = key;

    public ReadOnlySpan<byte> Object { get; } = value;

    /// <summary>The length on disk in bytes, padding included.</summary>
    public int Bytes { get; } = bytes;
}

/// <summary>
/// The format of a record: 4 bytes CRC-32C, 4 object length, 2 key length, 1 type, 1 zero, 8 floor, key, object, zeros
/// up to a multiple of 8. Little-endian. The CRC covers everything after itself and is seeded with the store id and the
/// record's position, so a copy of a record elsewhere is not a valid record: a value that contains a log, a block of a
/// deleted file, a misdirected write.
/// </summary>
internal static class RecordFormat
{
    public const int HeaderBytes = 20;
    public const int Alignment = 8;

    /// <summary>A record without key and object, such as a seal.</summary>
    public const int EmptyRecordBytes = 24;

    /// <summary>
    /// The largest object in bytes: far above the gateway's limit, and below what an array and a segment can hold.
    /// </summary>
    public const int ObjectBytesMax = 1 << 30;

    /// <summary>The digest of a file without records.</summary>
    public const uint EmptyDigest = uint.MaxValue;

    private const byte LastType = 31;

    public static uint StoreSeed(ulong storeId) => Crc32C.Continue(uint.MaxValue, storeId);

    public static int SizeOf(int keyBytes, int objectBytes) => (HeaderBytes + keyBytes + objectBytes + Alignment - 1) & -Alignment;

    /// <summary>
    /// Writes a record at the start of the target, which must be at least as long as the record and may hold any
    /// content.
    /// </summary>
    public static void Write(
        Span<byte> target,
        uint storeSeed,
        LogPosition at,
        LogPosition floor,
        RecordType type,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value)
    {
        target = target[..SizeOf(key.Length, value.Length)];
        BinaryPrimitives.WriteUInt32LittleEndian(target[4..], (uint)value.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(target[8..], (ushort)key.Length);
        target[10] = (byte)type;
        target[11] = 0;
        BinaryPrimitives.WriteUInt64LittleEndian(target[12..], floor.Packed);
        key.CopyTo(target[HeaderBytes..]);
        value.CopyTo(target[(HeaderBytes + key.Length)..]);
        target[(HeaderBytes + key.Length + value.Length)..].Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(target, Checksum(target, storeSeed, at));
    }

    /// <summary>
    /// Reads the record at the start of <paramref name="bytes"/>, which were read from position <paramref name="at"/>.
    /// </summary>
    /// <returns>False when no complete, valid record starts there.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, uint storeSeed, LogPosition at, out RecordView record)
    {
        record = default;
        if (!TryMeasure(bytes, at, out int size) || size > bytes.Length
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Checksum(bytes[..size], storeSeed, at))
            return false;
        ReadOnlySpan<byte> key = bytes.Slice(HeaderBytes, BinaryPrimitives.ReadUInt16LittleEndian(bytes[8..]));
        ReadOnlySpan<byte> value = bytes.Slice(HeaderBytes + key.Length, BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]));
        record = new RecordView((RecordType)bytes[10], FloorOf(bytes), key, value, size);
        return true;
    }

    /// <summary>Reads the length of a record from its header, without verifying the checksum.</summary>
    /// <returns>False when no record can start with these bytes.</returns>
    public static bool TryMeasure(ReadOnlySpan<byte> bytes, LogPosition at, out int size)
    {
        size = 0;
        if (bytes.Length < EmptyRecordBytes || bytes[10] is 0 or > LastType || bytes[11] != 0)
            return false;
        uint objectBytes = BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]);
        LogPosition floor = FloorOf(bytes);
        if (objectBytes > ObjectBytesMax || floor > at || floor.Segment == 0)
            return false;
        size = SizeOf(BinaryPrimitives.ReadUInt16LittleEndian(bytes[8..]), (int)objectBytes);
        return true;
    }

    /// <summary>
    /// Extends the digest of a file's records by the next one. It is a CRC-32C of their checksums in order, so two files that differ in one
    /// record have different digests.
    /// </summary>
    public static uint Digest(uint before, ReadOnlySpan<byte> record) => Crc32C.Continue(before, record[..sizeof(uint)]);

    private static LogPosition FloorOf(ReadOnlySpan<byte> record) =>
        LogPosition.Unpack(BinaryPrimitives.ReadUInt64LittleEndian(record[12..]));

    private static uint Checksum(ReadOnlySpan<byte> record, uint storeSeed, LogPosition at) =>
        ~Crc32C.Continue(Crc32C.Continue(storeSeed, at.Packed), record[4..]);
}
