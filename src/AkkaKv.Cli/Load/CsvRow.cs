using System.Text;
using AkkaKv.Cli.Shell;
using CsvHelper;

namespace AkkaKv.Cli.Load;

/// <summary>One record of a CSV file.</summary>
/// <param name="Raw">The record as it is in the file, in UTF-8 and without its line's end.</param>
/// <param name="Problem">How it breaks the rules of RFC 4180; null when it does not.</param>
internal sealed record CsvRow(long Line, byte[] Raw, List<string> Fields, string? Problem)
{
    // The reader continues after a record that is too long, but an unclosed quote must not bring the whole file into memory.
    private const int BufferedBytesMax = 64 << 20;

    public string Text => Encoding.UTF8.GetString(Raw);

    /// <summary>True for an empty line, and for the empty row of a spreadsheet. A single quoted field is a record.</summary>
    private bool IsBlank => Problem is null && Fields.TrueForAll(IsPadding) && (Fields.Count > 1 || !Raw.Contains((byte)'"'));

    public static bool IsPadding(string field) => !field.AsSpan().ContainsAnyExcept(' ', '\t');

    /// <summary>The records that are not blank.</summary>
    /// <param name="skipsPadding">Spaces and tabs outside quotes at the ends of a field are not part of it.</param>
    /// <exception cref="UsageException">While enumerating: a record has no end.</exception>
    public static IEnumerable<CsvRow> Read(TextReader text, char separator, bool skipsPadding)
    {
        string? problem = null;
        var options = new CsvReaderOptions
        {
            Separator = separator,
            HasHeader = false,
            TrimWhitespace = skipsPadding,
            TrackLineNumbers = true,
            MaxRecordSize = BufferedBytesMax,
            OnMalformedRecord = record => problem = ProblemOf(record.Reason),
        };
        using var rows = CsvHelper.CsvReader.Create(text, options, leaveOpen: true);
        for (; Next(rows); problem = null)
        {
            List<string> fields = [.. Enumerable.Range(0, rows.FieldCount).Select(at => rows[at].ToString())];
            if (new CsvRow(rows.LineNumber, rows.RawRecord.ToArray(), fields, problem) is { IsBlank: false } row)
                yield return row;
        }
    }

    private static bool Next(CsvHelper.CsvReader rows)
    {
        try
        {
            return rows.Read();
        }
        catch (CsvFormatException endless)
        {
            throw new UsageException($"the file was not read to its end: the record in line {endless.LineNumber} is longer than "
                + $"{BufferedBytesMax} bytes. An unclosed quote joins many lines to one record");
        }
    }

    private static string ProblemOf(CsvMalformedReason reason) => reason switch
    {
        CsvMalformedReason.StrayQuote => "a field has a quote but does not begin with one",
        CsvMalformedReason.TextAfterClosingQuote => "a field has text after its closing quote",
        _ => "a field begins with a quote that is never closed",
    };
}
