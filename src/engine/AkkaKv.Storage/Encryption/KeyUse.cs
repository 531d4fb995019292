using System.Buffers.Binary;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Encryption;

/// <summary>The part of the manifest that lists the keys of a directory.</summary>
/// <remarks>Invariant: a key is listed durably before its first record is written, and until its last file is durably deleted.</remarks>
/// <param name="Current">The key of new records.</param>
/// <param name="Older">Other keys that records may have, and <see cref="EncryptionKey.PlainId"/> while there may be plain ones.</param>
/// <param name="FirstSegment">Segments from this number on have only the current key; or <see cref="UnknownSegment"/>.</param>
internal sealed record KeyUse(ulong Current, IReadOnlyList<ulong> Older, uint FirstSegment)
{
    /// <summary>The writer may still be using an older key.</summary>
    public const uint UnknownSegment = uint.MaxValue;

    private const int FixedBytes = 12;

    public IEnumerable<ulong> Needed => Older.Where(static id => id != EncryptionKey.PlainId).Prepend(Current);

    public bool HasPlain => Older.Contains(EncryptionKey.PlainId);

    public int Bytes => FixedBytes + (Older.Count * sizeof(ulong));

    public static KeyUse OfEmptyStore(ulong key) => new(key, [], FirstSegment: 1);

    public static KeyUse OfPlainStore(ulong key) => new(key, [EncryptionKey.PlainId], UnknownSegment);

    public KeyUse SwitchTo(ulong key) => new(key, [.. Older.Append(Current).Where(id => id != key)], UnknownSegment);

    /// <summary>Whether a file may have a record, live or superseded, that is plain or has an older key.</summary>
    public bool IsStale(LogFile file) =>
        Older.Count > 0 && (file.Name.IsCompacted ? file.Header.KeyId != Current : file.Name.Last < FirstSegment);

    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target, Current);
        BinaryPrimitives.WriteUInt32LittleEndian(target[8..], FirstSegment);
        foreach ((int index, ulong id) in Older.Index())
            BinaryPrimitives.WriteUInt64LittleEndian(target[(FixedBytes + (index * sizeof(ulong)))..], id);
    }

    /// <returns>Null when the bytes have an impossible length.</returns>
    public static KeyUse? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < FixedBytes || (bytes.Length - FixedBytes) % sizeof(ulong) != 0)
            return null;
        var older = new List<ulong>();
        for (int at = FixedBytes; at < bytes.Length; at += sizeof(ulong))
            older.Add(BinaryPrimitives.ReadUInt64LittleEndian(bytes[at..]));
        return new KeyUse(BinaryPrimitives.ReadUInt64LittleEndian(bytes), older, BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]));
    }
}
