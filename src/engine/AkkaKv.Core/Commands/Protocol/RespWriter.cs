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

    public void Header(char type, int number)
    {
        Append([(byte)type]);
        number.TryFormat(_output.GetSpan(DigitsMax), out int digits, provider: CultureInfo.InvariantCulture);
        _output.Advance(digits);
        Append("\r\n"u8);
    }

    public void Bulk(ReadOnlySpan<byte> value)
    {
        Header('$', value.Length);
        Append(value);
        Append("\r\n"u8);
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
}
