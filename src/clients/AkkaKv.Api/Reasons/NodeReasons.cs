namespace AkkaKv.Api.Reasons;

/// <summary>What is wrong with a node.</summary>
internal static class NodeReasons
{
    public static Reason Unreachable(string node) => new($"{node} can't be reached.");

    public static Reason UnreachableFor(string node, long seconds) => new($"{node} has been unreachable for {seconds} s.");

    public static Reason Silent(string node) => new($"{node} does not respond.");

    public static Reason SilentFor(string node, long seconds) => new($"{node} has not responded for {seconds} s.");

    public static Reason Busy(string node) => new($"{node} is busy.");

    public static Reason UnexpectedResponse(string node) => new($"{node} sent a response of another kind.");

    public static Reason StoreReadOnly(string node) => new($"The store of {node} takes no writes.");
}
