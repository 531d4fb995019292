using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>
/// Requests with a larger N than the cluster's while members change: they write to nodes that are clearing the
/// partition. Each write requires one more acknowledgement for each additional owner, so every promise must still hold
/// and every change must end.
/// </summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LargerNTests(ITestOutputHelper output)
{
    // The additional copies are on nodes beyond the N that these checkers assume. One of them may make a write without having received
    // the writes before it, whose N was smaller.
    private static readonly string[] NotAsked =
    [
        StrayChecker.NothingStrays, "a deleted key stays deleted", "one client doing read-modify-write without faults never sees two siblings",
    ];

    [Fact]
    public void Requests_with_a_larger_N_break_no_promise_and_block_no_change()
    {
        int stayed = 0;
        ulong seeds = Setting("AKKAKV_SIMULATION_SEEDS") ?? 40;
        ulong first = Setting("AKKAKV_SIMULATION_FIRST") ?? (ulong)Random.Shared.Next();
        output.WriteLine($"seeds from {first}");

        // The number of kept keys varies (only 22 in the 40 seeds from 418799252), so further seeds run until it is high enough.
        for (ulong seed = first; seed < first + seeds || (stayed <= (int)seeds && seed < first + (10 * seeds)); seed++)
        {
            var seen = new SeesWhatStays();
            RunResult result = SimulationRun.Of(new SimulationOptions(seed) { Changes = Occurrence.Always }, Seams(seen));
            if (result.Violation is { } violation && !NotAsked.Contains(violation.Promise))
                Assert.Fail($"seed {seed}: {violation}");
            stayed += seen.Count;
        }

        output.WriteLine($"{stayed} keys were kept because requests with a larger N had written them");
        stayed.ShouldBeGreaterThan((int)seeds);
    }

    private static ulong? Setting(string name) =>
        ulong.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out ulong value) ? value : null;

    private static WorldSeams Seams(SeesWhatStays seen) => new()
    {
        Shape = shape => shape with { WaitsForReaping = false },
        ActorPlans = options => [.. Mutant.Changing(ActorRole.Gateway, () => new AsksForMore()).ActorPlans(options)
            .Select(plan => plan.Role == ActorRole.TransferSource ? plan with { Make = () => new MutantActor(plan.Make(), seen) } : plan)],
    };

    private sealed class SeesWhatStays : Mutation
    {
        public int Count { get; private set; }

        public override Message? In(IActorContext context, Message message)
        {
            Count += message is ReplicaForgetResponse { Stays: true } ? 1 : 0;
            return message;
        }
    }

    /// <summary>
    /// Adds one or two owners to each write, and as many to its W and R. R counts for a write that replaces older ones: with the former
    /// R it would not overlap with the writes before it, as the checkers assume (seed 967908861).
    /// </summary>
    private sealed class AsksForMore : Mutation
    {
        private int _members;

        public override Message? In(IActorContext context, Message message)
        {
            if (message is RingChanged { Ring: var ring })
                _members = ring.MembersInOrder.Count;
            return message switch
            {
                GatewayPutRequest put => put with { Options = More(context, put.Options) },
                GatewayDeleteRequest delete => delete with { Options = More(context, delete.Options) },
                _ => message,
            };
        }

        private RequestOptions More(IActorContext context, RequestOptions asked)
        {
            int more = Math.Min(_members - asked.N!.Value, 1 + context.Random.Next(2));
            return more > 0 ? asked with { N = asked.N + more, R = asked.R + more, W = asked.W + more } : asked;
        }
    }
}
