using AkkaKv.Api;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Commands;

/// <summary>The reasons not to stop a node now. They use only reports that the previous release has too: see ADR 79.</summary>
internal static class UpgradeBlockers
{
    /// <summary>With fewer replicas, the others are no majority while one is stopped.</summary>
    private const int ReplicasMin = 3;

    /// <summary>The newest format level of this release.</summary>
    private const int OwnLevel = 6;

    /// <summary>A node of this release would refuse to start beside one of an earlier release.</summary>
    public static IEnumerable<string> OfFormats(FormatStatus formats)
    {
        if (formats.Newest is null or < OwnLevel)
            yield return "The cluster runs an earlier release, so it cannot be upgraded node by node. Stop all members for the upgrade.";
    }

    public static string[] Of(ClusterStatus cluster, IReadOnlyList<NodeAnswer> answers, DateTimeOffset now) =>
    [
        .. ProblemList.Of(cluster, answers, answerer: "", now).Where(problem => problem.BlocksRestart).Select(problem => problem.Line),
        .. OfCluster(cluster),
        .. cluster.Everyone().Where(member => answers.All(answer => answer.Member.Name != member.Name))
            .Select(member => $"{member.Name}: it is missing from the list of members. Run the command again."),
        .. SilentNodes.Of(answers).Select(silent => $"{silent.Node}: its state is unknown: {silent.Reason}"),
        .. answers.SelectMany(answer => OfHealth(answer).Concat(OfReport(answer)).Select(text => $"{answer.Member.Name}: {text}")),
    ];

    private static IEnumerable<string> OfCluster(ClusterStatus cluster)
    {
        if (cluster.ClusterId.Length == 0 || cluster.Phase != TopologyPhase.Settled)
            yield return "The members have not settled. 'akkakv cluster status' shows what they wait for.";
        if (Math.Min(cluster.N, cluster.Members.Count) < ReplicasMin)
            yield return $"Keys have fewer than {ReplicasMin} replicas, so a stopped node leaves no majority. Plan for an outage.";
    }

    private static IEnumerable<string> OfHealth(NodeAnswer answer)
    {
        if (answer.Health is not { } health)
            yield break;
        if (!health.Ready)
            yield return $"it is not ready. {string.Join(' ', health.Reasons)}";
        if (health.Store.GetValueOrDefault("kind") == "memory")
            yield return "its store is in memory, so a restart empties it. Run 'akkakv repair' after each restart.";
    }

    private static IEnumerable<string> OfReport(NodeAnswer answer)
    {
        if (answer.Report is not { } report)
            yield break;
        string[] away = [.. report.Members.Where(member => !member.Reachable).Select(member => member.Name)];
        if (away.Length > 0)
            yield return $"it does not reach {string.Join(", ", away)}. Check the processes and the network.";
        foreach (HintsInfo hints in report.Hints.Where(hints => hints.Keys > 0))
            yield return $"it has not delivered {Shown.Count(hints.Keys)} hints to {hints.Target} yet. Wait for them.";
        if (report.Repair is { FinishedAt: null })
            yield return "its repair has not finished. 'akkakv repair' shows the progress.";
    }
}
