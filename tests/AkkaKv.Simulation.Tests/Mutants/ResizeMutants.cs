using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults in a change of N.</summary>
internal static class ResizeMutants
{
    public static IEnumerable<Mutant> All =>
    [
        Of("gives both rings the same N", ActorRole.RingManager, static () => new HidesSecondN()),
        Of("keeps R at 1", ActorRole.Gateway, static () => new ChangesInput(static (_, message) =>
            message is GatewayGetRequest { Options.R: null } get ? get with { Options = get.Options with { R = 1 } } : message)),
    ];

    // They start with N = 1, where neither fault has an effect.
    private static Mutant Of(string name, ActorRole role, Func<Mutation> make) => new(
        $"resize: {name}",
        SessionReadsChecker.ReadYourWrites.Promise,
        Mutant.Changing(role, make) with
        {
            Shape = static shape => shape.WithResizing() with { Replicas = 1 },
        })
    {
        Changes = Occurrence.Always,
    };
}

/// <summary>Gives both halves of a joint ring the N of the first one.</summary>
/// <remarks>The logs get the true ring, because they also derive their groups from the configuration, and both must agree.</remarks>
internal sealed class HidesSecondN : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        to.Role != ActorRole.Groups && message is RingChanged { Ring.Topology: { SecondReplicaCount: not null } topology }
            ? new RingChanged(RingSnapshot.Of(topology with { SecondReplicaCount = null }))
            : message;
}
