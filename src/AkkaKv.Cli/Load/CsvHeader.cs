using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>The options of a load that replace detection.</summary>
/// <param name="Separator">A character of ASCII; null detects it.</param>
/// <param name="HeaderLine">From 1; null detects it.</param>
internal readonly record struct CsvOptions(char? Separator = null, int? HeaderLine = null);

/// <summary>The header of a CSV file: the first row that names the key, with the separator by which it does.</summary>
/// <param name="Text">The row as it is in the file.</param>
/// <param name="Names">Without padding; empty for a column without a name.</param>
/// <param name="IsPadded">It has spaces beside its separators, so those of the records are no data either.</param>
internal sealed record CsvHeader(long Line, string Text, string[] Names, int KeyAt, char Separator, bool IsPadded)
{
    private const string UsualSeparators = ",;\t|";
    private const int TitleRowsMax = 20;
    private const int SearchedCharsMax = 4 << 20;
    private const int ShownCharsMax = 500;

    public static bool IsAlike(string name, string other) =>
        name.AsSpan().Trim().Equals(other.AsSpan().Trim(), StringComparison.OrdinalIgnoreCase);

    /// <summary>Finds the header in the beginning of the text, and takes nothing.</summary>
    /// <exception cref="UsageException">There is no usable header.</exception>
    public static CsvHeader Find(TextSource source, string keyField, CsvOptions options)
    {
        int rowsMax = options.HeaderLine is null ? TitleRowsMax + 1 : 1;
        string separators = options.Separator?.ToString() ?? UsualSeparators;
        for (bool isWhole = false; ; isWhole = source.Ahead.Length > SearchedCharsMax || !source.ReadAhead())
        {
            // A pipe may be silent after its header, so the whole lines that have arrived are searched before more is read.
            string text = source.Ahead[..(isWhole ? ^0 : source.Ahead.LastIndexOfAny('\r', '\n') + 1)].ToString();
            List<CsvHeader> readings = [.. separators
                .SelectMany(separator => CsvRow.Read(new StringReader(text), separator, skipsPadding: true)
                    .Where(row => row.Line >= (options.HeaderLine ?? 1)).Take(rowsMax).Select(row => Of(row, separator, keyField)))
                .OrderBy(static one => one.Line)];
            if (readings.Find(static one => one.KeyAt >= 0) is { } header)
                return header.Checked(readings.FindAll(one => one.Line < header.Line), keyField);
            if (isWhole || readings.Count(static one => one.Problem is null) >= rowsMax * separators.Length)
                throw Missing(readings, keyField);
        }
    }

    /// <summary>Why the row cannot be cut into names; null when it can.</summary>
    private string? Problem { get; init; }

    private int Width => Names.Count(static name => name.Length > 0);

    private string ShownNames => VisibleText.Of(string.Concat(string.Join(", ", Names).EnumerateRunes().Take(ShownCharsMax)));

    private static UsageException Missing(List<CsvHeader> readings, string keyField) => new(readings switch
    {
        [] => "the CSV file is empty: it needs a header line with the fields' names",
        [var first, ..] when readings.TrueForAll(one => one.Line > first.Line || one.Problem is not null) =>
            $"the CSV file's header line is invalid: {first.Problem}",
        _ => $"{readings.MaxBy(static one => one.Width)!.Lacks(keyField)}. If that is wrong, give --separator or --header-line",
    });

    private static CsvHeader Of(CsvRow row, char separator, string keyField)
    {
        string[] names = row.Problem is null ? [.. row.Fields.Select(static field => field.Trim())] : [];
        int keyAt = Array.IndexOf(names, keyField.Trim());
        if (keyAt < 0 && Array.FindAll(names, name => IsAlike(name, keyField)) is [var only])
        {
            keyAt = Array.IndexOf(names, only);
            names[keyAt] = keyField.Trim();
        }

        bool isPadded = !CsvRow.Read(new StringReader(row.Text), separator, skipsPadding: false)
            .All(plain => plain.Fields.SequenceEqual(row.Fields));
        return new CsvHeader(row.Line, row.Text, names, keyAt, separator, isPadded) { Problem = row.Problem };
    }

    private string Lacks(string keyField) => $"--key {keyField}: the CSV file has no such field. Its fields are {ShownNames}";

    private CsvHeader Checked(List<CsvHeader> above, string keyField)
    {
        // A title is narrower than the header. Otherwise this row may be a record that has the key's name as a value.
        if (above.Find(one => one.Separator == Separator && one.Width >= Width) is { } rival)
            throw new UsageException($"{rival.Lacks(keyField)}. If line {Line} is the header, give --header-line {Line}");
        if (Names.Where(static name => name.Length > 0).Distinct(StringComparer.Ordinal).Count() < Width)
            throw new UsageException($"the CSV file's header names a field twice: {ShownNames}");
        return this;
    }
}
