using AkkaKv.Simulation.Running;

namespace AkkaKv.Simulation.Tests;

public sealed class StructureTests
{
    private const int Seeds = 100;

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Structured_values_keep_their_promises_under_all_faults()
    {
        RunResult[] results = [.. ParallelEnumerable.Range(1, Seeds).Select(seed => SimulationRun.Of(OptionsOf(seed)))];

        results.Where(result => result.Violation is not null).Select(result => $"{result.Options.Command}: {result.Violation}").ShouldBeEmpty();
        SimulationRun.Of(OptionsOf(1)).TraceHash.ShouldBe(results.Single(result => result.Options.Seed == 1).TraceHash);
    }

    // A clock jumped forward, an owner dropped the id of a new update as old, and the next attempt ran again.
    [Fact]
    public void A_clock_that_jumps_does_not_let_an_update_run_twice() => SimulationRun.Of(OptionsOf(356)).Violation.ShouldBeNull();

    // A member missed the end of the change that replaced the only old member, and asked only that one to confirm the later epochs.
    [Fact]
    public void A_member_catches_up_when_all_old_members_have_left() =>
        SimulationRun.Of(new SimulationOptions(9860) { Structures = true }).Violation.ShouldBeNull();

    private static SimulationOptions OptionsOf(int seed) => new((ulong)seed, Operations: 100) { Structures = true };
}
