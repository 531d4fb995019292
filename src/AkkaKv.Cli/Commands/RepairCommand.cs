using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv repair</c>: every node compares its partitions with the other owners.</summary>
internal sealed class RepairCommand(Terminal terminal, ConnectionFlags connection)
{
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(500);

    private readonly Option<string[]> _nodes =
        CheckedOption.Optional<string[]>("--node", "NAME", "Only this member; repeat it for several. Default: all.");

    private readonly Option<bool> _noWait = new("--no-wait") { Description = "Starts the repair without waiting for its end." };

    public Command Build() => new Verb(
        "repair", "Compares all replicas now and moves the objects that differ; joins a running repair.", RunAsync)
    {
        _nodes, _noWait,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        List<RepairRun> runs = Chosen((await client.Diagnostics.MembersAsync(cancellation)).Value, parse.GetValue(_nodes) ?? []);
        await Task.WhenAll(runs.Select(run => StartAsync(client, run, cancellation)));
        foreach (RepairRun run in runs)
            terminal.Error.WriteLine(run.Beginning());
        if (runs.TrueForAll(run => run.Failure is not null))
        {
            Report(parse, runs);
            return ExitCode.Unavailable;
        }

        if (!parse.GetValue(_noWait) && !await FollowAsync(client, runs, cancellation))
            return ExitCode.Interrupted;
        Report(parse, runs);
        return runs.Exists(run => run.IsUnfinished) ? ExitCode.RepairIncomplete : ExitCode.Ok;
    }

    private static List<RepairRun> Chosen(IReadOnlyList<MemberInfo> members, string[] names)
    {
        string known = string.Join(", ", members.Select(member => member.Name));
        if (names.FirstOrDefault(name => members.All(member => member.Name != name)) is { } stranger)
            throw new UsageException($"--node must be a member; found '{stranger}'. The members are {known}");
        return [.. members
            .Where(member => names.Length == 0 || names.Contains(member.Name))
            .Select(member => new RepairRun(member.Name) { Endpoint = MemberInquiry.EndpointOf(member) })];
    }

    private static async Task StartAsync(AkkaKvClient client, RepairRun run, CancellationToken cancellation)
    {
        if (run.Endpoint is null)
        {
            run.Fail("it has no Http in Cluster:Members, so requests cannot reach it. Set it");
            return;
        }

        var result = await client.DiagnosticsOf(run.Endpoint).StartRepairAsync(cancellation);
        if (result.ValueOrDefault is { Repair: { } repair } status)
            run.Begin(repair, status.Joined);
        else
            run.Fail(result.Error?.Detail ?? "it did not report that it started");
    }

    /// <summary>Polls until all repairs have ended; false when the user stopped the command.</summary>
    private async Task<bool> FollowAsync(AkkaKvClient client, List<RepairRun> runs, CancellationToken cancellation)
    {
        var progress = new MemberProgress(terminal);
        try
        {
            while (!runs.TrueForAll(run => run.IsOver))
            {
                progress.Show([.. runs.Select(run => (run.Node, run.Line(), run.IsOver))]);
                await Task.Delay(PollPause, terminal.Time, cancellation);
                await Task.WhenAll(runs.Where(run => !run.IsOver).Select(run => AskAsync(client, run, cancellation)));
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            progress.End();
            terminal.Error.WriteLine("akkakv: stopped waiting. The repair continues in the cluster, and 'akkakv repair' joins it");
            return false;
        }

        progress.End();
        return true;
    }

    private static async Task AskAsync(AkkaKvClient client, RepairRun run, CancellationToken cancellation)
    {
        var result = await client.DiagnosticsOf(run.Endpoint!).RepairAsync(cancellation);
        if (result.TryGetValue(out RepairStatus? status, out KvError? error))
            run.Update(status);
        else if (error.IsAccessDenied)
            run.Fail($"{error.Detail} Its repair may still be running");
        else
            run.Miss(error.Detail);
    }

    private void Report(ParseResult parse, List<RepairRun> runs) => connection.PrintResult(
        parse,
        runs.Select(run => new { run.Node, run.State, run.Joined, run.Repair, error = run.Failure }),
        () => ReportPrinter.Print(terminal, RepairReport.Of(runs)));
}
