using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class FormatTests
{
    [Theory]
    [InlineData(FormatScenario.Newest)]
    [InlineData(FormatScenario.Previous)]
    public void Every_promise_holds_while_the_format_level_rises(FormatScenario scenario) => Enumerable.Range(1, 20).AsParallel()
        .Select(seed => SimulationRun.Of(new SimulationOptions((ulong)seed, 3, 100) { Formats = scenario, Strong = seed % 4 == 0 }))
        .Where(result => result.Violation is not null)
        .Select(result => FailureReport.Of(result))
        .ToArray()
        .ShouldBeEmpty();

    [Theory]
    [InlineData(FormatScenario.Previous, 12)]
    [InlineData(FormatScenario.Held, 4)]
    public void Ordered_writes_and_transfers_stay_right_on_and_from_the_previous_level(FormatScenario scenario, int seeds) => ParallelEnumerable
        .Range(1, seeds)
        .Select(seed => new SimulationOptions((ulong)seed, 3, 40) { Ordered = seed % 2 == 0, Transfers = seed % 2 == 1 })
        .Select(options => SimulationRun.Of(options with { Formats = scenario }))
        .Where(result => result.Violation is not null)
        .Select(result => FailureReport.Of(result))
        .ToArray()
        .ShouldBeEmpty();
}
