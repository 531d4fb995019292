namespace AkkaKv.Client.Reports;

/// <summary>Members whose figures are missing from a table, with the reasons.</summary>
internal static class SilentNodes
{
    public sealed record Missing(string Node, string Reason);

    public static IReadOnlyList<Missing> Of(IEnumerable<NodeAnswer> answers) =>
    [
        .. answers.Where(static answer => answer.Report is not { IsComplete: true }).Select(static answer => new Missing(
            answer.Member.Name,
            answer.Report is null
                ? answer.Error?.Detail ?? "it has no Http in Cluster:Members, so requests cannot reach it"
                : "it did not report everything in time. Run the command again")),
    ];

    public static IEnumerable<string> Lines(IEnumerable<Missing> missing) =>
        missing.Select(each => $"! Figures of {each.Node} are missing: {each.Reason}");
}
