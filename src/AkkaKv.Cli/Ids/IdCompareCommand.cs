using System.CommandLine;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Ids;

/// <summary><c>akkakv id compare</c>: compares the id schemes.</summary>
internal sealed class IdCompareCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Option<TimeSpan?> _each = DurationOption.Of("--for", "The duration of each measurement. Default 500ms.");

    public Command Build() =>
        new Verb("compare", "Measures the id schemes on this machine and shows their properties; needs no cluster.", Run) { _each };

    private int Run(ParseResult parse, CancellationToken cancellation)
    {
        IReadOnlyList<IdWay> ways = IdContest.Run(parse.GetValue(_each) ?? TimeSpan.FromMilliseconds(500), cancellation);
        if (connection.IsJson(parse))
        {
            JsonText.Print(terminal, new { ways });
            return ExitCode.Ok;
        }

        TablePrinter.ForOut(terminal).Print(
            ["WAY", "BITS", "SORTABLE", "NUMERIC", "IDS/S HERE", "INDEX BYTES (AS TEXT)", "A NODE DIES", "THE CLOCK STEPS BACK"],
            ways.Select(way => (IReadOnlyList<string>)
            [
                way.Name,
                $"{way.Bits}",
                way.Sortable,
                way.IsNumeric ? "yes" : "no",
                Shown.Count((long)way.PerSecond),
                $"{way.IndexBytes} ({way.TextBytes})",
                way.NodeDies,
                way.ClockBack,
            ]));
        terminal.OutText.WriteLine(
            "One thread of this process, without a network. Snowflake: the layout's ceiling is 4,096,000. Ticket and increment: "
                + $"one synced write for {Shown.Count(IdContest.Block)} numbers.");
        return ExitCode.Ok;
    }
}
