using System.Buffers;
using System.Globalization;
using System.Text;

namespace AkkaKv.Commands.Protocol;

/// <summary>Writes several elements of RESP to one buffer.</summary>
/// <param name="capacity">The expected number of bytes; the buffer grows past it.</param>
internal readonly struct RespWriter(int capacity)
{
    private const int DigitsMax = 11;
    private const int FramingBytes = DigitsMax + 5;

    private readonly ArrayBufferWriter<byte> _output = new(capacity + FramingBytes);

    public ReadOnlyMemory<byte> Written => _output.WrittenMemory;

    public int Length => _output.WrittenCount;

    public void Header(char type, int number) => _output.Advance(WriteLine(_output.GetSpan(FramingBytes), type, number));

    public void Bulk(ReadOnlySpan<byte> value)
    {
        Span<byte> free = _output.GetSpan(value.Length + FramingBytes);
        int start = WriteLine(free, '$', value.Length), end = start + value.Length;
        value.CopyTo(free[start..]);
        (free[end], free[end + 1]) = ((byte)'\r', (byte)'\n');
        _output.Advance(end + 2);
    }

    public void Bulk(string text)
    {
        Header('$', Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, _output);
        Append("\r\n"u8);
    }

    public void Bulk(int number) => Bulk(number.ToString(CultureInfo.InvariantCulture));

    public void Bulks(byte[][] values)
    {
        Header('*', values.Length);
        foreach (byte[] value in values)
            Bulk(value);
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_output.GetSpan(bytes.Length));
        _output.Advance(bytes.Length);
    }

    /// <returns>Its length.</returns>
    private static int WriteLine(Span<byte> line, char type, int number)
    {
        number.TryFormat(line[1..], out int digits, provider: CultureInfo.InvariantCulture);
        (line[0], line[digits + 1], line[digits + 2]) = ((byte)type, (byte)'\r', (byte)'\n');
        return digits + 3;
    }
}
