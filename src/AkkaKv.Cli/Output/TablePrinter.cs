using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Output;

/// <summary>Tables for people: as wide as the terminal allows, and with all columns where output is redirected.</summary>
internal sealed class TablePrinter(Terminal terminal, TextPrinter text)
{
    public static TablePrinter ForOut(Terminal terminal) => new(terminal, TextPrinter.ForOut(terminal));

    public static TablePrinter ForError(Terminal terminal) => new(terminal, TextPrinter.ForError(terminal));

    /// <param name="optional">The columns that a narrow terminal may leave out, the most important first.</param>
    public void Print(IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows, params IReadOnlyList<string> optional)
    {
        string[][] cells = [.. rows.Select(static row => row.Select(static cell => VisibleText.Of(cell)).ToArray())];
        ColumnLayout[] all = [.. columns.Select((name, at) => new ColumnLayout(name, [.. cells.Select(row => row[at])]))];
        List<(ColumnLayout Column, int Width)>? shown = text.IsTerminal
            ? TableLayout.Fit(all, terminal.ShowsAllColumns ? [] : optional, terminal.Size().Columns)
            : [.. all.Select(static column => (column, column.FullWidth()))];
        if (shown is null)
        {
            PrintBlocks(columns, cells);
            return;
        }

        PrintRow(shown, static column => (column.Name, Tone.Heading));
        foreach (int row in Enumerable.Range(0, cells.Length))
            PrintRow(shown, column => (column.Cells[row], CellTone.Of(column.Name, column.Cells[row])));
        if (all.Except(shown.Select(static each => each.Column)).Count(static column => !column.IsEmpty) is > 0 and var hidden)
            text.WriteLine($"({hidden} more {(hidden == 1 ? "column" : "columns")} with -o wide)", Tone.Note);
    }

    private void PrintRow(List<(ColumnLayout Column, int Width)> shown, Func<ColumnLayout, (string Text, Tone Tone)> cellOf)
    {
        List<string>[] wrapped = [.. shown.Select(each => WordWrap.Lines(cellOf(each.Column).Text, each.Width))];
        foreach (int line in Enumerable.Range(0, wrapped.Max(static lines => lines.Count)))
        {
            WriteLine(string.Join(TableLayout.Gap, shown.Select((each, at) =>
            {
                string part = wrapped[at].ElementAtOrDefault(line) ?? "";
                string padding = new(' ', Math.Max(0, each.Width - WordWrap.WidthOf(part)));
                string painted = text.Paint(part, cellOf(each.Column).Tone);
                return each.Column.IsNumeric ? padding + painted : painted + padding;
            })));
        }
    }

    // A block for each row, with a line for each cell.
    private void PrintBlocks(IReadOnlyList<string> columns, string[][] rows)
    {
        int indent = columns.Max(static name => name.Length) + TableLayout.Gap.Length;
        foreach (string[] row in rows)
        {
            foreach ((string name, string cell) in columns.Zip(row).Where(static pair => pair.Second.Length > 0))
            {
                foreach ((int at, string line) in WordWrap.Lines(cell, terminal.Size().Columns - indent).Index())
                    WriteLine(text.Paint((at == 0 ? name : "").PadRight(indent), Tone.Heading) + text.Paint(line, CellTone.Of(name, cell)));
            }

            WriteLine("");
        }
    }

    private void WriteLine(string line) => text.Writer.Write(line.TrimEnd() + Environment.NewLine);
}
