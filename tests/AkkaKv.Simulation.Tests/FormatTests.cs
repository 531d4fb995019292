using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class FormatTests
{
    [Theory]
    [InlineData(FormatScenario.Newest)]
    [InlineData(FormatScenario.Upgrade)]
    public void Every_promise_holds_while_the_format_level_rises(FormatScenario scenario) => Enumerable.Range(1, 20).AsParallel()
        .Select(seed => SimulationRun.Of(new SimulationOptions((ulong)seed, 3, 100) { Formats = scenario, Strong = seed % 4 == 0 }))
        .Where(result => result.Violation is not null)
        .Select(result => FailureReport.Of(result))
        .ToArray()
        .ShouldBeEmpty();

    [Fact]
    public void Ordered_writes_and_transfers_stay_right_while_the_previous_level_rises() => Enumerable.Range(1, 12).AsParallel()
        .Select(seed => new SimulationOptions((ulong)seed, 3, 40) { Ordered = seed % 2 == 0, Transfers = seed % 2 == 1 })
        .Select(options => SimulationRun.Of(options with { Formats = FormatScenario.Previous }))
        .Where(result => result.Violation is not null)
        .Select(result => FailureReport.Of(result))
        .ToArray()
        .ShouldBeEmpty();
}
