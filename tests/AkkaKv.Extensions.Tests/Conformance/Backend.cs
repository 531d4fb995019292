using System.Reflection;
using AkkaKv.Cluster.Tests.Faults;
using Xunit.Sdk;

namespace AkkaKv.Extensions.Tests.Conformance;

public enum Backend
{
    Redis,
    Client,
    Embedded,
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class OnRedisAttribute : DataAttribute
{
    private static readonly string? Missing =
        SystemTools.WhyNot("redis-server is missing; .ci/run installs it", () => SystemTools.Run("sh", "-c", "redis-server -v >/dev/null"));

    public OnRedisAttribute() => Skip = Missing;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Backend.Redis]];
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class OnAkkaKvAttribute : DataAttribute
{
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Backend.Client], [Backend.Embedded]];
}
