using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class FoundingDrillTests
{
    [Fact]
    public void A_cluster_is_right_from_its_first_request_however_it_is_founded() => RunAll(seeds: 2);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void That_holds_for_many_seeds() => RunAll(seeds: 70);

    // The survivors reach each other, but vote only when the lost founder has left.
    [Fact]
    public void No_condition_succeeds_twice_while_refound_runs() =>
        new FoundingDrill(seed: 9, FoundingFault.LostFounder, new WorldSeams()).Run().ShouldBeNull();

    [Fact]
    public void A_condition_that_is_served_without_a_founder_is_detected() =>
        Detects(FoundingFault.LateFounder, FoundingMutants.GatewayIgnoresConditions, FoundingClients.Refuses);

    [Fact]
    public void Owners_that_vote_without_a_founder_are_detected() =>
        Detects(FoundingFault.LateFounder, FoundingMutants.VotesBeforeFounding, FoundingChecker.Promise);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_founder_that_is_ready_before_it_votes_is_detected() =>
        Detects(FoundingFault.SlowFounder, FoundingMutants.ReadyBeforeItVotes, FoundingDrill.ReadyMeansReady);

    private static void RunAll(ulong seeds)
    {
        for (ulong seed = 1; seed <= seeds; seed++)
        {
            foreach (FoundingFault fault in Enum.GetValues<FoundingFault>())
                new FoundingDrill(seed, fault, new WorldSeams()).Run().ShouldBeNull($"{fault}, seed {seed}");
        }
    }

    private static void Detects(FoundingFault fault, WorldSeams mutant, string promise) =>
        Enumerable.Range(1, 40).Select(seed => new FoundingDrill((ulong)seed, fault, mutant).Run()?.Promise).ShouldContain(promise);
}
