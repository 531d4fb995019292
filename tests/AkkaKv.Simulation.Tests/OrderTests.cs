using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class OrderTests
{
    private const int Seeds = 30;

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(3)]
    [InlineData(5)]
    public void Ordered_writes_keep_their_promises_under_all_faults(int nodes)
    {
        RunResult[] results = [.. ParallelEnumerable.Range(1, Seeds).Select(seed => SimulationRun.Of(OptionsOf(seed, nodes)))];

        results.Where(result => result.Violation is not null).Select(result => $"{result.Options.Command}: {result.Violation}").ShouldBeEmpty();
        results.Sum(result => result.Counts[RunCount.OrderedResults]).ShouldBeGreaterThan(50 * Seeds);
        results.Sum(result => result.Counts[RunCount.WatchedWrites]).ShouldBeGreaterThan(20 * Seeds);
        SimulationRun.Of(OptionsOf(1, nodes)).TraceHash.ShouldBe(results.Single(result => result.Options.Seed == 1).TraceHash);
    }

    [Theory]
    [InlineData(216, 5, "an owner that had lost unsynced writes answered the read of a new primary")]
    public void A_seed_that_has_failed_passes(int seed, int nodes, string fault) =>
        SimulationRun.Of(OptionsOf(seed, nodes) with { NoWatches = true }).Violation.ShouldBeNull(fault);

    [Theory]
    [InlineData(2766, "the checker expected a unique reply of an increment without a majority")]
    [InlineData(4613, "the checker took a delete without a majority, which found nothing, for an ordered one")]
    public void A_seed_without_ids_that_has_failed_passes(int seed, string fault) =>
        SimulationRun.Of(OptionsOf(seed, nodes: 5) with { Ids = Occurrence.Never }).Violation.ShouldBeNull(fault);

    [Theory]
    [InlineData(4734, "two of three members lied to the third, which no quorum survives")]
    [InlineData(5166, "the status of a member's lost directory kept it from contradicting a forged configuration")]
    public void A_seed_with_expiry_that_has_failed_passes(int seed, string fault) =>
        SimulationRun.Of(OptionsOf(seed, nodes: 3) with { Ids = Occurrence.Never }).Violation.ShouldBeNull(fault);

    private static SimulationOptions OptionsOf(int seed, int nodes) => new((ulong)seed, nodes, Operations: 20) { Ordered = true };
}
