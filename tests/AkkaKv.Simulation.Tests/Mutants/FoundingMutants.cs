using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of a new cluster.</summary>
internal static class FoundingMutants
{
    /// <summary>Its conditions fall back to unordered writes, because no owner votes.</summary>
    public static WorldSeams GatewayIgnoresFounding => TakingForFounded(ActorRole.Gateway);

    public static WorldSeams VotesBeforeFounding => TakingForFounded(ActorRole.Recovery);

    public static WorldSeams ReadyBeforeItVotes => Mutant.Changing(ActorRole.Recovery, () => new ClaimsToHaveCaughtUp());

    private static WorldSeams TakingForFounded(ActorRole role) => Mutant.Changing(role, () => new ChangesInput(
        (_, message) => message is RingChanged changed ? new RingChanged(RingSnapshot.Of(changed.Ring.Topology with { IsFounded = true })) : message));

    private sealed class ClaimsToHaveCaughtUp : Mutation
    {
        public override Message? In(IActorContext context, Message message)
        {
            if (message is RingChanged { Ring.Topology.IsFounded: false })
                context.Send(context.Self with { Role = ActorRole.Topology }, new FounderCaughtUp());
            return message;
        }

        public override Message? Out(IActorContext context, Address to, Message message) =>
            message is RecoveryStatusResponse status ? status with { Votes = status.IsFounded } : message;
    }
}
