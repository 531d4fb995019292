using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.Client.Reports;

/// <summary>A member in a status.</summary>
/// <param name="Answer">Its report about itself, and the answering node's view of it.</param>
/// <param name="Hints">Keys that all responding nodes keep for it.</param>
/// <param name="Warnings">Its problems. The answering node also has those of the cluster.</param>
internal sealed record StatusRow(NodeAnswer Answer, long Hints, IReadOnlyList<string> Warnings);

/// <summary>One node's view of the members, each member's report about itself, and the problems that need an operator.</summary>
internal static class StatusReport
{
    /// <summary>The store's <c>compactionWait</c> while too little of the log is superseded, which is normal.</summary>
    private const string NothingToCompact = "1";

    private static string[] ColumnsOf(IReadOnlyList<StatusRow> rows) =>
    [
        "NODE", "HTTP", Shown.PlaceHeading(rows.Select(static row => row.Answer.Member.Datacenter)), "WEIGHT", "STATE", "READY", "PHI",
        "HEARTBEAT", "SKEW", "HINTS", "COMPARED", "DIFFERING", "PARTITIONS", "KEYS", "DEAD", "INTERNAL", "LIVE BYTES", "DURABILITY",
    ];

    /// <param name="answers">One for each member.</param>
    /// <param name="problems">Those of the members and of the cluster.</param>
    public static StatusRow[] RowsOf(IReadOnlyList<NodeAnswer> answers, IReadOnlyList<ListedProblem> problems) =>
    [
        .. answers.Select(answer => new StatusRow(
            answer,
            HintsFor(answer.Member.Name, answers),
            [.. problems.Where(one => one.Node is null ? answer.Member.Self : one.Node == answer.Member.Name).Select(one => one.Text)])),
    ];

    /// <param name="rows">One for each member.</param>
    /// <param name="problems">Those of the members and of the cluster.</param>
    /// <param name="isComplete">False when <paramref name="answerer"/> did not report everything in time.</param>
    /// <param name="answerer">The node that reported the state of the others.</param>
    /// <param name="last">The last sentence.</param>
    public static TextReport Of(
        IReadOnlyList<StatusRow> rows, IReadOnlyList<ListedProblem> problems, bool isComplete, string answerer, string last)
    {
        var foot = new List<string>();
        foreach (var answer in rows.Select(row => row.Answer).Where(each => each.Health is { Ready: false } || each.Error is not null))
            foot.Add($"{answer.Member.Name}: {answer.Error?.Detail ?? string.Join("; ", answer.Health!.Reasons)}");
        foot.AddRange(rows.Where(row => Fact(row.Answer, "compaction").Length > 0 && Fact(row.Answer, "compactionWait") != NothingToCompact)
            .GroupBy(row => CompactionOf(row.Answer), row => row.Answer.Member.Name, StringComparer.Ordinal)
            .Select(nodes => $"The compaction of {string.Join(", ", nodes)} {nodes.Key}."));
        if (ProblemList.LeastAgeOf(rows.Select(static row => row.Answer), "backupAgeSeconds") is { } age)
            foot.Add($"The last good backup began {Shown.Age(age)} ago.");
        if (ProblemList.LeastAgeOf(rows.Select(static row => row.Answer), "backupLagSeconds") is { } lag && lag <= ProblemList.BackupLagMax)
            foot.Add($"The continuous backup is {(lag == TimeSpan.Zero ? "less than 1s" : Shown.Age(lag))} behind.");
        HintsInfo[] hints = [.. rows.SelectMany(row => row.Answer.Report?.Hints ?? [])];
        foot.AddRange(DatacenterState.Of(rows.Select(row => row.Answer.Member), hints).Select(LineOf));
        foot.AddRange(problems.Select(problem => $"! {problem.Line}"));
        int away = rows.Count(row => !row.Answer.Member.Reachable);
        if (away > 1)
        {
            foot.Add($"! {answerer} cannot reach {away} of {rows.Count} members, so partitions may have too few reachable owners for a "
                + "quorum. Bring these members back. 'akkakv doctor' counts the partitions.");
        }

        if (!isComplete)
            foot.Add($"! {answerer} did not report the state of every member in time, so some cells are empty.");
        foot.Add(last);
        return new TextReport([], new TextTable(ColumnsOf(rows), [.. rows.Select(Cells)]), foot);
    }

    private static string LineOf(DatacenterState one) => $"Datacenter {one.Name}: {one.Reachable} of {one.Members} members reachable"
        + (one.RoundTrip is { } trip ? $", round trip {Shown.Age(trip)}" : "")
        + (one.Hints > 0 ? $", behind by {Shown.Count(one.Hints)} writes and {Shown.Age(one.Behind)}." : ", no writes wait for it.");

    private static string CompactionOf(NodeAnswer answer) =>
        long.TryParse(Fact(answer, "compactionBytesFreed"), CultureInfo.InvariantCulture, out long freed) && freed > 0
            ? $"{Fact(answer, "compaction")}. It has freed {Shown.Count(freed)} bytes since the start"
            : Fact(answer, "compaction");

    // Every node keeps hints of its own, so a single report would miss most of them.
    private static long HintsFor(string member, IReadOnlyList<NodeAnswer> answers) =>
        answers.Sum(each => each.Report?.Hints.Where(hints => hints.Target == member).Sum(hints => hints.Keys) ?? 0);

    private static IReadOnlyList<string> Cells(StatusRow row)
    {
        MemberInfo member = row.Answer.Member;
        MemberHealth? health = member.Health;
        return
        [
            member.Name + (member.Self ? " *" : ""),
            member.HttpEndpoint ?? "",
            Shown.Place(member.Datacenter, member.Zone),
            member.Weight.ToString("0.##", CultureInfo.InvariantCulture),
            health is not null ? EnumText.Of(health.State) : member.Reachable ? "reachable" : "unreachable",
            Ready(row.Answer),
            health is null || member.Self ? "" : PhiText(health.Phi),
            member.Self ? "" : Shown.Age(health?.HeartbeatAge),
            member.Self ? "" : Shown.Age(health?.ClockSkew),
            Shown.Count(row.Hints),
            health is null || member.Self ? "" : health.SinceExchange is { } since ? Shown.Age(since) : "never",
            health is null || member.Self ? "" : Shown.Count(health.DifferingKeys),
            Shown.Count(member.Partitions),
            Fact(row.Answer, "userKeys"),
            Fact(row.Answer, "deadKeys"),
            Fact(row.Answer, "internalKeys"),
            Fact(row.Answer, "liveBytes"),
            Fact(row.Answer, "durability"),
        ];
    }

    // It grows without a limit, and large values mean nothing more.
    private static string PhiText(double phi) => phi >= 1000 ? "> 999" : phi.ToString("0.0", CultureInfo.InvariantCulture);

    private static string Ready(NodeAnswer answer) => answer switch
    {
        { Health.Ready: true } => "yes",
        { Health: not null } => "no",
        { Error: not null } => "no answer",
        _ => "unknown",
    };

    // The JSON output has the other facts about the store, which would make the table too wide.
    private static string Fact(NodeAnswer answer, string name) => answer.Health?.Store.GetValueOrDefault(name) ?? "";
}
