using System.Buffers.Binary;

namespace AkkaKv.Storage.Log;

/// <summary>
/// An index file has one entry for each record of its data file, in the same order: 4 bytes object length, 2 key length, 1 type, 1 zero,
/// the key, and the object unless the record is a put. The position of a record is the sum of the lengths before it.
/// </summary>
internal static class IndexEntryFormat
{
    private const int HeaderBytes = 8;

    public static int SizeOf(RecordType type, int keyBytes, int objectBytes) =>
        HeaderBytes + keyBytes + (HasObject(type) ? objectBytes : 0);

    /// <summary>Writes an entry at the start of the target.</summary>
    public static void Write(Span<byte> target, RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(target, (uint)value.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(target[4..], (ushort)key.Length);
        target[6] = (byte)type;
        target[7] = 0;
        key.CopyTo(target[HeaderBytes..]);
        if (HasObject(type))
            value.CopyTo(target[(HeaderBytes + key.Length)..]);
    }

    /// <summary>Takes the next entry from the start of the entries. The object of a put is empty.</summary>
    /// <returns>False when no complete entry is left.</returns>
    public static bool TryTake(ref ReadOnlySpan<byte> entries, out RecordView record)
    {
        record = default;
        if (entries.Length < HeaderBytes)
            return false;
        uint objectBytes = BinaryPrimitives.ReadUInt32LittleEndian(entries);
        int keyBytes = BinaryPrimitives.ReadUInt16LittleEndian(entries[4..]);
        var type = (RecordType)entries[6];
        if (objectBytes > RecordFormat.ObjectBytesMax || type is RecordType.None or > RecordTypes.Newest)
            return false;
        int size = SizeOf(type, keyBytes, (int)objectBytes);
        if (size > entries.Length)
            return false;
        record = new RecordView(
            type, default, entries.Slice(HeaderBytes, keyBytes), entries[(HeaderBytes + keyBytes)..size],
            RecordFormat.SizeOf(keyBytes, (int)objectBytes));
        entries = entries[size..];
        return true;
    }

    private static bool HasObject(RecordType type) => !RecordTypes.IsPut(type);
}
