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

/// <summary>Where and when a step was sent without the gateway.</summary>
/// <param name="Route">Null for a primary on this event loop.</param>
internal readonly record struct SentStep(PrimaryRoute? Route, TimeSpan At, TimeSpan Deadline);

/// <summary>Brings steps to the primaries that it knows. Those of one handler for one event loop share a message. See ADR 103.</summary>
internal sealed class StepSender(GatewayOptions gateway, LoopPartitions partitions, RouteTable routes)
{
    private const int SharingBytesMax = 16 << 10;

    private readonly ContextSeal _seal = new(gateway.ContextSecret.Span);
    private readonly Outbox<OrderRequest> _steps = new(static (context, to, all) => context.Send(to, new StepsRequest(all, context.Self)));
    private (RingSnapshot? Ring, string? Bucket, RequestOptions? Options, Quorum? Quorum) _last, _lastOfRecord;

    /// <summary>True when the draft of a held key is in reach.</summary>
    public bool Leads(StoreKey key) => !key.IsStrong && PrimaryOf(key) is not null;

    /// <returns>Null when the step must go to the gateway.</returns>
    public SentStep? TrySend(IActorContext context, in KeyCall call, ulong ticket)
    {
        if (QuorumOf(context, call) is not { } quorum)
            return null;
        (TimeSpan now, TimeSpan deadline) = (context.Now, context.Now + quorum.Timeout);
        if (PrimaryOf(call.Key) is { } primary && OwnRequestOf(context, primary, call, quorum, ticket) is { } own)
        {
            _steps.Add(context.Self with { Role = ActorRole.Batches }, own);
            return new SentStep(Route: null, now, deadline);
        }

        // A large step would take the others of its batch to the bulk connection.
        long bytes = call.Key.Bytes.Length + call.Step.Bytes;
        if (!routes.Ring.Capabilities.ParallelCommits || bytes > SharingBytesMax
            || routes.Find(context, call.Key, deadline, isRead: false) is not { Way.Via: null } route)
            return null;
        StoreKey key = routes.Ring.Buckets.Current(call.Key);
        var request = new OrderRequest(route.Way, key, call.Step, quorum.W, route.Term, deadline + route.ClockOffsetAt(now), ticket);
        _steps.Add(new Address(route.Way.Owner, ActorRole.Batches, (ulong)route.Loop), request, (int)bytes);
        return new SentStep(route, now, deadline);
    }

    public void Flush(IActorContext context) => _steps.Flush(context);

    /// <summary>Holds a key and runs its commands within this handler, if it is free and its value is in memory.</summary>
    /// <returns>The reply of the hold; null when nothing was done.</returns>
    public KvResult<TransactionReply>? TryHold(IActorContext context, in KeyCall hold)
    {
        if (hold.Key.IsStrong || PrimaryOf(hold.Key) is not { } primary || QuorumOf(context, hold) is not { } quorum
            || OwnRequestOf(context, primary, hold, quorum, ticket: 0) is not { } request
            || partitions.IsReserved(request.Key) || !primary.Admits(context, request)
            || primary.PeekOwnCopy(context, request) is not { Intent.IsEmpty: true } value)
            return null;
        var order = new Address(context.Self.Node, ActorRole.Order, (ulong)partitions.PartitionOf(hold.Key));
        return primary.Holds.Hold(context, order, hold.Step, value);
    }

    /// <returns>Null unless the transaction holds the key here. It is valid within this handler.</returns>
    public KeyDraft? DraftOf(IActorContext context, StoreKey key, TransactionId id) =>
        PrimaryOf(key)?.Holds.DraftOf(context, routes.Ring.Buckets.Current(key), id);

    /// <inheritdoc cref="HoldTable.BytesMax"/>
    public long BytesMaxOf(StoreKey key) => partitions.SequencerOf(key)!.Holds.BytesMax;

    public WriteReceipt ReceiptOf(StoreKey key, OperationResult result) =>
        OrderedCall.ReceiptOf(result, routes.Ring.Buckets.Current(key), _seal, report: null);

    private Sequencer? PrimaryOf(StoreKey key) =>
        routes.IsKnown && partitions.SequencerOf(key) is { } own && own.Leads(own.Term) ? own : null;

    private OrderRequest? OwnRequestOf(IActorContext context, Sequencer primary, in KeyCall call, in Quorum quorum, ulong ticket)
    {
        // An idle primary may not know that it was deposed. A blocked client would lose its place there.
        if (routes.TermOf(partitions.PartitionOf(call.Key)) > primary.Term)
            return null;
        (StoreKey key, NodeId self) = (routes.Ring.Buckets.Current(call.Key), context.Self.Node);
        return new(new OrderRoute(self, self), key, call.Step, quorum.W, primary.Term, context.Now + quorum.Timeout, ticket);
    }

    // The gateway checks and resolves all that a majority of the ring's owners does not satisfy.
    private Quorum? QuorumOf(IActorContext context, in KeyCall call)
    {
        if (!routes.IsKnown || (call.Key.IsStrong && call.To is not { IsAtPrimary: true }))
            return null;
        (RingSnapshot ring, string bucket, RequestOptions options) = (routes.Ring, call.Name.Bucket, call.Options);
        ref var last = ref call.Step.IsOnRecord ? ref _lastOfRecord : ref _last;
        if (last.Ring == ring && last.Bucket == bucket && last.Options == options)
            return last.Quorum;
        Quorum asked = RefusingQuorums.OfCommand(gateway.With(ring.Buckets), ring, bucket, options);
        bool isUsual = asked.N == ring.ReplicaCount && Math.Max(asked.R, asked.W) <= (asked.N / 2) + 1 && asked.Named.W != Quorums.Each
            && QuorumRules.Check(options, asked, ring.MembersInOrder.Count) is null && ring.HasInEitherHalf(context.Self.Node);
        return (last = (ring, bucket, options, isUsual ? asked : null)).Quorum;
    }
}
