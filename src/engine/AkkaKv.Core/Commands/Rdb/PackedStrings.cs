using System.Buffers.Binary;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Rdb;

/// <summary>The three ways in which Redis packs short strings into one: listpack, ziplist and intset. Numbers read as digits.</summary>
internal static class PackedStrings
{
    private const int ListpackHeaderBytes = 6;
    private const int ZiplistHeaderBytes = 10;
    private const int IntsetHeaderBytes = 8;
    private const byte End = 0xFF;

    // Null for a malformed element.
    private delegate (byte[]? Value, int Bytes) ElementReader(ReadOnlySpan<byte> rest);

    public static IEnumerable<byte[]> Listpack(this RdbInput input) => Elements(input, ListpackHeaderBytes, OfListpack);

    public static IEnumerable<byte[]> Ziplist(this RdbInput input) => Elements(input, ZiplistHeaderBytes, OfZiplist);

    public static IEnumerable<byte[]> Intset(this RdbInput input)
    {
        byte[] all = input.String();
        int width = all.Length < IntsetHeaderBytes ? 0 : (int)IntegerOf(all.AsSpan(0, 4));
        if (width is not (2 or 4 or 8) || IntegerOf(all.AsSpan(4, 4)) * width != all.Length - IntsetHeaderBytes)
            throw input.Invalid("a set of integers has a wrong size");
        for (int at = IntsetHeaderBytes; at < all.Length; at += width)
            yield return Request.Digits(IntegerOf(all.AsSpan(at, width)));
    }

    /// <summary>The value of an element that must be a number.</summary>
    public static long IntegerIn(this RdbInput input, byte[] element) =>
        Request.TryParseInteger(element, out long number) ? number : throw input.Invalid("a packed list lacks a number");

    /// <summary>A signed little-endian number of 1 to 8 bytes.</summary>
    public static long IntegerOf(ReadOnlySpan<byte> bytes)
    {
        long number = (sbyte)bytes[^1];
        for (int at = bytes.Length - 2; at >= 0; at--)
            number = (number << 8) | bytes[at];
        return number;
    }

    /// <summary>Before Redis 8.8 and Valkey 9.1, such an element of a listpack ends with one more byte. Each misreads the other.</summary>
    public static bool HasTwoForms(byte[] element) => element.Length + 5 is (1 << 14) - 1 or (1 << 21) - 1;

    /// <param name="isPadded">See <see cref="HasTwoForms"/>.</param>
    public static byte[] ToListpack(IReadOnlyList<byte[]> elements, bool isPadded = false)
    {
        using var bytes = new MemoryStream();
        var output = new RdbOutput(bytes);
        output.Integer(0, width: 4);
        output.Integer(Math.Min(elements.Count, ushort.MaxValue), width: 2);
        foreach (byte[] element in elements)
        {
            long start = bytes.Length;
            WriteElement(output, element);
            int size = (int)(bytes.Length - start), last = TrailerBytesOf(size) - (isPadded && HasTwoForms(element) ? 0 : 1);
            for (int at = last; at >= 0; at--)
                output.Byte(((size >> (7 * at)) & 0x7F) | (at == last ? 0 : 0x80));
        }

        output.Byte(End);
        bytes.Position = 0;
        output.Integer(bytes.Length, width: 4);
        return bytes.ToArray();
    }

    private static void WriteElement(RdbOutput output, byte[] element)
    {
        bool isNumber = Request.TryParseInteger(element, out long number);
        (int code, int width) = !isNumber ? element.Length < 0x40 ? (0x80 | element.Length, 0) : (0xF0, 4)
            : number is >= 0 and < 0x80 ? ((int)number, 0)
            : number == (int)number ? (0xF3, 4) : (0xF4, 8);
        output.Byte(code);
        output.Integer(isNumber ? number : element.Length, width);
        output.Bytes(isNumber ? [] : element);
    }

    // Both headers begin with the size, and end with the count, which stops at its largest value.
    private static IEnumerable<byte[]> Elements(RdbInput input, int headerBytes, ElementReader read)
    {
        (byte[] all, int at, int count) = (input.String(), headerBytes, 0);
        if (all.Length <= headerBytes || IntegerOf(all.AsSpan(0, 4)) != all.Length || all[^1] != End)
            throw input.Invalid("a packed list has a wrong size");
        for (; at < all.Length - 1; count++)
        {
            (byte[]? value, int bytes) = read(all.AsSpan(at..^1));
            at += bytes;
            yield return value ?? throw input.Invalid("a packed list has a malformed element");
        }

        if (at != all.Length - 1 || ((ushort)IntegerOf(all.AsSpan(headerBytes - 2, 2)) is < ushort.MaxValue and var said && said != count))
            throw input.Invalid("a packed list has a wrong count");
    }

    private static (byte[]?, int) OfListpack(ReadOnlySpan<byte> rest)
    {
        (byte[]? value, int bytes) = rest switch
        {
            [< 0x80 and var code, ..] => (Request.Digits(code), 1),
            [< 0xC0 and var code, ..] => TextAt(rest, 1, code & 0x3F),
            [< 0xE0 and var code, var low, ..] => (Request.Digits((((code << 8) | low) << 19) >> 19), 2),
            [< 0xF0 and var code, var low, ..] => TextAt(rest, 2, ((code & 0x0F) << 8) | low),
            [0xF0, _, _, _, _, ..] => TextAt(rest, 5, (int)IntegerOf(rest[1..5])),
            [> 0xF0 and <= 0xF4 and var code, ..] => DigitsAfterCode(rest, code == 0xF4 ? 8 : code - 0xEF),
            _ => default,
        };

        // Where there are two forms, the wider one begins with a zero.
        bool isPadded = rest[bytes..] is [0, ..];
        return (value, bytes + TrailerBytesOf(bytes) + (isPadded ? 1 : 0));
    }

    // An element begins with the size of the one before it.
    private static (byte[]?, int) OfZiplist(ReadOnlySpan<byte> rest)
    {
        int skipped = Math.Min(rest.Length, rest[0] < 0xFE ? 1 : 5);
        rest = rest[skipped..];
        (byte[]? value, int bytes) = rest switch
        {
            [< 0x40 and var code, ..] => TextAt(rest, 1, code),
            [< 0x80 and var code, var low, ..] => TextAt(rest, 2, ((code & 0x3F) << 8) | low),
            [< 0xC0, _, _, _, _, ..] => TextAt(rest, 5, BinaryPrimitives.ReadInt32BigEndian(rest[1..])),
            [(0xC0 or 0xD0 or 0xE0) and var code, ..] => DigitsAfterCode(rest, 2 << ((code >> 4) & 3)),
            [0xF0, ..] => DigitsAfterCode(rest, 3),
            [0xFE, ..] => DigitsAfterCode(rest, 1),
            [> 0xF0 and < 0xFE and var code, ..] => (Request.Digits(code - 0xF1), 1),
            _ => default,
        };
        return (value, skipped + bytes);
    }

    private static (byte[]?, int) TextAt(ReadOnlySpan<byte> rest, int start, int length) =>
        length >= 0 && length <= rest.Length - start ? (rest.Slice(start, length).ToArray(), start + length) : default;

    private static (byte[]?, int) DigitsAfterCode(ReadOnlySpan<byte> rest, int width) =>
        width < rest.Length ? (Request.Digits(IntegerOf(rest.Slice(1, width))), 1 + width) : default;

    // An element of a listpack ends with its own size, in groups of seven bits.
    private static int TrailerBytesOf(int size) => (int.Log2(size) / 7) + 1;
}
