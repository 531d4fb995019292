namespace AkkaKv.Cli.Load;

/// <summary>Passes a CSV file on, and notes the lines that end otherwise than its header. Such an end may be part of a value.</summary>
/// <remarks>It counts lines as the parser does: CR, LF and CRLF each end one. Ask for lines in their order.</remarks>
/// <param name="headerLine">The last line of the header.</param>
internal sealed class OddLineEnds(TextReader text, long headerLine) : TextReader
{
    private readonly Queue<(long Line, string End)> _odd = new();
    private string? _usual;
    private long _line = 1;
    private bool _isAfterReturn;

    /// <summary>The last line of a record.</summary>
    public static long LastLineOf(long first, ReadOnlySpan<byte> record) =>
        first + record.Count((byte)'\r') + record.Count((byte)'\n') - record.Count("\r\n"u8);

    /// <summary>False also while the end of the line has not arrived.</summary>
    public bool EndsAsUsual(long line)
    {
        while (_odd.TryPeek(out var earlier) && earlier.Line < line)
            _odd.Dequeue();
        return line < _line && !(_odd.TryPeek(out var next) && next.Line == line);
    }

    /// <returns>The ends of the lines from one up to another; null if any of them is the usual one.</returns>
    public string? OddEndsBetween(long first, long next)
    {
        string[] ends = [.. _odd.TakeWhile(one => one.Line < next).Where(one => one.Line >= first).Select(static one => one.End)];
        return ends.Length == next - first ? string.Concat(ends) : null;
    }

    public override int Read(char[] buffer, int index, int count)
    {
        int read = text.Read(buffer, index, count);
        foreach (char letter in buffer.AsSpan(index, read))
        {
            if (_isAfterReturn || letter == '\n')
                End(!_isAfterReturn ? "\n" : letter == '\n' ? "\r\n" : "\r");
            _isAfterReturn = letter == '\r';
        }

        return read;
    }

    private void End(string end)
    {
        if (_line == headerLine)
            _usual = end;
        else if (_line > headerLine && end != _usual)
            _odd.Enqueue((_line, end));
        _line++;
    }
}
