using System.CommandLine;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv hints</c>: the writes that nodes keep for nodes that are or were down.</summary>
internal sealed class HintsCommand(Terminal terminal, ConnectionFlags connection)
{
    public Command Build() => new Verb("hints", "Shows the writes that each node keeps for nodes that are down.", RunAsync);

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        var answers = await MemberInquiry.AllAsync(client, (await client.Diagnostics.MembersAsync(cancellation)).Value, cancellation);
        var silent = SilentNodes.Of(answers);
        var hints = answers.SelectMany(answer => answer.Report?.Hints.Select(
            one => new { keptBy = answer.Member.Name, one.Target, one.Keys, one.Bytes, one.OldestAge }) ?? []);
        connection.PrintResult(
            parse,
            new { hints, missing = silent, isComplete = silent.Count == 0 },
            () => ReportPrinter.Print(terminal, HintsReport.Of(answers, silent)));
        return ExitCode.Ok;
    }
}
