using System.Runtime.CompilerServices;

namespace AkkaKv.Tests;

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
