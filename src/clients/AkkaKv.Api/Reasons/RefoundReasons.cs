namespace AkkaKv.Api.Reasons;

/// <summary>Why a cluster is not founded again.</summary>
internal static class RefoundReasons
{
    public static Reason HasMajority() =>
        new($"A majority of the members can vote. Remove a lost member with 'akkakv cluster leave NODE --dead'.");

    public static Reason HasAllFounders() => new($"All founders are reachable, so they found the cluster by themselves.");

    public static Reason OtherEpoch(string node, long epoch) => new($"{node} has not reported epoch {epoch}. Retry in a moment.");

    public static Reason NoSuccessor(string node) =>
        new($"The plan does not follow the configuration of {node}, which may have taken another plan. Make a new plan.");

    public static Reason NoSurvivor(string node) => new($"The plan does not list {node} with its data directory. Make a new plan.");
}
