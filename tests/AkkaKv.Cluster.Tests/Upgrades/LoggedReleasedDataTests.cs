using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The same files open in a cluster with replicated logs, which upgrades the directories.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LoggedReleasedDataTests(ITestOutputHelper output) : ReleasedDataTests(output)
{
    private protected override ClusterShape Adjust(ClusterShape shape) => shape with { Wrapper = static (_, _) => FullStopTests.WithLog };
}
