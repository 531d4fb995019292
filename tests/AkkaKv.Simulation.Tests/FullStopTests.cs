using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;

namespace AkkaKv.Simulation.Tests;

/// <summary>Clusters without logs die under transactions, and start with logs.</summary>
public sealed class FullStopTests
{
    [Theory]
    [Trait(Tier.Name, Tier.Full)]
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
