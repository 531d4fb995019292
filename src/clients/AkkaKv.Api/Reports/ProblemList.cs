using System.Globalization;
using AkkaKv.Api.Overview;

namespace AkkaKv.Api.Reports;

/// <summary>A problem that needs an operator.</summary>
/// <param name="Severity">How urgent it is.</param>
/// <param name="Node">The member that has it; null for the whole cluster.</param>
/// <param name="Text">Its first sentence names the problem, and the others say what to do.</param>
/// <param name="BlocksRestart">No node should be stopped while it lasts.</param>
internal sealed record ListedProblem(ProblemSeverity Severity, string? Node, string Text, bool BlocksRestart)
{
    public string Line => Node is null ? Text : $"{Node}: {Text}";
}

/// <summary>The one list behind <c>status</c>, <c>doctor</c>, <c>upgrade-check</c>, the command host and the dashboard.</summary>
/// <remarks>A node adds a problem of its own with <see cref="NodeHealth.Warnings"/>, or with a fact that the warnings read.</remarks>
internal static class ProblemList
{
    /// <summary>The threshold of the alert AkkaKvBackupBehind.</summary>
    public static readonly TimeSpan BackupLagMax = TimeSpan.FromMinutes(5);

    /// <summary>The least of an age in the members' facts, because a backup may leave members out; null if none reports it.</summary>
    public static TimeSpan? LeastAgeOf(IEnumerable<NodeAnswer> answers, string fact) => answers.Min(answer =>
        int.TryParse(answer.Health?.Store.GetValueOrDefault(fact), CultureInfo.InvariantCulture, out int seconds)
            ? TimeSpan.FromSeconds(seconds)
            : (TimeSpan?)null);

    /// <param name="cluster">Null when it was not reported.</param>
    /// <param name="answers">One for each member.</param>
    /// <param name="answerer">The node that reported the state of the others.</param>
    /// <param name="now">The time by this machine's clock.</param>
    /// <param name="showsRestarts">Also lists a short absence.</param>
    public static ListedProblem[] Of(
        ClusterStatus? cluster, IReadOnlyList<NodeAnswer> answers, string answerer, DateTimeOffset now, bool showsRestarts = false)
    {
        var problems = new List<ListedProblem>();
        if (cluster?.NoMajority is { Length: > 0 } votes)
        {
            string text = $"The cluster has no majority. {votes} Members cannot change, and ids and strong keys may be refused. Bring "
                + "these members back with their directories. If those are lost, run 'akkakv cluster refound'.";
            problems.Add(new(ProblemSeverity.Error, null, text, BlocksRestart: true));
        }

        foreach (string weakened in cluster?.WeakenedGuarantees ?? [])
            problems.Add(new(ProblemSeverity.Info, null, weakened, BlocksRestart: false));
        if (LeastAgeOf(answers, "backupLagSeconds") is { } lag && lag > BackupLagMax)
        {
            string text = $"The continuous backup is {Shown.Age(lag)} behind. Read the log of 'akkakv backup follow'.";
            problems.Add(new(ProblemSeverity.Warning, null, text, BlocksRestart: false));
        }

        var links = new BrokenLinks(answers.Select(static answer => (answer.Member.Name, answer.Report)));
        foreach (NodeAnswer answer in answers)
        {
            // Only its warnings about itself: a skew or a late comparison does not endanger a restart.
            var own = StatusWarnings.Of(answer with { Member = answer.Member with { Health = null }, Report = null }, answerer, now);
            problems.AddRange(links.WarningsOf(answer.Member.Name).Concat(StatusWarnings.Of(answer, answerer, now, showsRestarts))
                .Concat(StatusWarnings.OfBacklog(answer, answers, now))
                .Select(text => new ListedProblem(ProblemSeverity.Warning, answer.Member.Name, text, own.Contains(text))));
        }

        return [.. problems];
    }
}
