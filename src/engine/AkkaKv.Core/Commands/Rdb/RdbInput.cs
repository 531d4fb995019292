using System.Buffers.Binary;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Rdb;

/// <summary>Reads the numbers and strings of an RDB file or a dump. Every method may throw an <see cref="RdbException"/>.</summary>
/// <remarks>Memory follows the bytes that have arrived, so a damaged length reserves none.</remarks>
internal sealed class RdbInput(Stream stream)
{
    private const int FirstBufferBytes = 64 << 10;

    // The limit of Redis.
    private const int StringBytesMax = 512 << 20;

    private RdbException? _deferred;

    /// <summary>The limit of all compressed strings together, once they are expanded.</summary>
    public long ExpandedBytesLeft { get; set; } = long.MaxValue;

    public long Position { get; private set; }

    /// <summary>That of all bytes so far.</summary>
    public ulong Checksum { get; private set; }

    /// <summary>Lets the checksum begin with a header, for the next of several joined files.</summary>
    public void BeginFile(ReadOnlySpan<byte> header, long start) => (Position, Checksum) = (start + header.Length, Crc64.Of(header));

    public RdbException Damaged(string cause) => new($"it is damaged before byte {Position}: {cause}");

    /// <summary>For a fault that leaves no doubt about where the next item begins.</summary>
    public RdbException Invalid(string cause) => new(Damaged(cause).Message) { IsWithinValue = true };

    /// <summary>Keeps such a fault for the end of its value. See <see cref="WholeValue"/>.</summary>
    public void Defer(string cause) => _deferred ??= Invalid(cause);

    /// <summary>The items of one packed string of a value. A fault among them ends them, and is deferred.</summary>
    public IEnumerable<T> Deferring<T>(IEnumerable<T> packed)
    {
        using IEnumerator<T> items = packed.GetEnumerator();
        while (TryMoveNext())
            yield return items.Current;

        bool TryMoveNext()
        {
            try
            {
                return items.MoveNext();
            }
            catch (RdbException fault) when (fault.IsWithinValue)
            {
                _deferred ??= fault;
                return false;
            }
        }
    }

    /// <summary>The members of a value up to its first fault, which it throws once it has read the rest.</summary>
    public IEnumerable<T> WholeValue<T>(IEnumerable<T> members)
    {
        foreach (T member in members.Where(_ => _deferred is null))
            yield return member;
        (RdbException? fault, _deferred) = (_deferred, null);
        if (fault is not null)
            throw fault;
    }

    public byte Byte()
    {
        int next = stream.ReadByte();
        Count(next < 0 ? [] : [(byte)next], wanted: 1);
        return (byte)next;
    }

    /// <summary>A signed little-endian number.</summary>
    public long Integer(int width)
    {
        Span<byte> bytes = stackalloc byte[width];
        Fill(bytes);
        return PackedStrings.IntegerOf(bytes);
    }

    /// <summary>An unsigned number of variable width, such as a length.</summary>
    public ulong Number() => NumberAfter(Byte());

    /// <summary>Reads a count, and then each item when it is asked for.</summary>
    public IEnumerable<T> Each<T>(Func<T> read)
    {
        for (ulong left = Number(); left > 0; left--)
            yield return read();
    }

    /// <summary>Reads a count, and drops so many items.</summary>
    public void SkipEach(Action read)
    {
        for (ulong left = Number(); left > 0; left--)
            read();
    }

    public byte[] String() => Byte() switch
    {
        >= 0xC0 and <= 0xC2 and var code => Request.Digits(Integer(1 << (code & 3))),
        0xC3 => Expand(Number(), Number()),
        var first => Bytes(NumberAfter(first)),
    };

    public byte[] Bytes(ulong count)
    {
        int length = LengthOf(count);
        var bytes = new byte[Math.Min(length, FirstBufferBytes)];
        Fill(bytes);
        for (int read = bytes.Length; read < length; read = bytes.Length)
        {
            Array.Resize(ref bytes, (int)Math.Min(length, 4L * read));
            Fill(bytes.AsSpan(read));
        }

        return bytes;
    }

    private int LengthOf(ulong count) =>
        count <= StringBytesMax ? (int)count : throw Damaged($"a string must have at most {StringBytesMax} bytes; found {count}");

    private ulong NumberAfter(byte first) => first switch
    {
        < 0x40 => first,
        < 0x80 => (uint)(((first & 0x3F) << 8) + Byte()),
        0x80 => BinaryPrimitives.ReverseEndianness((uint)Integer(4)),
        0x81 => BinaryPrimitives.ReverseEndianness((ulong)Integer(8)),
        _ => throw Damaged($"no length begins with the byte {first}"),
    };

    private byte[] Expand(ulong packedBytes, ulong plainBytes)
    {
        (byte[] packed, int length) = (Bytes(packedBytes), LengthOf(plainBytes));
        if (length > (long)packed.Length * Lzf.GrowthMax)
            throw Damaged("a compressed string has a wrong length");
        if ((ExpandedBytesLeft -= length) < 0)
            throw new RdbException("it is too large once it is expanded");
        var plain = new byte[length];
        return Lzf.TryExpand(packed, plain) ? plain : throw Damaged("a compressed string cannot be expanded");
    }

    private void Fill(Span<byte> bytes) => Count(bytes[..stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)], bytes.Length);

    private void Count(ReadOnlySpan<byte> read, int wanted)
    {
        (Position, Checksum) = (Position + read.Length, Crc64.Of(read, Checksum));
        if (read.Length < wanted)
            throw new RdbException($"it is truncated after {Position} bytes");
    }
}
