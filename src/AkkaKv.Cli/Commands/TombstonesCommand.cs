using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv tombstones</c>: deleted and expired keys that are not removed yet, and the reasons.</summary>
internal sealed class TombstonesCommand(Terminal terminal, ConnectionFlags connection)
{
    public Command Build() =>
        new Verb("tombstones", "Shows the number of deleted and expired keys that are not removed yet, and the reasons.", RunAsync);

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        var answers = await MemberInquiry.AllAsync(client, (await client.Diagnostics.MembersAsync(cancellation)).Value, cancellation);
        var silent = SilentNodes.Of(answers);
        var told = answers.Where(answer => answer.Report is not null).ToList();
        long dead = told.Sum(answer => answer.Report!.Reaping.Dead);
        if (connection.IsJson(parse))
        {
            var nodes = told.Select(
                answer => new { node = answer.Member.Name, dead = answer.Report!.Reaping.Dead, waiting = answer.Report.Reaping.Waiting });
            JsonText.Print(terminal, new { dead, nodes, missing = silent, isComplete = silent.Count == 0 });
            return ExitCode.Ok;
        }

        ReportPrinter.Print(terminal, new TextReport(
            [],
            new TextTable(["NODE", "DEAD", "WAITING", "FOR"], [.. told.SelectMany(answer => Rows(answer.Member, answer.Report!.Reaping))]),
            [
                .. SilentNodes.Lines(silent),
                $"{Shown.Count(dead)} deleted or expired keys are not removed yet. The figures are from the last sweep of each partition.",
            ]));
        return ExitCode.Ok;
    }

    private static IEnumerable<IReadOnlyList<string>> Rows(MemberInfo member, ReapInfo reaping)
    {
        if (reaping.Waiting.Count == 0)
            yield return [member.Name, Shown.Count(reaping.Dead), "0", ""];
        for (int at = 0; at < reaping.Waiting.Count; at++)
        {
            ReapReason waiting = reaping.Waiting[at];
            yield return [at == 0 ? member.Name : "", at == 0 ? Shown.Count(reaping.Dead) : "", Shown.Count(waiting.Keys), waiting.Reason];
        }
    }
}
