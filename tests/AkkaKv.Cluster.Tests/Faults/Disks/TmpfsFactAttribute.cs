using System.Runtime.CompilerServices;

namespace AkkaKv.Cluster.Tests.Faults.Disks;

/// <summary>
/// A test that needs a small file system of its own; skipped, with the reason, where it cannot be mounted.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TmpfsFactAttribute : FactAttribute
{
    private static readonly Lazy<string?> Reason = new(() => SystemTools.WhyNot(
        "a tmpfs cannot be mounted here (that takes root)", static () => new Tmpfs(1 << 20).Dispose()));

    public TmpfsFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = Reason.Value;
}
