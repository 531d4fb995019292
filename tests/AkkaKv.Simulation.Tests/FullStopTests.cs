using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;

namespace AkkaKv.Simulation.Tests;

/// <summary>Clusters start on the directories of an earlier release that was killed under transactions.</summary>
public sealed class FullStopTests
{
    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(3)]
    [InlineData(5)]
    public void An_upgraded_cluster_keeps_every_promise(int nodes)
    {
        for (ulong seed = 1; seed <= 8; seed++)
        {
            RunResult result = SimulationRun.Of(UpgradeMutants.Scenario(new(seed) { Nodes = nodes, Strong = true }));
            result.Violation.ShouldBeNull($"seed {seed}");
        }
    }
}
