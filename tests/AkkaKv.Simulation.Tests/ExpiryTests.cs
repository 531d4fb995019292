using AkkaKv.Simulation.Running;

namespace AkkaKv.Simulation.Tests;

public sealed class ExpiryTests
{
    [Fact]
    public void Every_promise_holds_while_markers_replace_expired_values() => Enumerable.Range(1, 16).AsParallel()
        .Select(seed => SimulationRun.Of(new SimulationOptions((ulong)seed, 3, 100) { Ordered = seed % 8 == 0 }))
        .Where(result => result.Violation is not null)
        .Select(result => FailureReport.Of(result))
        .ToArray()
        .ShouldBeEmpty();
}
