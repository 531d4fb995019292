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
        if (connection.IsJson(parse))
        {
            JsonText.Print(terminal, new
            {
                hints = answers.SelectMany(answer => answer.Report?.Hints.Select(hints => new
                {
                    keptBy = answer.Member.Name,
                    target = hints.Target,
                    keys = hints.Keys,
                    bytes = hints.Bytes,
                    oldestAge = hints.OldestAge,
                }) ?? []),
                missing = silent,
                isComplete = silent.Count == 0,
            });
            return ExitCode.Ok;
        }

        ReportPrinter.Print(terminal, HintsReport.Of(answers, silent));
        return ExitCode.Ok;
    }
}
