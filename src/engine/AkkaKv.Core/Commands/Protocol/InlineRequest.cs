using System.Globalization;

namespace AkkaKv.Commands.Protocol;

/// <summary>A command as people type it: parts between spaces, with the quotes and escapes of redis-cli.</summary>
internal static class InlineRequest
{
    private static ReadOnlySpan<byte> Spaces => " \t\r"u8;

    /// <exception cref="RedisException">A quote is not closed at the end of a part, or there are too many parts.</exception>
    public static byte[][] Split(ReadOnlySpan<byte> line, int partsMax = int.MaxValue)
    {
        var parts = new List<byte[]>();
        while (!(line = line.TrimStart(Spaces)).IsEmpty)
        {
            if (parts.Count == partsMax)
                throw RedisException.Protocol("too big inline request");
            int plain = line.IndexOfAny(" \t\r\"'"u8) is >= 0 and var end ? end : line.Length;
            List<byte> part = [.. line[..plain]];
            line = line[plain..];
            if (line is [(byte)'"' or (byte)'\'', ..])
                line = ReadQuoted(line[1..], line[0], part);
            parts.Add([.. part]);
        }

        return [.. parts];
    }

    /// <returns>The rest of the line.</returns>
    private static ReadOnlySpan<byte> ReadQuoted(ReadOnlySpan<byte> line, byte quote, List<byte> part)
    {
        while (!line.IsEmpty && line[0] != quote)
        {
            bool isEscape = line is [(byte)'\\', var next, ..] && (quote == '"' || next == quote);
            (byte value, int length) = isEscape ? Unescape(line) : (line[0], 1);
            part.Add(value);
            line = line[length..];
        }

        bool isClosed = line.Length == 1 || (line.Length > 1 && Spaces.Contains(line[1]));
        return isClosed ? line[1..] : throw RedisException.Protocol("unbalanced quotes in request");
    }

    private static (byte Value, int Length) Unescape(ReadOnlySpan<byte> escape)
    {
        if (escape is [_, (byte)'x', _, not 0, ..] && byte.TryParse(escape[2..4], NumberStyles.AllowHexSpecifier, null, out byte value))
            return (value, 4);
        int named = "nrtba"u8.IndexOf(escape[1]);
        return (named < 0 ? escape[1] : "\n\r\t\b\a"u8[named], 2);
    }
}
