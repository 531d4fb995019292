using System.Globalization;
using System.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Commands.Protocol;

/// <summary>A reply as the bytes that the client gets. Source: the specification of RESP at redis.io.</summary>
internal readonly struct Reply(ReadOnlyMemory<byte> bytes)
{
    private static readonly Reply[] Small = [.. Enumerable.Range(0, 16).Select(static number => Header(':', number))];

    public static ReadOnlyMemory<byte> LineEnd { get; } = "\r\n"u8.ToArray();

    public static Reply Ok { get; } = Status("OK");

    /// <summary>No reply at all.</summary>
    public static Reply None => default;

    public ReadOnlyMemory<byte> Bytes => bytes;

    /// <summary>At least the first line. Unlike the span of <see cref="Bytes"/>, it does not copy a shared value.</summary>
    public ReadOnlySpan<byte> Start => (SharedReply.Of(this)?.Parts[0] ?? bytes).Span;

    /// <summary>The first character, which says what follows: <c>*</c> for an array, <c>$</c> for a bulk string.</summary>
    public char Type => (char)Start[0];

    public bool IsWrongType => Start.StartsWith("-WRONGTYPE"u8);

    public bool IsError => Start.StartsWith("-"u8);

    public bool IsNull => Start is [(byte)'_', ..] or [(byte)'$' or (byte)'*', (byte)'-', ..];

    public bool IsBusy => Start.StartsWith("-BUSY "u8);

    /// <summary>The text of a status or an error.</summary>
    public string Text => Encoding.UTF8.GetString(bytes.Span[1..^2]);

    /// <summary>The number in the first line: an integer, the length of a bulk string, or the items of an aggregate.</summary>
    public long Number => long.Parse(bytes.Span[1..LineLength], CultureInfo.InvariantCulture);

    /// <summary>All after the first line: the items of an aggregate, or the replies that follow an integer.</summary>
    public Reply Rest => new(bytes[(LineLength + 2)..]);

    /// <summary>The bytes of a bulk string.</summary>
    public ReadOnlyMemory<byte> Content => Rest.Bytes[..(int)Number];

    /// <summary>The replies that follow a bulk string.</summary>
    public Reply AfterBulk => new(Rest.Bytes[((int)Number + 2)..]);

    private int LineLength => bytes.Span.IndexOf((byte)'\r');

    public static implicit operator Reply(long number) => (ulong)number < (ulong)Small.Length ? Small[number] : Header(':', number);

    public static implicit operator Reply(string text) => Bulk(Encoding.UTF8.GetBytes(text));

    public static Reply Status(string text) => new(Encoding.UTF8.GetBytes($"+{text}\r\n"));

    public static Reply Error(string text) => new(Encoding.UTF8.GetBytes($"-{VisibleText.Of(text)}\r\n"));

    public static Reply Header(char type, long number) => new(LineOf(type, number, bytesAfter: 0));

    public static Reply Bulk(ReadOnlyMemory<byte> value)
    {
        byte[] bulk = LineOf('$', value.Length, bytesAfter: value.Length + 2);
        value.Span.CopyTo(bulk.AsSpan(^(value.Length + 2)));
        "\r\n"u8.CopyTo(bulk.AsSpan(^2));
        return new(bulk);
    }

    public static Reply Array(params IReadOnlyList<Reply> items) => Filled(LineOf('*', items.Count, LengthOf(items)), items);

    public static Reply Bulks(IEnumerable<byte[]> values) => Array([.. values.Select(static value => Bulk(value))]);

    /// <summary>Several replies, one after the other.</summary>
    public static Reply Join(IReadOnlyList<Reply> replies) =>
        replies.Count == 1 ? replies[0] : Filled(new byte[LengthOf(replies)], replies);

    /// <summary>True for exactly one array of one or more bulk strings.</summary>
    public static bool IsArrayOfBulks(ReadOnlySpan<byte> rest)
    {
        int count = TakeLine(ref rest, '*');
        for (int at = 0; at < count; at++)
        {
            if (!TryTakeBulk(ref rest, out _))
                return false;
        }

        return count > 0 && rest.IsEmpty;
    }

    /// <summary>Reads the bulk string at the start, and advances past it.</summary>
    public static bool TryTakeBulk(scoped ref ReadOnlySpan<byte> rest, out ReadOnlySpan<byte> content)
    {
        int length = TakeLine(ref rest, '$');
        bool isWhole = length >= 0 && length <= rest.Length && rest[length..] is [(byte)'\r', (byte)'\n', ..];
        content = isWhole ? rest[..length] : default;
        rest = isWhole ? rest[(length + 2)..] : rest;
        return isWhole;
    }

    /// <exception cref="RedisException">This reply is an error.</exception>
    public Reply UnlessError() => IsError ? throw RedisException.Of(this) : this;

    /// <returns>Its number; −1 for another line.</returns>
    private static int TakeLine(scoped ref ReadOnlySpan<byte> rest, char type)
    {
        if (rest is not [var first, >= (byte)'0' and <= (byte)'9', ..] || first != type)
            return -1;
        (long number, int end) = (0, 1);
        for (; end < rest.Length && char.IsAsciiDigit((char)rest[end]) && number <= int.MaxValue; end++)
            number = (10 * number) + (rest[end] - '0');
        if (number > int.MaxValue || rest[end..] is not [(byte)'\r', (byte)'\n', ..])
            return -1;
        rest = rest[(end + 2)..];
        return (int)number;
    }

    private static int LengthOf(IReadOnlyList<Reply> replies)
    {
        int length = 0;
        for (int at = 0; at < replies.Count; at++)
            length = checked(length + replies[at].Bytes.Length);
        return length;
    }

    // Copies replies to the end of an array.
    private static Reply Filled(byte[] all, IReadOnlyList<Reply> replies)
    {
        for (int at = replies.Count - 1, end = all.Length; at >= 0; at--)
            replies[at].Bytes.Span.CopyTo(all.AsSpan(end -= replies[at].Bytes.Length));
        return new(all);
    }

    private static byte[] LineOf(char type, long number, int bytesAfter)
    {
        Span<byte> digits = stackalloc byte[20];
        number.TryFormat(digits, out int count, provider: CultureInfo.InvariantCulture);
        var line = new byte[count + 3 + bytesAfter];
        (line[0], line[count + 1], line[count + 2]) = ((byte)type, (byte)'\r', (byte)'\n');
        digits[..count].CopyTo(line.AsSpan(1));
        return line;
    }
}
