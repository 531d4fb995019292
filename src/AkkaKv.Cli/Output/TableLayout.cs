using System.Text.RegularExpressions;

namespace AkkaKv.Cli.Output;

/// <summary>A column with its cells, and the widths that it can have.</summary>
internal sealed partial class ColumnLayout(string name, string[] cells)
{
    /// <summary>Shorter cells are names, times and states, which are harder to read on two lines.</summary>
    public const int UnwrappedCharsMax = 28;

    public string Name => name;

    public string[] Cells { get; } = cells;

    public bool IsEmpty => Cells.All(static cell => cell.Length == 0);

    public bool IsNumeric { get; } = cells.All(static cell => cell is "" or "-" || Number().IsMatch(cell));

    public int FullWidth() => Cells.Append(Name).Max(WordWrap.WidthOf);

    public int LeastWidth() => Math.Min(FullWidth(), Math.Max(UnwrappedCharsMax, Cells.Append(Name).Max(WordWrap.LongestWord)));

    [GeneratedRegex(@"^[~>-]? ?\d[\d,.]*(?: ?[a-zA-Z%]{1,3})?$", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Number();
}

/// <summary>Fits columns into a width: it leaves out optional ones, and wraps sentences. It never cuts a cell.</summary>
internal static class TableLayout
{
    public const string Gap = "  ";

    /// <summary>The columns to show and their widths; null when even the required ones are too wide.</summary>
    /// <param name="optional">The names of the columns that may be left out, the most important first.</param>
    public static List<(ColumnLayout Column, int Width)>? Fit(IReadOnlyList<ColumnLayout> all, IReadOnlyList<string> optional, int width)
    {
        Dictionary<ColumnLayout, int> widths = all.Where(column => !optional.Contains(column.Name))
            .ToDictionary(static column => column, static column => column.LeastWidth());
        if (Free() < 0)
            return null;
        foreach (ColumnLayout column in optional.SelectMany(name => all.Where(each => each.Name == name && !each.IsEmpty)))
        {
            // Filling the rest with narrower columns would change them at each report of a watch. Only a very wide one is skipped.
            if (column.LeastWidth() + Gap.Length <= Free())
                widths[column] = column.LeastWidth();
            else if (column.LeastWidth() <= ColumnLayout.UnwrappedCharsMax)
                break;
        }

        foreach (ColumnLayout column in all.Where(widths.ContainsKey).OrderBy(static column => column.FullWidth()))
            widths[column] = Math.Min(column.FullWidth(), widths[column] + Free());
        return [.. all.Where(widths.ContainsKey).Select(column => (column, widths[column]))];

        int Free() => width - widths.Values.Sum() - (Gap.Length * (widths.Count - 1));
    }
}
