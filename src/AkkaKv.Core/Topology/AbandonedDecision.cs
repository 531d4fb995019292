using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Finds a decision on which this node has voted and which no proposer finishes.</summary>
/// <remarks>
/// If it stayed open:
/// 1. A node proposes to empty a bucket, and stops after one voter has accepted that.
/// 2. Clients write to the bucket for hours.
/// 3. The renewal of a lease finds the accepted value, and must decide it.
/// </remarks>
internal sealed class AbandonedDecision(TimeSpan patience)
{
    private long _epoch;
    private TimeSpan _since;

    /// <summary>Reads this node's vote on the next epoch.</summary>
    public static void Look(IActorContext context, ClusterConfiguration current)
    {
        if (current.Formats.Active < FormatLevel.OrderedWrites)
            return;
        string vote = AcceptorActor.FactOf(ConfigurationDecisions.NameOf(current.Epoch + 1));
        context.Send(new Address(context.Self.Node, ActorRole.Store, 0), new FactReadRequest(vote, (ulong)current.Epoch, context.Self));
    }

    /// <returns>A successor that changes nothing, whose proposal closes the decision one way or the other; null to wait.</returns>
    public ClusterConfiguration? CloserOf(FactReadResponse vote, ClusterConfiguration current, TimeSpan now)
    {
        if (vote.Value.IsEmpty || vote.Ticket != (ulong)current.Epoch)
            return null;
        if (_epoch != current.Epoch)
            (_epoch, _since) = (current.Epoch, now);
        return now - _since < patience
            ? null
            : BucketRules.Change(current, new BucketEdit([], Empties: false), changeId: 0, enteredByAll: 0).Configuration;
    }
}
