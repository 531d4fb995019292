using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <param name="Line">The line on which it begins, from 1.</param>
/// <param name="IsTooLong">The text is only its beginning.</param>
internal readonly record struct JsonRecord(long Line, ReadOnlyMemory<byte> Text, bool IsTooLong);

/// <summary>Cuts a file into the texts of its objects: JSON Lines, an array, or indented objects as jq prints them.</summary>
/// <remarks>It does not parse them, so one that is malformed or too long does not hide the next.</remarks>
internal sealed class JsonRecords(ByteSource source, int recordBytesMax)
{
    private long _line = 1;

    private static ReadOnlySpan<byte> Blank => " \t\r\n"u8;

    /// <summary>Whether a file with this beginning is more likely JSON than CSV.</summary>
    public static bool IsLikely(ReadOnlySpan<byte> beginning) =>
        beginning.TrimStart(Blank) is [] or [(byte)'{' or (byte)'[', ..] || beginning.IndexOf("\n{"u8) >= 0;

    /// <exception cref="UsageException">While enumerating: an array is cut off, or has other elements than objects.</exception>
    public IEnumerable<JsonRecord> Read()
    {
        ReadOnlySpan<byte> text = source.Ahead().TrimStart(Blank);

        // JSON has no carriage return within a string, so these are line ends.
        if (!text.Contains((byte)'\n') && text.TrimEnd(Blank).Contains((byte)'\r'))
            source.LineEnd = (byte)'\r';
        bool isArray = text is [(byte)'[', ..] && text[1..].TrimStart(Blank) is [] or [(byte)'{' or (byte)']', ..];
        bool isIndented = text is [(byte)'{', (byte)'\r' or (byte)'\n', ..] && text[1..].TrimStart(Blank) is [] or [(byte)'"', ..];
        return isArray || isIndented ? Objects() : Lines();
    }

    private IEnumerable<JsonRecord> Lines()
    {
        using var line = new MemoryStream();
        for (; source.TakeLine(line, recordBytesMax, out bool isTooLong); _line++, line.SetLength(0))
        {
            ReadOnlyMemory<byte> text = line.ToArray().AsMemory().TrimEnd((byte)'\r');

            // A file that was joined from several has their byte order marks.
            if (text.Span.StartsWith("\uFEFF"u8))
                text = text[3..];
            if (isTooLong || text.Span.ContainsAnyExcept(Blank))
                yield return new JsonRecord(_line, text, isTooLong);
        }
    }

    private IEnumerable<JsonRecord> Objects()
    {
        bool isInArray = false;
        for (int next = Take(); next != ByteSource.None; next = Take())
        {
            if (next == '{')
                yield return RestOfObject();
            else if (next == (isInArray ? ']' : '['))
                isInArray = !isInArray;
            else if (next != ',' && !Blank.Contains((byte)next))
                throw new UsageException($"line {_line} must have a JSON object; found other text. The rest of the file was not read");
        }

        if (isInArray)
            throw new UsageException($"the JSON array has no ] at line {_line}. The file is cut off, or a quote or a brace is missing");
    }

    private JsonRecord RestOfObject()
    {
        using var text = new MemoryStream();
        text.WriteByte((byte)'{');
        (long line, long depth, bool isInString, bool isEscaped) = (_line, 1, false, false);
        while (depth > 0 && Take() is not ByteSource.None and var next)
        {
            if (text.Length <= recordBytesMax)
                text.WriteByte((byte)next);
            isInString ^= next == '"' && !isEscaped;
            isEscaped = next == '\\' && !isEscaped;
            depth += isInString ? 0 : next == '{' ? 1 : next == '}' ? -1 : 0;
        }

        return new JsonRecord(line, text.ToArray(), text.Length > recordBytesMax);
    }

    private int Take()
    {
        int next = source.Next();
        _line += next == source.LineEnd ? 1 : 0;
        return next;
    }
}
