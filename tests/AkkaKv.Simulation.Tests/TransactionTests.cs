using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class TransactionTests
{
    private const int Seeds = 20;

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Transfers_keep_their_total_under_all_faults()
    {
        RunResult[] results = [.. ParallelEnumerable.Range(1, Seeds).Select(seed => SimulationRun.Of(
            new((ulong)seed, seed % 2 == 0 ? 3 : 5, Operations: 20) { Transfers = true, Pages = seed % 3 == 0, Ids = Occurrence.Never }))];

        results.Where(result => result.Violation is not null).Select(result => $"{result.Options.Command}: {result.Violation}").ShouldBeEmpty();
        results.Sum(result => result.Counts[RunCount.TransactionResults]).ShouldBeGreaterThan(10 * Seeds);
    }
}
