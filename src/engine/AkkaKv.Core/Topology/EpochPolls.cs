using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The conversation in which the members compare their epochs: the driver's polls, and the digests of any two members.</summary>
/// <remarks>
/// A node names only an epoch that is on its disk. A member that is behind asks for the configuration:
/// 1. The driver stores a decision, and its next poll names the new epoch.
/// 2. A member with an older epoch replies with its status and a digest.
/// 3. The driver sends the configuration. If any of these messages is lost, the next poll or a random member's digest repeats the step.
/// </remarks>
internal sealed class EpochPolls(
    TopologyOptions options, ulong storeId, ConfigurationStore store, TopologyNeighbours neighbours, EpochEntry entry,
    WorkerLeaseResponder workers)
{
    private ClusterConfiguration Current => store.Current;

    private long DurableEpoch => store.IsDurable ? Current.Epoch : 0;

    public static Address At(NodeId node) => new(node, ActorRole.Topology, 0);

    public void PollEveryone(IActorContext context)
    {
        var poll = new TopologyPollRequest(DurableEpoch, entry.HaveAllEntered, context.Self);
        foreach (RingMember member in neighbours.Everyone.Where(member => member.Node != context.Self.Node))
            context.Send(At(member.Node), poll);
    }

    public void OnPoll(IActorContext context, TopologyPollRequest poll)
    {
        if (poll.Epoch == Current.Epoch && poll.AllEntered && store.IsDurable)
            entry.SetAllEntered(context);
        context.Send(poll.ReplyTo, OwnStatus(context));
        if (poll.Epoch > store.NewestEpoch)
            SendDigest(context, poll.ReplyTo);
    }

    public TopologyPollResponse OwnStatus(IActorContext context) =>
        new(context.Self.Node, DurableEpoch, entry.Epoch, entry.OffersDirectory(context) ? storeId : 0, entry.Work)
        {
            Workers = workers.Need(context),
            Formats = options.FormatsMax,
        };

    public void SendDigest(IActorContext context, Address to) =>
        context.Send(to, new TopologyDigest(DurableEpoch, context.Self));

    public void OnDigest(IActorContext context, TopologyDigest digest)
    {
        neighbours.Heard(digest.ReplyTo.Node, Current);
        if (store.IsDurable && Current.Epoch > digest.Epoch)
            context.Send(digest.ReplyTo, new TopologyNews(Current));
        else if (digest.Epoch > store.NewestEpoch)
            SendDigest(context, digest.ReplyTo);
    }
}
