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
