using AkkaKv.Core.Coordination;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>
/// Hints under every fault: half of the merges between nodes are also stored as hints on another node. Every promise
/// must still hold, because delivering a hint is an ordinary merge.
/// </summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class HintTrafficTests(ITestOutputHelper output)
{
    private const int Seeds = 60;

    [Fact]
    public void Hints_break_no_promise()
    {
        int stored = 0;
        int removed = 0;
        ulong first = (ulong)Random.Shared.Next();
        output.WriteLine($"seeds {first} to {first + Seeds - 1}");
        for (ulong seed = first; seed < first + Seeds; seed++)
        {
            var counts = new Counts();
            RunResult result = SimulationRun.Of(new SimulationOptions(seed), Seams(counts));
            result.Violation.ShouldBeNull($"seed {seed}");
            stored += counts.Stored;
            removed += counts.Removed;
        }

        output.WriteLine($"{stored} writes of hints, {removed} removals");
        stored.ShouldBeGreaterThan(Seeds * 10);
        removed.ShouldBeGreaterThan(Seeds * 10);
    }

    private static WorldSeams Seams(Counts counts)
    {
        WorldSeams detours = Mutant.Changing(
            ActorRole.Gateway, () => new Unchanged(), actor => actor is QuorumCoordinator ? new SendsHints() : null);
        var hints = new HintOptions { SpreadMax = TimeSpan.FromSeconds(1), Pause = TimeSpan.FromMilliseconds(100), BatchKeysMax = 3 };
        return detours with
        {
            ActorPlans = options => [.. detours.ActorPlans(options with { Hints = hints })
                .Select(plan => plan.Role == ActorRole.Hints ? plan with { Make = () => new MutantActor(plan.Make(), counts) } : plan)],
        };
    }

    private sealed class Counts : Mutation
    {
        public int Stored { get; private set; }

        public int Removed { get; private set; }

        public override Message? Out(IActorContext context, Address to, Message message)
        {
            Stored += message is StoreWriteRequest ? 1 : 0;
            Removed += message is StoreRemoveRequest ? 1 : 0;
            return message;
        }
    }

    private sealed class SendsHints : Mutation
    {
        private NodeId? _last;

        public override Message? Out(IActorContext context, Address to, Message message)
        {
            if (message is not ReplicaMergeRequest merge || to.Node == context.Self.Node)
                return message;
            NodeId holder = _last is { } last && last != to.Node ? last : context.Self.Node;
            _last = to.Node;
            if (context.Random.Next(2) == 0)
                return message;

            // No actor waits for this response, so it cannot count towards a quorum.
            var unused = new Address(context.Self.Node, ActorRole.Request, 0);
            context.Send(
                new Address(holder, ActorRole.Hints, to.Number), new HintStoreRequest(to.Node, merge.Key, merge.Object, 0, unused));
            return message;
        }
    }
}
