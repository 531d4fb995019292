using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>The protocol under faults: shapes that the sweeps of CI do not draw, and every seed that ever failed.</summary>
public sealed class SeedTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(9)]
    [Trait(Tier.Name, Tier.Full)]
    public void Every_promise_holds_for_other_cluster_sizes(int nodes)
    {
        for (ulong seed = 1; seed <= 25; seed++)
        {
            RunResult result = SimulationRun.Of(new SimulationOptions(seed, nodes, 200));
            result.Violation.ShouldBeNull(result.Violation is null ? null : FailureReport.Of(result));
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Every_promise_holds_while_an_exerciser_uses_every_store()
    {
        // Keys written past the replicas are in no tree, and are not cleared on a node that no longer owns them.
        var exercised = new WorldSeams
        {
            ActorPlans = StoreExerciser.ActorPlans,
            Shape = shape => shape with { RepairsItself = false, StoresAreItsOwn = false, LoopsMax = 1 },
        };
        for (ulong seed = 1; seed <= 100; seed++)
        {
            RunResult result = SimulationRun.Of(new SimulationOptions(seed, 3, 100) { Changes = Occurrence.Never }, exercised);
            result.Violation.ShouldBeNull(result.Violation is null ? null : FailureReport.Of(result));
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Seeds_that_once_failed_pass()
    {
        foreach (string path in Directory.EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "Seeds"), "*.txt")
            .Order(StringComparer.Ordinal))
        {
            string command = File.ReadLines(path).First(line => line.StartsWith("replay: ", StringComparison.Ordinal))["replay: ".Length..];
            SweepOptions options = CommandLine.Parse(command.Split(' '));
            options.Draw.IsExact.ShouldBeTrue(path);
            RunResult result = SimulationRun.Of(options.Draw.Of(options.Replay!.Value));
            output.WriteLine($"{Path.GetFileNameWithoutExtension(path)}: {result.Events} events");
            result.Violation.ShouldBeNull(result.Violation is null ? null : $"{path}: {FailureReport.Of(result)}");
        }
    }
}
