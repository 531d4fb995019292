using System.Buffers;
using System.Text;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <param name="Line">The line on which it begins, from 1.</param>
/// <param name="IsTooLong">The text is only its beginning.</param>
internal readonly record struct JsonRecord(long Line, ReadOnlyMemory<byte> Text, bool IsTooLong);

/// <summary>Cuts a file into the texts of its objects: JSON Lines, an array, or indented objects as jq prints them.</summary>
/// <remarks>It does not parse them, so one that is malformed or too long does not hide the next.</remarks>
internal sealed class JsonRecords(TextSource source, int recordBytesMax)
{
    private const string Blank = " \t\r\n";

    private long _line = 1;
    private char _lineEnd = '\n';

    /// <summary>Whether a file with this beginning is more likely JSON than CSV.</summary>
    public static bool IsLikely(ReadOnlySpan<char> beginning) =>
        beginning.TrimStart(Blank) is [] or ['{' or '[', ..] || beginning.Contains("\n{", StringComparison.Ordinal);

    /// <exception cref="UsageException">While enumerating: an array is cut off, or has other elements than objects.</exception>
    public IEnumerable<JsonRecord> Read()
    {
        ReadOnlySpan<char> text = source.Ahead.TrimStart(Blank);

        // JSON has no carriage return within a string, so these are line ends.
        if (!text.Contains('\n') && text.TrimEnd(Blank).Contains('\r'))
            _lineEnd = '\r';
        bool isArray = text is ['[', ..] && text[1..].TrimStart(Blank) is [] or ['{' or ']', ..];
        bool isIndented = text is ['{', '\r' or '\n', ..] && text[1..].TrimStart(Blank) is [] or ['"', ..];
        return isArray || isIndented ? Objects() : Lines();
    }

    private IEnumerable<JsonRecord> Lines()
    {
        (var line, Encoder encoder) = (new ArrayBufferWriter<byte>(), Encoding.UTF8.GetEncoder());
        for (; !source.Ahead.IsEmpty; _line++, line.ResetWrittenCount())
        {
            for (bool hasEnded = false; !hasEnded;)
            {
                int end = source.Ahead.IndexOf(_lineEnd);
                ReadOnlySpan<char> piece = source.Take(end < 0 ? source.Ahead.Length : end + 1);
                hasEnded = end >= 0 || piece.IsEmpty;
                if (line.WrittenCount <= recordBytesMax)
                    encoder.Convert(piece.TrimEnd(_lineEnd), line, flush: hasEnded, out _, out _);
            }

            encoder.Reset();
            ReadOnlySpan<byte> text = line.WrittenSpan.TrimEnd((byte)'\r');

            // A file that was joined from several has their byte order marks.
            if (text.StartsWith("\uFEFF"u8))
                text = text[3..];
            if (line.WrittenCount > recordBytesMax || text.ContainsAnyExcept(" \t\r\n"u8))
                yield return new JsonRecord(_line, text.ToArray(), line.WrittenCount > recordBytesMax);
        }
    }

    private IEnumerable<JsonRecord> Objects()
    {
        bool isInArray = false;
        for (int next = Take(); next >= 0; next = Take())
        {
            if (next == '{')
                yield return RestOfObject();
            else if (next == (isInArray ? ']' : '['))
                isInArray = !isInArray;
            else if (next != ',' && !Blank.Contains((char)next, StringComparison.Ordinal))
                throw new UsageException($"line {_line} must have a JSON object; found other text. The rest of the file was not read");
        }

        if (isInArray)
            throw new UsageException($"the JSON array has no ] at line {_line}. The file is cut off, or a quote or a brace is missing");
    }

    private JsonRecord RestOfObject()
    {
        var text = new StringBuilder("{");
        (long line, long depth, bool isInString, bool isEscaped) = (_line, 1, false, false);
        while (depth > 0 && Take() is >= 0 and var next)
        {
            if (text.Length <= recordBytesMax)
                text.Append((char)next);
            isInString ^= next == '"' && !isEscaped;
            isEscaped = next == '\\' && !isEscaped;
            depth += isInString ? 0 : next == '{' ? 1 : next == '}' ? -1 : 0;
        }

        byte[] bytes = Encoding.UTF8.GetBytes(text.ToString());
        return new JsonRecord(line, bytes, bytes.Length > recordBytesMax);
    }

    private int Take()
    {
        int next = source.Read();
        _line += next == _lineEnd ? 1 : 0;
        return next;
    }
}
