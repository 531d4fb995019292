using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv cluster upgrade-check</c>: the members' versions, and whether a node may be stopped.</summary>
internal sealed class UpgradeCheckCommand(Terminal terminal, ConnectionFlags connection)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly Option<bool> _wait = new("--wait") { Description = "Repeats the check until it passes, and shows what it waits for." };

    public Command Build() =>
        new Verb("upgrade-check", "Shows the members' versions, and checks that any one node may be stopped now.", RunAsync) { _wait };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        Findings findings = (await (parse.GetValue(_wait) ? WaitAsync(client, cancellation) : CheckAsync(client, cancellation))).Value;
        NodeVersion[] nodes = await Task.WhenAll(findings.Answers.Select(answer => VersionAsync(client, answer, cancellation)));
        bool isSafe = findings.Blockers.Length == 0;
        FormatStatus formats = findings.Formats;
        if (connection.IsJson(parse))
        {
            JsonText.Print(
                terminal,
                new { isSafe, nodes, blockers = findings.Blockers, formatLevel = formats.Level, canRollBack = formats.CanRollBack });
        }
        else
        {
            var table = new TextTable(["NODE", "VERSION"], [.. nodes.Select(node => new[] { node.Name, node.Version ?? "unknown" })]);
            string verdict = isSafe ? "You may stop one node now. Check again before the next." : "Do not stop a node now.";
            string level = $"Format level {formats.Level}. {formats.Waiting}".TrimEnd();
            string[] notes = [level, .. findings.Blockers.Select(blocker => $"! {blocker}"), verdict];
            ReportPrinter.Print(terminal, new TextReport([], table, notes));
        }

        return isSafe ? ExitCode.Ok : ExitCode.Refused;
    }

    // The endpoint may be the node that restarts, so its absence does not end the wait.
    private async Task<KvResult<Findings>> WaitAsync(AkkaKvClient client, CancellationToken cancellation)
    {
        string[] shown = [];
        while (true)
        {
            KvResult<Findings> result = await CheckAsync(client, cancellation);
            string[] blockers = result.Error is { } error ? [error.Detail] : result.Value.Blockers;
            if (blockers.Length == 0 || result.Error is { Retryable: false })
                return result;
            foreach (string blocker in blockers.Except(shown, StringComparer.Ordinal))
                terminal.Error.WriteLine($"waits: {blocker}");
            shown = blockers;
            await Task.Delay(Pause, terminal.Time, cancellation);
        }
    }

    private async Task<KvResult<Findings>> CheckAsync(AkkaKvClient client, CancellationToken cancellation)
    {
        if (!(await client.Admin.StatusAsync(cancellation)).TryGetValue(out ClusterStatus? cluster, out KvError? error))
            return error;
        if (!(await client.Diagnostics.MembersAsync(cancellation)).TryGetValue(out IReadOnlyList<MemberInfo>? members, out error))
            return error;
        NodeAnswer[] answers = await MemberInquiry.AllAsync(client, members, cancellation);

        // A node of an earlier release reports on a rollback to the release before its own. The first release reports no level.
        FormatStatus formats = (cluster.Formats ?? new(Level: 1, Required: 1, CanRollBack: false, "")) with { CanRollBack = false };
        IEnumerable<string> ofLevel = cluster.ClusterId.Length > 0 ? UpgradeBlockers.OfFormats(formats) : [];
        string[] blockers = [.. ofLevel, .. UpgradeBlockers.Of(cluster, answers, terminal.Time.GetUtcNow())];
        return new Findings(answers, blockers, formats);
    }

    private static async Task<NodeVersion> VersionAsync(AkkaKvClient client, NodeAnswer answer, CancellationToken cancellation) => new(
        answer.Member.Name,
        answer.Health is null ? null : await client.VersionOfAsync(MemberInquiry.EndpointOf(answer.Member)!, cancellation));

    private sealed record Findings(NodeAnswer[] Answers, string[] Blockers, FormatStatus Formats);

    private sealed record NodeVersion(string Name, string? Version);
}
