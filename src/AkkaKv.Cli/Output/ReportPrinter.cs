using System.CommandLine;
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

    /// <summary>Prints a command's result as JSON if the user has asked for that, and otherwise as text.</summary>
    public static void PrintResult<T>(this ConnectionFlags connection, ParseResult parse, T json, Action printText)
    {
        if (connection.IsJson(parse))
            JsonText.Print(connection.Terminal, json);
        else
            printText();
    }

    public static void PrintResult<T>(this ConnectionFlags connection, ParseResult parse, T json, string line) =>
        connection.PrintResult(parse, json, () => connection.Terminal.OutText.WriteLine(line));

    private static void WriteLines(Terminal terminal, IEnumerable<string> lines)
    {
        foreach (string line in lines)
            TextPrinter.ForOut(terminal).WriteLine(line);
    }
}
