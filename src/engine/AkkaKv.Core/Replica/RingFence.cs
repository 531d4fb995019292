using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Replica;

/// <summary>
/// Refuses requests that were planned by a ring older than this replica's. So once the replica has confirmed a ring, no request
/// of an older ring counts it as an owner. A request of a newer ring is accepted: this replica learns of that ring soon.
/// </summary>
internal sealed class RingFence(ReplicaOptions options)
{
    private long _epoch;
    private bool _hasRing;

    /// <summary>A request for a retired key was planned by an older ring too, whatever its epoch is.</summary>
    public BucketCatalog Buckets { get; private set; } = BucketCatalog.Empty;

    /// <summary>
    /// The directory is of an earlier release, and may have writes that the logs lack. So only nodes with the same ring may read it:
    /// the logs may have begun in a newer one.
    /// </summary>
    public bool IsClosed { get; private set; } = options.BeginsClosed;

    public void Adopt(IActorContext context, RingSnapshot ring)
    {
        (_hasRing, IsClosed) = (true, ring.Topology.LacksLogs);
        _epoch = Math.Max(_epoch, ring.Epoch);
        Buckets = ring.Buckets;
        var confirmed = new RingConfirmed(ring.IsFounded ? Math.Max(_epoch, Buckets.Epoch) : ring.Revision, context.Self);
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), confirmed);
    }

    public bool Refuses(IActorContext context, ReplicaReadRequest read)
    {
        bool isHidden = Hides(context, read.Epoch, read.ReplyTo);
        if (!isHidden && Takes(read.Epoch) && !Buckets.IsRetired(read.Key))
            return false;
        ReplicaOutcome outcome = isHidden ? ReplicaOutcome.Busy : OutcomeFor(read.Epoch, read.ReplyTo);
        context.Send(read.ReplyTo, new ReplicaReadResponse(read.Ticket, outcome, default));
        return true;
    }

    public bool Refuses(IActorContext context, ReplicaPutRequest put)
    {
        if (Takes(put.Epoch) && !Buckets.IsRetired(put.Key))
            return false;
        context.Send(put.ReplyTo, ReplicaPutResponse.Refused(put.Ticket, Refusal));
        return true;
    }

    public bool Refuses(IActorContext context, ReplicaMergeRequest merge)
    {
        if (Takes(merge.Epoch) && !Buckets.IsRetired(merge.Key))
            return false;
        context.Send(merge.ReplyTo, new ReplicaMergeResponse(merge.Ticket, OutcomeFor(merge.Epoch, merge.ReplyTo)));
        return true;
    }

    public bool Refuses(IActorContext context, ReplicaScanRequest scan)
    {
        bool isHidden = Hides(context, scan.Epoch, scan.ReplyTo);
        if (!isHidden && Takes(scan.Epoch) && !Buckets.IsRetired(scan.Bucket))
            return false;
        context.Send(scan.ReplyTo, ReplicaScanResponse.Refused(scan.Ticket, isHidden ? ReplicaOutcome.Busy : Refusal));
        return true;
    }

    /// <summary>True for a read that only <see cref="IsClosed"/> refuses.</summary>
    public bool Hides(IActorContext context, long epoch, Address reader) =>
        IsClosed && (epoch == 0 ? reader.Node != context.Self.Node : epoch > _epoch);

    // A client's request is planned again. For hints, comparisons and transfers a retired key is simply gone.
    private ReplicaOutcome OutcomeFor(long epoch, Address sender) =>
        Takes(epoch) && sender.Role != ActorRole.Request ? ReplicaOutcome.Done : Refusal;

    // Without a ring it is unknown whether the request's ring is older.
    private ReplicaOutcome Refusal => _hasRing ? ReplicaOutcome.OlderRing : ReplicaOutcome.Busy;

    public bool Takes(long epoch) => epoch == 0 || (_hasRing && epoch >= _epoch);
}
