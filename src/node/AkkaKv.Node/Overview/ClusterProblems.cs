using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Reports;
using AkkaKv.Core.Node;
using AkkaKv.Core.Versions;
using AkkaKv.Ids;
using AkkaKv.Node.Services;
using static AkkaKv.Api.Overview.ProblemSeverity;

namespace AkkaKv.Node.Overview;

/// <summary>The problems of an overview: the <see cref="ProblemList"/>, and the states that a terminal has in tables.</summary>
internal static class ClusterProblems
{
    /// <param name="own">The collecting node, which may be no member.</param>
    /// <param name="answers">The report of each member.</param>
    /// <param name="noPlan">The reason why the staged changes cannot be committed.</param>
    public static ClusterProblem[] Of(
        ClusterOverview overview, MemberDetails own, IReadOnlyList<NodeAnswer> answers, KvError? noPlan, NodeOptions options)
    {
        if (overview.IsStarting)
            return [new(Info, overview.Node, $"{overview.Node} has just started, and is connecting to the members.", "Wait some seconds.")];

        // The members close their connections to a node that has left, which says nothing about them.
        if (!overview.Members.Any(static one => one.Member.Self || one.Member.Reachable))
            return [new(Warning, overview.Node, $"{overview.Node} is not a member, and reaches none.", overview.Changes.Waiting)];

        var listed = ProblemList.Of(overview.Changes, answers, overview.Node, overview.At, showsRestarts: true)
            .ToLookup(static problem => problem.Node, StringComparer.Ordinal);
        List<ClusterProblem> problems =
        [
            .. listed[null].Select(static problem => Split(problem.Severity, null, problem.Text)),
            .. overview.Members.Any(static one => one.Member.Self) ? [] : OfReadiness(own.Health, own.Draining),
            .. overview.Members.SelectMany(member => OfMember(member, [.. listed[member.Member.Name]])),
            .. OfRing(overview, options.Gateway.Quorum.NeededOf(overview.Changes.N)),
            .. OfChange(overview.Changes, noPlan),
        ];
        if (overview.Members.Where(static one => one.Member.Reachable).All(static one => one.Details is { Draining: true }))
        {
            problems.Add(new(Error, null, "Every reachable member is drained.",
                "Load balancers have no node for their clients. End a drain with 'akkakv drain NODE --undo'."));
        }

        if (options.Ids is { Layout.HorizonUnixMillis: <= ValueContent.LastMillis } ids
            && IdErrors.HorizonWarning(ids.Layout, overview.At) is { } horizon)
            problems.Add(Split(Warning, null, horizon));
        string[] versions = [.. overview.Members.Select(static one => one.Details?.Version).OfType<string>().Distinct()];
        if (versions.Length > 1)
            problems.Add(new(Info, null, $"The members run different releases: {string.Join(", ", versions)}.", "Finish the upgrade."));
        return [.. problems.OrderBy(static problem => problem.Severity)];
    }

    /// <summary>A node that is not ready is an error, unless a drain and a change of the members explain all its reasons.</summary>
    public static IEnumerable<ClusterProblem> OfReadiness(NodeHealth health, bool isDrained)
    {
        int planned = (isDrained ? 1 : 0) + (health.Reasons.Contains(HealthService.OutsideRing) ? 1 : 0);
        return health.Reasons.Count <= planned
            ? health.Reasons.Select(reason => Split(Info, health.Node, reason))
            : [new(Error, health.Node, $"{health.Node} is not ready.", string.Join(' ', health.Reasons))];
    }

    private static IEnumerable<ClusterProblem> OfMember(MemberOverview member, ListedProblem[] listed)
    {
        string name = member.Member.Name;
        if (!member.Member.Reachable)
            return [new(Error, name, $"{name} is unreachable.", listed is [var absence, ..] ? absence.Text : "Check that it runs.")];
        IEnumerable<ClusterProblem> first = member.Details is { } details
            ? OfReadiness(details.Health, details.Draining)
            : [new(Warning, name, $"The figures of {name} are missing.", member.Silence ?? "")];
        return first.Concat(listed.Select(problem => Split(problem.Severity, name, problem.Text)));
    }

    private static IEnumerable<ClusterProblem> OfRing(ClusterOverview overview, int quorum)
    {
        var owners = RingViews.Replicas(overview.Ring, overview.Changes, overview.Members).ToList();
        int critical = owners.Count(partition => partition.Reachable < Math.Min(quorum, partition.All));
        if (critical > 0)
        {
            yield return new(Error, null, $"{critical} of {owners.Count} partitions have too few reachable owners for a quorum.",
                "Their requests may fail or miss recent writes. Bring the unreachable members back.");
        }

        if (overview.Ring.UnderReplicated.Count - critical is > 0 and var reduced)
        {
            yield return new(Warning, null, $"{reduced} of {owners.Count} partitions lack a replica.",
                "The other owners serve them. Stop no further member. Replace a lost member with 'akkakv cluster replace'.");
        }
    }

    private static IEnumerable<ClusterProblem> OfChange(ClusterStatus status, KvError? noPlan) => status switch
    {
        { Next: not null } => [new(Info, null, $"A change of the members is {(status.TakenBack ? "being reverted" : "running")}.",
            status.Waiting)],
        { Staged.Count: 0 } => [],
        _ when noPlan is not null => [new(Warning, null, "The staged changes cannot be committed.", noPlan.Detail)],
        _ => [new(Info, null, "A change of the members is staged.", "Review its plan, then commit or abort it.")],
    };

    // The first sentence of a warning names the problem. In a terminal it follows the node's name, so it may begin in lower case.
    private static ClusterProblem Split(ProblemSeverity severity, string? node, string warning)
    {
        int end = warning.IndexOf(". ", StringComparison.Ordinal) is >= 0 and var stop ? stop + 1 : warning.Length;
        return new(severity, node, node is null ? warning[..end] : $"{node}: {warning[..end]}", warning[end..].TrimStart());
    }
}
