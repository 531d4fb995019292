using System.Globalization;
using System.Text;

namespace AkkaKv.Commands.Protocol;

/// <summary>Writes several elements of RESP to one buffer.</summary>
/// <param name="capacity">The expected number of bytes; the buffer grows past it.</param>
internal sealed class RespWriter(int capacity)
{
    private const int DigitsMax = 11;
    private const int FramingBytes = DigitsMax + 5;

    // Not cleared, because only the written bytes are ever shown.
    private byte[] _buffer = GC.AllocateUninitializedArray<byte>(capacity + FramingBytes);

    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, Length);

    public int Length { get; private set; }

    public void Header(char type, int number) => Length += WriteLine(Reserve(FramingBytes), type, number);

    public void Bulk(ReadOnlySpan<byte> value)
    {
        Span<byte> free = Reserve(value.Length + FramingBytes);
        int start = WriteLine(free, '$', value.Length), end = start + value.Length;
        value.CopyTo(free[start..]);
        (free[end], free[end + 1]) = ((byte)'\r', (byte)'\n');
        Length += end + 2;
    }

    public void Bulk(string text)
    {
        int bytes = Encoding.UTF8.GetByteCount(text);
        Header('$', bytes);
        Length += Encoding.UTF8.GetBytes(text, Reserve(bytes));
        Append("\r\n"u8);
    }

    public void Bulks(byte[][] values)
    {
        Header('*', values.Length);
        foreach (byte[] value in values)
            Bulk(value);
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Length += bytes.Length;
    }

    /// <returns>Its length.</returns>
    private static int WriteLine(Span<byte> line, char type, int number)
    {
        // Most lines are the lengths of short names.
        int digits = number < 10 ? 1 : 2;
        if (number is >= 0 and < 100)
            (line[1], line[digits]) = ((byte)('0' + (number / 10)), (byte)('0' + (number % 10)));
        else
            number.TryFormat(line[1..], out digits, provider: CultureInfo.InvariantCulture);
        (line[0], line[digits + 1], line[digits + 2]) = ((byte)type, (byte)'\r', (byte)'\n');
        return digits + 3;
    }

    private Span<byte> Reserve(int bytes)
    {
        if (_buffer.Length - Length < bytes)
            Grow(checked(Length + bytes));
        return _buffer.AsSpan(Length);
    }

    private void Grow(int bytesMin)
    {
        byte[] larger = GC.AllocateUninitializedArray<byte>(Math.Max(bytesMin, (int)Math.Min(2L * _buffer.Length, Array.MaxLength)));
        Written.CopyTo(larger);
        _buffer = larger;
    }
}
