using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class StrongTests
{
    private const int Seeds = 100;

    /// <summary>One owner misses writes. As it returns, the second loses its disk and the third is killed.</summary>
    internal static SimulationOptions WithLostVoter(SimulationOptions options) => options with
    {
        Nodes = 3,
        Changes = Occurrence.Never,
        Schedule = length =>
        [
            new(0, FaultKind.Kill, At: length / 4, Node: 0, Peer: 1, Duration: length / 4, Number: 0),
            new(1, FaultKind.Wipe, At: length / 2, Node: 1, Peer: 0, Duration: 1, Number: 0),
            new(2, FaultKind.Kill, At: length / 2, Node: 2, Peer: 0, Duration: length / 4, Number: 0),
        ],
    };

    internal static SimulationOptions WithStock(SimulationOptions options) =>
        options with { Stock = true, Operations = 20, Formats = FormatScenario.Newest };

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Orders_take_their_units_once_and_never_too_many_under_all_faults()
    {
        RunResult[] results = [.. ParallelEnumerable.Range(1, Seeds).Select(seed => SimulationRun.Of(WithStock(new((ulong)seed))))];

        results.Where(result => result.Violation is not null).Select(result => $"{result.Options.Command}: {result.Violation}").ShouldBeEmpty();
        results.Sum(result => result.Counts[RunCount.StockOrders]).ShouldBeGreaterThan(5 * Seeds);
    }

    [Fact]
    public void An_owner_that_has_lost_its_disk_makes_no_majority_with_one_that_is_behind()
    {
        for (ulong seed = 1; seed <= 10; seed++)
            SimulationRun.Of(WithLostVoter(new(seed, Operations: 20) { Strong = true })).Violation.ShouldBeNull($"seed {seed}");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Strong_keys_and_locks_keep_their_promises_under_all_faults()
    {
        RunResult[] results = [.. ParallelEnumerable.Range(1, Seeds).Select(seed => SimulationRun.Of(OptionsOf(seed)))];

        results.Where(result => result.Violation is not null).Select(result => $"{result.Options.Command}: {result.Violation}").ShouldBeEmpty();
        results.Sum(result => result.Counts[RunCount.StrongResults]).ShouldBeGreaterThan(50 * Seeds);
        SimulationRun.Of(OptionsOf(1)).TraceHash.ShouldBe(results.Single(result => result.Options.Seed == 1).TraceHash);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void They_keep_them_while_the_format_level_rises() => ParallelEnumerable.Range(1, Seeds)
        .Select(seed => SimulationRun.Of(OptionsOf(seed) with { Formats = FormatScenario.Previous }))
        .Where(result => result.Violation is not null).Select(result => $"{result.Options.Command}: {result.Violation}").ToArray().ShouldBeEmpty();

    // Each read of the damaged record began a new attempt at once, which kept the event loop busy.
    [Fact]
    public async Task A_damaged_register_does_not_keep_its_node_busy() =>
        (await Task.Run(() => SimulationRun.Of(OptionsOf(484))).WaitAsync(TimeSpan.FromMinutes(5))).Violation.ShouldBeNull();

    [Fact]
    public void The_checker_agrees_with_a_search_of_all_orders()
    {
        int linearizable = 0;
        for (ulong seed = 1; seed <= 5000; seed++)
        {
            var random = new RandomSource(seed);
            List<RegisterCall> history = [.. Enumerable.Range(0, 6).Select(_ => AnyCall(random))];
            bool expected = HasOrder(history, value: 0);

            (Linearizability.FirstImpossible(history) is null).ShouldBe(expected, $"seed {seed}");
            linearizable += expected ? 1 : 0;
        }

        linearizable.ShouldBeInRange(1000, 4000);
    }

    private static SimulationOptions OptionsOf(int seed) => new((ulong)seed, Operations: 20) { Strong = true };

    private static RegisterCall AnyCall(RandomSource random)
    {
        long invoked = random.Next(12);
        return new(invoked, random.Next(5) == 0 ? null : invoked + random.Next(6), OneIn(2), OneIn(2), OneIn(12));

        long? OneIn(int cases) => random.Next(cases) == 0 ? random.Next(3) : null;
    }

    private static bool HasOrder(List<RegisterCall> left, long value) => left.TrueForAll(call => call.Returned is null) || left.Exists(first =>
        first.Allows(value) && !left.Exists(other => other.Returned < first.Invoked)
        && HasOrder(left.FindAll(other => !ReferenceEquals(other, first)), first.Wrote ?? value));
}
