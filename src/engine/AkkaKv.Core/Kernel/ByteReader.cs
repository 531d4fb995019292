using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Core.Kernel;

internal delegate T ItemReader<out T>(ref ByteReader reader);

/// <summary>
/// Reads bytes written by <see cref="ByteWriter"/>. Never throws: a read past the end, or a varint that is not in its
/// shortest form, sets <see cref="Failed"/> permanently and returns zeros. Check <see cref="Failed"/> once at the end.
/// </summary>
public struct ByteReader
{
    private readonly byte[] _array;
    private readonly int _end;
    private int _at;

    public ByteReader(ReadOnlyMemory<byte> bytes)
    {
        ArraySegment<byte> all = MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> segment) ? segment : bytes.ToArray();
        (_array, _at, _end) = (all.Array!, all.Offset, all.Offset + all.Count);
    }

    /// <summary>True after the first failed read.</summary>
    public bool Failed { get; private set; }

    /// <summary>True when no read failed and no byte is left.</summary>
    public readonly bool IsComplete => !Failed && _at == _end;

    public readonly int Left => _end - _at;

    public byte Byte()
    {
        Failed |= _at == _end;
        return Failed ? (byte)0 : _array[_at++];
    }

    public ulong UInt64()
    {
        Failed |= Left < sizeof(ulong);
        return Failed ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(_array.AsSpan((_at += sizeof(ulong)) - sizeof(ulong)));
    }

    public ulong VarInt()
    {
        ulong value = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte part = Byte();
            bool overflows = shift == 63 && part > 1;
            bool padded = shift > 0 && part == 0;
            if (overflows || padded)
                break;
            value |= (ulong)(part & 0x7F) << shift;
            if (part < 0x80)
                return value;
        }

        Failed = true;
        return 0;
    }

    /// <summary>A varint; fails when it exceeds <paramref name="max"/>.</summary>
    public int Count(int max)
    {
        ulong value = VarInt();
        if (value <= (ulong)max)
            return (int)value;
        Failed = true;
        return 0;
    }

    /// <summary>A varint length, then that many bytes. Returns a view, not a copy.</summary>
    public ReadOnlyMemory<byte> Block(int max) => Take(Count(max));

    /// <summary>Reads a count of at most <paramref name="max"/>, and then that many items. Stops at the first failed read.</summary>
    internal List<T> List<T>(int max, ItemReader<T> read)
    {
        var items = new List<T>();
        for (int left = Count(max); left > 0 && !Failed; left--)
            items.Add(read(ref this));
        return items;
    }

    public ReadOnlyMemory<byte> Take(int count)
    {
        if (Failed || count > Left)
        {
            Failed = true;
            return default;
        }

        _at += count;
        return new(_array, _at - count, count);
    }

    /// <summary>UTF-8, preceded by its length in bytes. Other bytes fail: their text would be written with other bytes.</summary>
    public string Text(int max) => Text(max, []);

    /// <param name="frequent">Texts of ASCII for which no string is made.</param>
    internal string Text(int max, ReadOnlySpan<string> frequent)
    {
        ReadOnlySpan<byte> bytes = Block(max).Span;
        foreach (string known in frequent)
        {
            if (Ascii.Equals(bytes, known))
                return known;
        }

        if (StrictText.TryDecode(bytes, out string? text))
            return text;
        Failed = true;
        return "";
    }
}
