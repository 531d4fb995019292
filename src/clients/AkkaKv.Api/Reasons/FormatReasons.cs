namespace AkkaKv.Api.Reasons;

/// <summary>Why the format level of a cluster does not rise.</summary>
internal static class FormatReasons
{
    public static Reason MembersChange() => new($"A change of the members is staged or running.");

    public static Reason NotReported(string node) => new($"{node} has not reported which level it allows.");

    public static Reason OlderOrHeldBack(string node, long level) =>
        new($"{node} allows only level {level} (an older release, or Cluster:FormatLevelMax).");

    public static Reason NotStored(string node) => new($"{node} has not stored the new level yet. It must run this release.");
}
