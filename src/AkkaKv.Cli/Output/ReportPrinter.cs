using AkkaKv.Cli.Shell;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Output;

/// <summary>Writes a report for people to standard output.</summary>
internal static class ReportPrinter
{
    /// <param name="optional">The columns that a narrow terminal may leave out, the most important first.</param>
    public static void Print(Terminal terminal, TextReport report, params IReadOnlyList<string> optional)
    {
        WriteLines(terminal, report.Head);
        if (report.Table.Rows.Count > 0)
            TablePrinter.ForOut(terminal).Print(report.Table.Columns, report.Table.Rows, optional);
        WriteLines(terminal, report.Foot);
    }

    private static void WriteLines(Terminal terminal, IEnumerable<string> lines)
    {
        foreach (string line in lines)
            TextPrinter.ForOut(terminal).WriteLine(line);
    }
}
