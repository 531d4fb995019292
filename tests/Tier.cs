using System.Runtime.CompilerServices;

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

[Flags]
internal enum Systems
{
    None = 0,
    Linux = 1,
    MacOS = 2,
    Windows = 4,
}

/// <summary>A fact that is skipped on the named systems, for the given reason.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactExceptAttribute : FactAttribute
{
    public FactExceptAttribute(Systems systems, string reason, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = SkipOf(systems, reason);

    public static string? SkipOf(Systems systems, string reason)
    {
        Systems current = OperatingSystem.IsWindows() ? Systems.Windows : OperatingSystem.IsMacOS() ? Systems.MacOS : Systems.Linux;
        return systems.HasFlag(current) ? $"not on {current}: {reason}" : null;
    }
}

/// <summary>A theory that is skipped on the named systems, for the given reason.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TheoryExceptAttribute : TheoryAttribute
{
    public TheoryExceptAttribute(Systems systems, string reason, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = FactExceptAttribute.SkipOf(systems, reason);
}
