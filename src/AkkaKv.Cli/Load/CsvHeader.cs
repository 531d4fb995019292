using System.Text;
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
    private const int ShownCharsMax = 500;

    public static bool IsAlike(string name, string other) =>
        name.AsSpan().Trim().Equals(other.AsSpan().Trim(), StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads up to the header, and sets the reader to its dialect.</summary>
    /// <exception cref="UsageException">There is no usable header.</exception>
    public static CsvHeader Read(CsvRowReader rows, string keyField, CsvOptions options)
    {
        (rows.Separators, rows.SkipsPadding) = (options.Separator?.ToString() ?? UsualSeparators, true);
        var above = new List<CsvHeader>();
        string? invalid = null;
        while (above.Count <= TitleRowsMax * rows.Separators.Length && rows.Next() is { } row)
        {
            if (row.Line < options.HeaderLine)
                continue;
            if (!StrictText.TryDecode(row.Raw.Span, out string? text) || row.IsTooLong)
                throw new UsageException($"line {row.Line} of the CSV file is invalid: {row.Problem ?? EncodingOption.NotUtf8}");
            CsvHeader[] readings = [.. rows.Separators.Select(separator => Parse(row, text, separator, keyField))];
            if (Array.Find(readings, static one => one.KeyAt >= 0) is { } header)
            {
                header.Check(above, keyField);
                (rows.Separators, rows.SkipsPadding) = (header.Separator.ToString(), header.IsPadded);
                return header;
            }

            invalid ??= above.Count == 0 ? row.Problem : null;
            above.AddRange(readings);
            if (options.HeaderLine is not null)
                break;
        }

        throw new UsageException(
            invalid is not null ? $"the CSV file's header line is invalid: {invalid}"
            : above.MaxBy(static one => one.Width) is { } widest
                ? $"{widest.Lacks(keyField)}. If that is wrong, give --separator or --header-line"
                : "the CSV file is empty: it needs a header line with the fields' names");
    }

    private int Width => Names.Count(static name => name.Length > 0);

    private string ShownNames => VisibleText.Of(string.Concat(string.Join(", ", Names).EnumerateRunes().Take(ShownCharsMax)));

    private static CsvHeader Parse(CsvRow row, string text, char separator, string keyField)
    {
        var source = new ByteSource(new MemoryStream(row.Raw.ToArray()), text.Length);
        CsvRow? cut = new CsvRowReader(source, int.MaxValue) { Separators = separator.ToString(), SkipsPadding = true }.Next();
        string[] names = cut is { Problem: null } ? [.. cut.Fields.Select(static field => Encoding.UTF8.GetString(field).Trim())] : [];
        int keyAt = Array.IndexOf(names, keyField.Trim());
        if (keyAt < 0 && Array.FindAll(names, name => IsAlike(name, keyField)) is [var only])
        {
            keyAt = Array.IndexOf(names, only);
            names[keyAt] = keyField.Trim();
        }

        return new CsvHeader(row.Line, text, names, keyAt, separator, cut is { HasPadding: true });
    }

    private string Lacks(string keyField) => $"--key {keyField}: the CSV file has no such field. Its fields are {ShownNames}";

    private void Check(List<CsvHeader> above, string keyField)
    {
        // A title is narrower than the header. Otherwise this row may be a record that has the key's name as a value.
        if (above.Find(one => one.Separator == Separator && one.Width >= Width) is { } rival)
            throw new UsageException($"{rival.Lacks(keyField)}. If line {Line} is the header, give --header-line {Line}");
        if (Names.Where(static name => name.Length > 0).Distinct(StringComparer.Ordinal).Count() < Width)
            throw new UsageException($"the CSV file's header names a field twice: {ShownNames}");
    }
}
