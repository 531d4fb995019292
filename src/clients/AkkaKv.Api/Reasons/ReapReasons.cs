namespace AkkaKv.Api.Reasons;

/// <summary>
/// Why deleted keys are not forgotten yet. They are tags of a metric and keys of tables, so they are short, and stay as they are.
/// </summary>
internal static class ReapReasons
{
    public const string Grace = "the grace is running";
    public const string Changing = "the members are being changed";
    public const string Differs = "an owner does not hold it yet, or holds something else";
    public const string Hinted = "a hint of the key waits for its delivery";
    public const string Unsure = "a member did not answer, or does not reach every other";

    public static string Unreachable(IEnumerable<string> nodes) => $"not reachable: {string.Join(", ", nodes)}";
}
