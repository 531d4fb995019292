using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;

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
    // Voters that seem able may never decide, so the attempts become rarer.
    private const int BackoffMax = 16;

    private long _epoch;
    private TimeSpan _since;
    private int _backoff;

    /// <summary>Reads this node's vote on the next epoch.</summary>
    public static void Look(IActorContext context, ClusterConfiguration current)
    {
        if (current.ClusterId == 0)
            return;
        string vote = AcceptorActor.FactOf(ConfigurationDecisions.NameOf(current.Epoch + 1));
        context.SendToStore(new FactReadRequest(vote, (ulong)current.Epoch, context.Self));
    }

    /// <returns>A successor that changes nothing, whose proposal closes the decision one way or the other; null to wait.</returns>
    public ClusterConfiguration? CloserOf(FactReadResponse vote, ClusterConfiguration current, TimeSpan now)
    {
        if (vote.Ticket != (ulong)current.Epoch)
            return null;
        if (_epoch != current.Epoch)
            (_epoch, _since, _backoff) = (current.Epoch, now, 1);
        if (now - _since < patience * _backoff)
            return null;
        (_since, _backoff) = (now, Math.Min(2 * _backoff, BackoffMax));
        return BucketRules.Change(current, new BucketEdit([], Empties: false), changeId: 0, enteredByAll: 0).Configuration;
    }
}
