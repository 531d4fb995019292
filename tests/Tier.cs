namespace AkkaKv.Tests;

/// <summary>
/// The trait that decides which command runs a test. A test without it is quick. If a method, its class and its assembly differ,
/// <see cref="Quick"/> wins, then <see cref="Full"/>. The filters are in tests/Directory.Build.props.
/// </summary>
internal static class Tier
{
    public const string Name = "Tier";

    /// <summary>Runs in a plain <c>dotnet test</c>, and needs only the SDK.</summary>
    public const string Quick = "Quick";

    /// <summary>Runs in <c>.ci/run</c> and <c>.ci/full</c>.</summary>
    public const string Ci = "Ci";

    /// <summary>Runs only in <c>.ci/full</c>.</summary>
    public const string Full = "Full";
}
