using AkkaKv.Cluster.Tests.Faults;
using AkkaKv.Cluster.Tests.Faults.Networks;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>A spec that needs network namespaces; skipped, with the reason, where they cannot be created.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NamespaceFactAttribute : FactAttribute
{
    private static readonly Lazy<string?> Reason = new(() => SystemTools.WhyNot(
        "network namespaces cannot be created here (root and iproute2 are required)", static () => new NamespaceNetwork(1).Dispose()));

    public NamespaceFactAttribute() => Skip = Reason.Value;
}
