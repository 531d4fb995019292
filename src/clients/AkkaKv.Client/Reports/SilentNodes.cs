namespace AkkaKv.Client.Reports;

/// <summary>Members whose figures are missing from a table, with the reasons.</summary>
internal static class SilentNodes
{
    public sealed record Missing(string Node, string Reason);

    public static IReadOnlyList<Missing> Of(IEnumerable<NodeAnswer> answers)
    {
        var missing = new List<Missing>();
        foreach (var answer in answers)
        {
            if (answer.Report is null)
            {
                string reason = answer.Error?.Detail ?? "it has no Http in Cluster:Members, so requests cannot reach it";
                missing.Add(new Missing(answer.Member.Name, reason));
            }
            else if (!answer.Report.IsComplete)
            {
                missing.Add(new Missing(answer.Member.Name, "it did not report everything in time. Run the command again"));
            }
        }

        return missing;
    }

    public static IEnumerable<string> Lines(IEnumerable<Missing> missing) =>
        missing.Select(each => $"! Figures of {each.Node} are missing: {each.Reason}");
}
