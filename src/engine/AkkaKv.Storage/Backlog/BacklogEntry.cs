using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backlog;

/// <summary>What the index knows of a dead key or a hint.</summary>
/// <param name="Since">When the record began to wait, by the clock of the index.</param>
internal readonly record struct WaitingRecord(LogPosition At, int Bytes, Presence Presence, ulong Version, uint Since)
{
    /// <summary>The object itself, in a store without a log. <see cref="Bytes"/> is then its length and that of the key.</summary>
    public ReadOnlyMemory<byte> Object { get; init; }
}

/// <summary>A view of an encoded entry of a <see cref="BacklogTable"/>. It is valid as long as its bytes are.</summary>
/// <remarks>
/// Layout: hash, position and version (8 bytes each), the record's length and the time (4 each), the key's length (2), the presence,
/// the flags (1 each), the key, and any <see cref="WaitingRecord.Object"/>. The length of the record is 0 for a removal.
/// </remarks>
internal readonly struct BacklogEntry(byte[] bytes, int start)
{
    public const int HeaderBytes = 36;

    private const byte ShadowsFlag = 1;
    private const byte ObjectFlag = 2;

    public ulong Hash { get; } = BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(start));

    /// <summary>A lower level has an older entry of the key.</summary>
    public bool Shadows { get; init; } = (bytes[start + 35] & ShadowsFlag) != 0;

    public int Bytes => HasObject ? HeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(From(24)) : KeyEnd;

    public bool IsRemoval => BinaryPrimitives.ReadInt32LittleEndian(From(24)) == 0;

    public ReadOnlySpan<byte> Key => From(0)[HeaderBytes..KeyEnd];

    public WaitingRecord Record => new(
        LogPosition.Unpack(BinaryPrimitives.ReadUInt64LittleEndian(From(8))),
        BinaryPrimitives.ReadInt32LittleEndian(From(24)),
        (Presence)From(34)[0],
        BinaryPrimitives.ReadUInt64LittleEndian(From(16)),
        BinaryPrimitives.ReadUInt32LittleEndian(From(28)))
    {
        Object = HasObject ? bytes.AsMemory(start)[KeyEnd..Bytes] : default(ReadOnlyMemory<byte>),
    };

    private bool HasObject => (bytes[start + 35] & ObjectFlag) != 0;

    private int KeyEnd => HeaderBytes + BinaryPrimitives.ReadUInt16LittleEndian(From(32));

    public static BacklogEntry Of(ReadOnlySpan<byte> key, ulong hash, in WaitingRecord record)
    {
        byte[] encoded = new byte[HeaderBytes + key.Length + record.Object.Length];
        Span<byte> target = encoded;
        BinaryPrimitives.WriteUInt64LittleEndian(target, hash);
        BinaryPrimitives.WriteUInt64LittleEndian(target[8..], record.At.Packed);
        BinaryPrimitives.WriteUInt64LittleEndian(target[16..], record.Version);
        BinaryPrimitives.WriteInt32LittleEndian(target[24..], record.Bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(target[28..], record.Since);
        BinaryPrimitives.WriteUInt16LittleEndian(target[32..], (ushort)key.Length);
        target[34] = (byte)record.Presence;
        target[35] = record.Object.IsEmpty ? (byte)0 : ObjectFlag;
        key.CopyTo(target[HeaderBytes..]);
        record.Object.Span.CopyTo(target[(HeaderBytes + key.Length)..]);
        return new BacklogEntry(encoded, 0);
    }

    public static int Compare(BacklogEntry left, BacklogEntry right) =>
        left.Hash != right.Hash ? left.Hash.CompareTo(right.Hash) : left.Key.SequenceCompareTo(right.Key);

    /// <summary>Merges two sorted sequences. A removal disappears with the last entry that it shadows.</summary>
    public static IEnumerable<BacklogEntry> Merge(IEnumerable<BacklogEntry> newer, IEnumerable<BacklogEntry> older)
    {
        using IEnumerator<BacklogEntry> upper = newer.GetEnumerator(), lower = older.GetEnumerator();
        for (bool hasUpper = upper.MoveNext(), hasLower = lower.MoveNext(); hasUpper || hasLower;)
        {
            int order = !hasLower ? -1 : !hasUpper ? 1 : Compare(upper.Current, lower.Current);
            if (order != 0)
                yield return order < 0 ? upper.Current : lower.Current;
            else if (!upper.Current.IsRemoval || lower.Current.Shadows)
                yield return upper.Current with { Shadows = lower.Current.Shadows };
            hasUpper = order > 0 ? hasUpper : upper.MoveNext();
            hasLower = order < 0 ? hasLower : lower.MoveNext();
        }
    }

    public void CopyTo(Span<byte> target)
    {
        From(0)[..Bytes].CopyTo(target);
        target[35] = (byte)((target[35] & ObjectFlag) | (Shadows ? ShadowsFlag : 0));
    }

    private ReadOnlySpan<byte> From(int offset) => bytes.AsSpan(start + offset);
}
