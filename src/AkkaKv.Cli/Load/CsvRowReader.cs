namespace AkkaKv.Cli.Load;

/// <summary>
/// Cuts a CSV file into records and fields as RFC 4180 says: separators, double quotes around a field that holds separators,
/// quotes (doubled) or line breaks. A record ends with CRLF or LF, or with CR where the header does. A record that breaks
/// these rules carries a problem, and reading continues with the next line.
/// </summary>
/// <remarks>
/// CsvHelper and Sylvan.Data.Csv were tried. Both treat a stray CR as the end of a line, which turns one invalid record into
/// another one that looks valid. Neither continues after a record that is too long, or keeps bytes that are not text.
/// </remarks>
internal sealed class CsvRowReader(ByteSource source, int recordBytesMax)
{
    private long _line = 1;
    private bool _isHeader = true;
    private bool _endsWithReturn;

    /// <summary>Each of these characters ends a field. There are several only until the header is known.</summary>
    public string Separators { get; set; } = ",";

    /// <summary>Spaces and tabs outside quotes at the ends of a field are not part of it.</summary>
    public bool SkipsPadding { get; set; }

    /// <summary>The next record that is not blank, or null at the end.</summary>
    public CsvRow? Next()
    {
        while (source.Peek() != ByteSource.None)
        {
            var row = new CsvRow(_line, recordBytesMax);
            ReadRecord(row);
            if (row.IsBlank)
                continue;
            _isHeader = false;
            return row;
        }
        return null;
    }

    private void ReadRecord(CsvRow row)
    {
        while (true)
        {
            SkipPadding(row);
            bool quoted = source.Peek() == '"';
            int end = quoted ? ReadQuoted(row) : ReadPlain(row);
            row.EndField(trims: SkipsPadding && !quoted);
            if ((row.Problem is not null || row.IsTooLong) && IsSeparator(end))
                end = SkipLine(row);
            if (!IsSeparator(end))
                return;
        }
    }

    private bool IsSeparator(int each) => Separators.Contains((char)each, StringComparison.Ordinal);

    private void SkipPadding(CsvRow row)
    {
        while (SkipsPadding && source.Peek() is ' ' or '\t' && !IsSeparator(source.Peek()))
        {
            Take(row);
            row.HasPadding = true;
        }
    }

    /// <summary>Reads up to the separator, the line's end or the file's end, and returns which it was.</summary>
    private int ReadPlain(CsvRow row)
    {
        while (true)
        {
            int each = Take(row);
            if (IsSeparator(each) || each == ByteSource.None || EndsLine(row, ref each))
                return each;
            if (row.IsTooLong)
                return SkipLine(row);
            if (each is '\r' or '\n')
                row.Fail($"field {row.FieldNumber} has a line break outside quotes that differs from the file's other line breaks");
            if (each == '"')
                row.Fail($"field {row.FieldNumber} has a quote but does not begin with one");
            row.Append(each);
        }
    }

    private int ReadQuoted(CsvRow row)
    {
        Take(row);
        while (true)
        {
            int each = Take(row);
            if (each == ByteSource.None)
            {
                row.Fail($"field {row.FieldNumber} begins with a quote that is never closed");
                return each;
            }
            if (row.IsTooLong)
                return SkipLine(row);
            if (each != '"')
                row.Append(each);
            else if (source.Peek() == '"')
                row.Append(Take(row));
            else
                return AfterQuote(row);
        }
    }

    private int AfterQuote(CsvRow row)
    {
        SkipPadding(row);
        int each = Take(row);
        if (IsSeparator(each) || each == ByteSource.None || EndsLine(row, ref each))
            return each;
        row.Fail($"field {row.FieldNumber} has text after its closing quote");
        return SkipLine(row);
    }

    private int SkipLine(CsvRow row)
    {
        if (row.IsTooLong)
            row.FailTooLong();
        int each;
        do
            each = Take(row);
        while (each != ByteSource.None && !EndsLine(row, ref each));
        return each;
    }

    /// <summary>True when this byte ends the line; takes the LF of a CRLF, too. The header shows whether CR alone ends one.</summary>
    private bool EndsLine(CsvRow row, ref int each)
    {
        if (each == '\n')
            return !_endsWithReturn;
        if (each != '\r')
            return false;
        if (source.Peek() is '\n' or ByteSource.None)
        {
            each = Take(row);
            return true;
        }
        if (_isHeader && !_endsWithReturn)
        {
            _endsWithReturn = true;
            _line++;
        }
        return _endsWithReturn;
    }

    private int Take(CsvRow row)
    {
        int each = source.Next();
        if (each == '\n' || (each == '\r' && _endsWithReturn && source.Peek() != '\n'))
            _line++;
        if (each != ByteSource.None)
            row.Keep(each);
        return each;
    }
}
