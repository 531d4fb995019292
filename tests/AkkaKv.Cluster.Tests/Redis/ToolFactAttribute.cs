using System.Runtime.CompilerServices;
using AkkaKv.Cluster.Tests.Faults;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Skips a test when a program that <c>.ci/run</c> installs is missing, which a shell command finds out.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ToolFactAttribute : FactAttribute
{
    public ToolFactAttribute(string probe, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) =>
        Skip = SystemTools.WhyNot("a program is missing; .ci/run installs it", () => SystemTools.Run("sh", "-c", $"({probe}) >/dev/null"));
}
