using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of a new cluster.</summary>
internal static class FoundingMutants
{
    /// <summary>Its conditions fall back to unordered writes, because no log has begun.</summary>
    public static WorldSeams GatewayIgnoresConditions => Mutant.Changing(ActorRole.Gateway, () => new ChangesInput(static (_, message) =>
        message is GatewayPutRequest put ? put with { Options = RequestOptions.Default } : message));

    public static WorldSeams VotesBeforeFounding => Mutant.Changing(ActorRole.Groups, () => new ChangesInput(BeginLogsAtOnce));

    /// <summary>The second founder serves its clients through the others, but its members of the logs hear nothing.</summary>
    public static WorldSeams ReadyBeforeItVotes => Mutant.Changing(ActorRole.Groups, () => new ChangesInput(static (context, message) =>
        message is RaftEnvelopes && context.Self.Node.Name.EndsWith('2') ? null : message));

    private static Message? BeginLogsAtOnce(IActorContext context, Message message)
    {
        if (message is not RingChanged { Ring.Topology: { IsFounded: false } ring })
            return message is ConfigurationResponse { Configuration.ClusterId: 0 } ? null : message;
        ClusterConfiguration founded = TopologyActor.FirstOf(ring) with { ClusterId = 1, Generation = 1 };
        context.Send(context.Self, new ConfigurationResponse(founded));
        return new RingChanged(RingSnapshot.Of(founded.Ring));
    }
}
