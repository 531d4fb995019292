using System.Globalization;
using System.Numerics;
using System.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Commands.Protocol;

/// <summary>Why a request was read to its end without being kept.</summary>
internal enum DiscardCause : byte
{
    None,
    TooLarge,
    NoMemory,
}

/// <summary>A command's name and its arguments.</summary>
internal sealed class Request(params byte[][] parts)
{
    /// <summary>The memory of an argument beside its bytes.</summary>
    public const int PartOverheadBytes = 32;

    private const int ShownBytesMax = 128;

    // Caches and locks send them with every SET.
    private static readonly string[] FrequentKeywords = ["ex", "px", "nx", "xx", "exat", "pxat"];

    /// <summary>The name in lower case.</summary>
    public string Name { get => field ??= Keyword(0); init; }

    public byte[][] Parts => parts;

    /// <summary>The number of parts, the name included.</summary>
    public int Count => parts.Length;

    public long Bytes { get; } = BytesOf(parts);

    /// <summary>A discarded request has no arguments. Only a WATCH keeps its name, because its EXEC must not run unguarded.</summary>
    public DiscardCause Discard { get; init; }

    public byte[] this[int index] => parts[index];

    public static Request Of(string name, params byte[][] arguments) => new([Encoding.ASCII.GetBytes(name), .. arguments]);

    public static byte[] Digits<TNumber>(TNumber number)
        where TNumber : struct, INumber<TNumber>
    {
        // Enough for 128 bits.
        Span<byte> digits = stackalloc byte[40];
        _ = number.TryFormat(digits, out int count, format: default, CultureInfo.InvariantCulture);
        return digits[..count].ToArray();
    }

    /// <summary>As strict as Redis: no plus sign, no spaces, no leading zeros.</summary>
    public static bool TryParseInteger(ReadOnlySpan<byte> text, out long number)
    {
        number = 0;
        ReadOnlySpan<byte> digits = text.StartsWith("-"u8) ? text[1..] : text;
        bool isPlain = !digits.ContainsAnyExceptInRange((byte)'0', (byte)'9') && (text.Length == 1 || !digits.StartsWith("0"u8));
        return isPlain && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>A part in lower case; empty past the end.</summary>
    public string Keyword(int index)
    {
        ReadOnlySpan<byte> start = index < Count ? Start(index) : [];
        foreach (string known in FrequentKeywords)
        {
            if (Ascii.EqualsIgnoreCase(start, known))
                return known;
        }

        return string.Create(start.Length, start, static (letters, bytes) =>
        {
            for (int at = 0; at < letters.Length; at++)
                letters[at] = char.ToLowerInvariant((char)bytes[at]);
        });
    }

    /// <summary>The start of a part, for an error.</summary>
    public string Shown(int index) => index < Count ? VisibleText.Of(Start(index)) : "";

    /// <exception cref="RedisException">The part is missing or no integer.</exception>
    public long Integer(int index)
    {
        if (index >= Count)
            throw RedisException.Syntax;
        return TryParseInteger(parts[index], out long number) ? number : throw RedisException.NotInteger;
    }

    /// <exception cref="RedisException">The part is no integer of at least <paramref name="min"/>.</exception>
    public long Natural(int index, string error = "ERR value is out of range, must be positive", int min = 0) =>
        TryParseInteger(parts[index], out long number) && number >= min ? number : throw new RedisException(error);

    /// <summary>The keys that follow their number.</summary>
    /// <exception cref="RedisException">The number is wrong.</exception>
    public byte[][] Counted(int index) => Natural(index, "ERR numkeys should be greater than 0", min: 1) is var keys && keys < Count - index
        ? parts[(index + 1)..(index + 1 + (int)keys)]
        : throw RedisException.Syntax;

    private static long BytesOf(byte[][] parts)
    {
        long bytes = 0;
        foreach (byte[] part in parts)
            bytes += part.Length + PartOverheadBytes;
        return bytes;
    }

    private ReadOnlySpan<byte> Start(int index) => parts[index].AsSpan(0, Math.Min(parts[index].Length, ShownBytesMax));
}
