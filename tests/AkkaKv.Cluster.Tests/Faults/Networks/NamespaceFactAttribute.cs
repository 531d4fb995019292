using System.Runtime.CompilerServices;

namespace AkkaKv.Cluster.Tests.Faults.Networks;

/// <summary>A test that needs network namespaces; skipped, with the reason, where they cannot be created.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NamespaceFactAttribute : FactAttribute
{
    private static readonly Lazy<string?> Reason = new(() => SystemTools.WhyNot(
        "network namespaces cannot be created here (root and iproute2 are required)", static () => new NamespaceNetwork(1).Dispose()));

    public NamespaceFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = Reason.Value;
}
