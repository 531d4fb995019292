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
        Of("gives both rings the same N", ActorRole.RingManager, static message => message is RingTopologyAdopted adopted
            ? new RingTopologyAdopted(adopted.Topology with { SecondReplicaCount = null })
            : message),
        Of("keeps R at 1", ActorRole.Gateway, static message => message is GatewayGetRequest { Options.R: null } get
            ? get with { Options = get.Options with { R = 1 } }
            : message),
    ];

    // They start with N = 1, where neither fault has an effect.
    private static Mutant Of(string name, ActorRole role, Func<Message, Message> change) => new(
        $"resize: {name}",
        SessionReadsChecker.ReadYourWrites.Promise,
        Mutant.Changing(role, () => new ChangesInput((_, message) => change(message))) with
        {
            Shape = static shape => shape.WithResizing() with { Replicas = 1 },
        })
    {
        Changes = Occurrence.Always,
    };
}
