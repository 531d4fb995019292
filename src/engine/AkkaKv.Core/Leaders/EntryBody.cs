using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Leaders;

/// <summary>The new state of one key.</summary>
/// <param name="Object">An encoded object, or its change from the state before.</param>
/// <param name="Includes">The version of an object without pages that this one includes.</param>
internal readonly record struct KeyWrite(StoreKey Key, ReadOnlyMemory<byte> Object, ulong Includes);

/// <summary>What an entry of a group's log changes.</summary>
/// <remarks>
/// Layout: the version 1; the ballot; the number of writes; and of each its key, 8 bytes of the included version, and its object.
/// </remarks>
/// <param name="LastBallot">No write of this entry or of an earlier one has a later ballot.</param>
/// <param name="Writes">Those of one key are in their order.</param>
internal sealed record EntryBody(ulong LastBallot, KeyWrite[] Writes)
{
    private const byte Version = 1;

    // The lengths of the key and of the object, and the included version.
    private const int WriteOverheadBytes = 3 + 5 + sizeof(ulong);

    private const int PartBytesMax = 1 << 20;

    /// <summary>Encodes writes as at least one body. Each ends with the write that passes the size of a part.</summary>
    public static List<ReadOnlyMemory<byte>> EncodeParts(ulong lastBallot, ReadOnlySpan<KeyWrite> writes, int writesMax)
    {
        List<ReadOnlyMemory<byte>> parts = [];
        for (int count; !writes.IsEmpty || parts.Count == 0; writes = writes[count..])
        {
            long bytes = 0;
            for (count = 0; count < Math.Min(writes.Length, writesMax) && bytes < PartBytesMax; count++)
                bytes += writes[count].Key.Span.Length + writes[count].Object.Length;
            parts.Add(Encode(lastBallot, writes[..count]));
        }

        return parts;
    }

    public static ReadOnlyMemory<byte> Encode(ulong lastBallot, ReadOnlySpan<KeyWrite> writes)
    {
        int bytes = 16;
        foreach (ref readonly KeyWrite write in writes)
            bytes += write.Key.Span.Length + write.Object.Length + WriteOverheadBytes;
        var output = new ByteWriter(bytes);
        output.Byte(Version);
        output.VarInt(lastBallot);
        output.VarInt((ulong)writes.Length);
        foreach (ref readonly KeyWrite write in writes)
        {
            output.Block(write.Key.Span);
            output.UInt64(write.Includes);
            output.Block(write.Object.Span);
        }

        return output.Written;
    }

    /// <inheritdoc cref="Decode"/>
    public static EntryBody? Of(LogEntry entry) => (EntryBody?)(entry.Decoded ??= Decode(entry.Body));

    /// <returns>Null for other bytes. The keys and the objects are views of them.</returns>
    public static EntryBody? Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        (byte version, ulong lastBallot) = (input.Byte(), input.VarInt());
        var writes = new KeyWrite[input.Count(input.Left / sizeof(ulong))];
        for (int at = 0; at < writes.Length; at++)
        {
            if (!StoreKey.TryRead(input.Block(StoreKey.BytesMax), out StoreKey? key))
                return null;
            ulong includes = input.UInt64();
            writes[at] = new KeyWrite(key!, input.Block(int.MaxValue), includes);
        }

        return input.IsComplete && version == Version ? new EntryBody(lastBallot, writes) : null;
    }
}
