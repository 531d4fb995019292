using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Raises the format level as soon as the driver itself allows it.</summary>
internal sealed class IgnoresOlderMembers : Mutation
{
    public override Message? In(IActorContext context, Message message) =>
        message is TopologyPollResponse status ? status with { Formats = FormatLevels.Newest } : message;
}

/// <summary>Counts a member that has only heard of the required level as one that has stored it.</summary>
internal sealed class ActivatesBeforeAllHaveStored : Mutation
{
    private long _polled;

    public override Message? In(IActorContext context, Message message) =>
        message is TopologyPollResponse status ? status with { Epoch = Math.Max(status.Epoch, _polled) } : message;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is TopologyPollRequest poll)
            _polled = poll.Epoch;
        return message;
    }
}

/// <summary>Seals contexts with a secret of its own node, and not with the agreed one.</summary>
internal sealed class KeepsOwnSecret : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is RingChanged { Ring.Topology: { Secret: { } agreed } ring }
            ? new RingChanged(RingSnapshot.Of(ring with { Secret = agreed with { Low = context.Self.Node.Name[^1] } }))
            : message;
}
