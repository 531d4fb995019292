using System.Reflection;
using AkkaKv.Cluster.Tests.Faults;
using Xunit.Sdk;
using Xunit.v3;

namespace AkkaKv.Extensions.Tests.Conformance;

public enum Backend
{
    Redis,
    Client,
    Embedded,
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class OnRedisAttribute : BackendsAttribute
{
    private static readonly string? Missing =
        SystemTools.WhyNot("redis-server is missing; .ci/run installs it", () => SystemTools.Run("sh", "-c", "redis-server -v >/dev/null"));

    public OnRedisAttribute()
        : base(Backend.Redis) => Skip = Missing;
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class OnAkkaKvAttribute() : BackendsAttribute(Backend.Client, Backend.Embedded);

[AttributeUsage(AttributeTargets.Method)]
internal abstract class BackendsAttribute(params Backend[] backends) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([.. backends.Select(backend => ConvertDataRow(new object[] { backend }))]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
