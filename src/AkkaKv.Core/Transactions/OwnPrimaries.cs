using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Transactions;

/// <summary>Reaches the primaries on a coordinator's own event loop. No step to them is lost, so it needs no route and no timer.</summary>
internal sealed class OwnPrimaries(GatewayOptions gateway, LoopPartitions partitions, RouteTable routes)
{
    private readonly ContextSeal _seal = new(gateway.ContextSecret.Span);
    private (RingSnapshot? Ring, string? Bucket, RequestOptions? Options, Quorum? Quorum) _last;

    public bool Leads(StoreKey key) => PrimaryOf(key) is not null;

    /// <returns>False when the step must go to the gateway.</returns>
    public bool TrySend(IActorContext context, in KeyCall call, ulong ticket)
    {
        if (RequestOf(context, call, ticket) is not { } request)
            return false;
        context.Send(OrderOf(context, call.Key), new OwnStepRequest(request));
        return true;
    }

    /// <summary>Holds a key within this handler, if it is free and its value is in memory.</summary>
    /// <returns>The reply of the hold; null when nothing was done.</returns>
    public TransactionReply? TryHold(IActorContext context, in KeyCall hold)
    {
        if (RequestOf(context, hold, ticket: 0) is not { } request || PrimaryOf(hold.Key) is not { } primary
            || partitions.IsReserved(request.Key) || !primary.Admits(context, request)
            || primary.PeekOwnCopy(context, request) is not { Intent.IsEmpty: true } value)
            return null;
        context.Deliver(OrderOf(context, hold.Key), new OwnStepRequest(request) { Value = value });
        return new TransactionReply([]) { Generation = request.Key.Generation, NeedsRead = value.NeedsRead };
    }

    /// <returns>Null unless the transaction holds the key here. It is valid within this handler.</returns>
    public KeyDraft? DraftOf(IActorContext context, StoreKey key, TransactionId id) =>
        PrimaryOf(key)?.Holds.DraftOf(context, routes.Ring.Buckets.Current(key), id);

    /// <inheritdoc cref="HoldTable.BytesMax"/>
    public long BytesMaxOf(StoreKey key) => partitions.SequencerOf(key)!.Holds.BytesMax;

    public WriteReceipt ReceiptOf(StoreKey key, OperationResult result) =>
        OrderedCall.ReceiptOf(result, routes.Ring.Buckets.Current(key), _seal, report: null);

    private Sequencer? PrimaryOf(StoreKey key) =>
        !key.IsStrong && routes.IsKnown && partitions.SequencerOf(key) is { } own && own.Leads(own.Term) ? own : null;

    private Address OrderOf(IActorContext context, StoreKey key) =>
        new(context.Self.Node, ActorRole.Order, (ulong)partitions.PartitionOf(key));

    private OrderRequest? RequestOf(IActorContext context, in KeyCall call, ulong ticket)
    {
        if (PrimaryOf(call.Key) is not { } primary || QuorumOf(call.Name.Bucket, call.Options) is not { } quorum)
            return null;

        // An idle primary may not know that it was deposed. A blocked client would lose its place there.
        if (routes.TermOf(partitions.PartitionOf(call.Key)) > primary.Term)
            return null;
        (StoreKey key, NodeId self) = (routes.Ring.Buckets.Current(call.Key), context.Self.Node);
        return new(new OrderRoute(self, self), key, call.Step, quorum.W, primary.Term, context.Now + quorum.Timeout, ticket);
    }

    // The gateway checks and resolves all that a majority of the ring's owners does not satisfy.
    private Quorum? QuorumOf(string bucket, RequestOptions options)
    {
        RingSnapshot ring = routes.Ring;
        if (_last.Ring == ring && _last.Bucket == bucket && _last.Options == options)
            return _last.Quorum;
        Quorum asked = gateway.With(ring.Buckets).QuorumOf(bucket, options, ring.ReplicaCount);
        bool isUsual = asked.N == ring.ReplicaCount && Math.Max(asked.R, asked.W) <= (asked.N / 2) + 1
            && asked.Named.W != Quorums.Each && QuorumRules.Check(options, asked, ring.MembersInOrder.Count) is null;
        return (_last = (ring, bucket, options, isUsual ? asked : null)).Quorum;
    }
}
