using System.Buffers.Binary;

namespace AkkaKv.Commands.Rdb;

/// <summary>The inverse of <see cref="RdbInput"/>, without compression.</summary>
internal sealed class RdbOutput(Stream stream)
{
    public void Byte(int code) => stream.WriteByte((byte)code);

    public void Bytes(ReadOnlySpan<byte> bytes) => stream.Write(bytes);

    public void Integer(long number, int width = sizeof(long))
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        Bytes(bytes[..width]);
    }

    /// <summary>A negative number is written as the unsigned one with its bits.</summary>
    public void Number(long number)
    {
        (int first, int more) = (ulong)number switch
        {
            < 1 << 6 => ((int)number, 0),
            < 1 << 14 => (0x40 | ((int)number >> 8), 1),
            <= uint.MaxValue => (0x80, 4),
            _ => (0x81, 8),
        };
        Byte(first);
        while (more-- > 0)
            Byte((int)(number >> (8 * more)));
    }

    public void String(ReadOnlySpan<byte> bytes)
    {
        Number(bytes.Length);
        Bytes(bytes);
    }
}
