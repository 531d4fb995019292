using System.CommandLine;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv status</c>: one node's view of the members, each member's own report, and warnings for the operator.</summary>
internal sealed class StatusCommand(Terminal terminal, ConnectionFlags connection)
{
    private static readonly string[] OptionalColumns =
        ["KEYS", "HINTS", "DATACENTER/ZONE", "ZONE", "HTTP", "DEAD", "INTERNAL", "LIVE BYTES", "PARTITIONS", "PHI", "SKEW", "COMPARED",
            "HEARTBEAT", "DIFFERING", "WEIGHT", "DURABILITY"];

    public Command Build() => new Verb(
        "status", "Shows the members with their state, readiness, hints, comparisons and store, and warnings for the operator.", RunAsync);

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        var report = (await client.Diagnostics.ReportAsync(cancellation)).Value;
        var answers = await MemberInquiry.AllAsync(client, report.Members, cancellation);
        string answerer = report.Members.FirstOrDefault(member => member.Self)?.Name ?? "the answering node";
        var cluster = await client.Admin.StatusAsync(cancellation);
        ListedProblem[] problems = ProblemList.Of(cluster.ValueOrDefault, answers, answerer, terminal.Time.GetUtcNow());
        StatusRow[] rows = StatusReport.RowsOf(answers, problems);
        string last = $"{cluster.ValueOrDefault?.DatacenterRisk} {Last(rows)}".TrimStart();
        if (connection.IsJson(parse))
            JsonText.Print(terminal, rows.Select(Json));
        else
            ReportPrinter.Print(terminal, StatusReport.Of(rows, problems, report.IsComplete, answerer, last), OptionalColumns);
        return ExitCode.Ok;
    }

    private static string Last(StatusRow[] rows) =>
        $"{rows.Count(row => row.Answer.Health is { Ready: true })} of {rows.Length} nodes are ready. "
            + "(* reported the state of the others.)";

    private static object Json(StatusRow row) => new
    {
        member = row.Answer.Member,
        ready = row.Answer.Health?.Ready,
        reasons = row.Answer.Health?.Reasons,
        store = row.Answer.Health?.Store,
        hintsPending = row.Hints,
        isComplete = row.Answer.Report?.IsComplete,
        warnings = row.Warnings,
        error = row.Answer.Error?.Detail,
    };
}
