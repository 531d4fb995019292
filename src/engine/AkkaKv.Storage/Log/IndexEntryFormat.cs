using System.Buffers.Binary;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Log;

/// <summary>
/// An index file has an entry for each record of its data file, in that order: 4 bytes object length, 2 key length, 1 type, 1 presence,
/// the key, and the object unless the record is a put. With a presence, 8 bytes version and 8 expiry follow. The position of a record is
/// the sum of the lengths before it.
/// </summary>
internal static class IndexEntryFormat
{
    private const int HeaderBytes = 8;
    private const int StateBytes = 16;

    // In the place of the expiry, which a register with a tag does not use. An earlier release reads it as a time after the year 9999.
    private const long Grouped = (1L << 48) - 1;

    public static int SizeOf(RecordType type, int keyBytes, int objectBytes, Presence presence = default) =>
        HeaderBytes + keyBytes + (HasObject(type) ? objectBytes : presence == Presence.Unexamined ? 0 : StateBytes);

    /// <summary>Writes an entry at the start of the target.</summary>
    public static void Write(
        Span<byte> target, RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, IndexState state = default)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(target, (uint)value.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(target[4..], (ushort)key.Length);
        target[6] = (byte)type;
        target[7] = (byte)state.Presence;
        key.CopyTo(target[HeaderBytes..]);
        if (HasObject(type))
            value.CopyTo(target[(HeaderBytes + key.Length)..]);
        if (state.Presence == Presence.Unexamined)
            return;
        BinaryPrimitives.WriteUInt64LittleEndian(target[(HeaderBytes + key.Length)..], state.Version);
        BinaryPrimitives.WriteInt64LittleEndian(
            target[(HeaderBytes + key.Length + sizeof(ulong))..], state.IsGrouped ? Grouped : state.ExpiresAtMillis);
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
        Presence presence = type == RecordType.Put ? (Presence)entries[7] : default;
        int size = SizeOf(type, keyBytes, (int)objectBytes, presence);
        if (size > entries.Length || presence > Presence.Unsure)
            return false;
        ReadOnlySpan<byte> key = entries.Slice(HeaderBytes, keyBytes), rest = entries[(HeaderBytes + keyBytes)..size];
        record = new RecordView(type, default, key, HasObject(type) ? rest : [], RecordFormat.SizeOf(keyBytes, (int)objectBytes))
        {
            State = presence == Presence.Unexamined ? default : StateOf(presence, rest),
        };
        entries = entries[size..];
        return true;
    }

    private static IndexState StateOf(Presence presence, ReadOnlySpan<byte> bytes)
    {
        var state = new IndexState(
            presence, BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(ulong)..]));
        return state is { Presence: Presence.Unsure, ExpiresAtMillis: Grouped }
            ? state with { ExpiresAtMillis = 0, IsGrouped = true }
            : state;
    }

    private static bool HasObject(RecordType type) => !RecordTypes.IsPut(type);
}
