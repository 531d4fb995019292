using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;

namespace AkkaKv.Core.Transactions;

internal enum StepWay : byte
{
    /// <summary>It is left to <see cref="SingleSteps"/>, whose gateway answers in any case.</summary>
    Single,

    /// <summary>It has had no effect, and waits for the search of its primary.</summary>
    Unrouted,

    /// <summary>It may run.</summary>
    InBatch,
}

/// <param name="Route">That of its batch; null for a primary on this event loop.</param>
/// <param name="IsWide">It needs more votes than a majority.</param>
internal readonly record struct SentStep(StepWay Way, PrimaryRoute? Route, TimeSpan At, TimeSpan Deadline, bool IsWide = false);

/// <summary>Brings steps to their primaries. Those of one handler for one event loop share a message. See ADR 103.</summary>
internal sealed class StepSender(
    GatewayOptions gateway, LoopPartitions partitions, RouteTable routes, RingAdoption adoption, GatewaySeal seal)
{
    private const int SharingBytesMax = 16 << 10;

    private readonly Outbox<OrderRequest> _steps = new(static (context, to, all) => context.Send(to, new StepsRequest(all, context.Self)));
    private (RingSnapshot? Ring, string? Bucket, RequestOptions? Options, Quorum? Quorum) _last, _lastOfRecord;

    /// <summary>True when the draft of a held key is in reach.</summary>
    public bool Leads(StoreKey key) => !key.IsStrong && PrimaryOf(key) is not null;

    /// <param name="deadline">Null for the timeout of the call.</param>
    /// <param name="mayBeOwn">False after the primary on this event loop has turned it back.</param>
    public SentStep Send(IActorContext context, in KeyCall call, ulong ticket, TimeSpan? deadline, bool mayBeOwn = true)
    {
        if (QuorumOf(context, call) is not { } quorum)
            return default;
        (TimeSpan now, TimeSpan until) = (context.Now, deadline ?? context.Now + quorum.Timeout);
        bool isWide = Math.Max(quorum.R, quorum.W) > (quorum.N / 2) + 1;
        if (mayBeOwn && PrimaryOf(call.Key) is { } primary && OwnRequestOf(context, primary, call, quorum, until, ticket) is { } own)
        {
            _steps.Add(context.Self with { Role = ActorRole.Batches }, own);
            return new SentStep(StepWay.InBatch, Route: null, now, until, isWide);
        }

        // A register needs no primary, so it does not wait for one.
        if (routes.Find(context, call.Key, until, isRead: false) is not { } route)
            return call.Key.IsStrong ? default : new SentStep(StepWay.Unrouted, Route: null, now, until);
        if (route.Way.Via is not null)
            return default;
        Post(context, route, RequestOf(context, (route.Way, route.Term), call, quorum, until + route.ClockOffsetAt(now), ticket));
        return new SentStep(StepWay.InBatch, route, now, until, isWide);
    }

    /// <inheritdoc cref="OrderedCall.DatacenterRefusalOf"/>
    public KvError? DatacenterRefusalOf(IActorContext context, in KeyCall call) =>
        !call.Key.IsStrong && QuorumOf(context, call) is { Named.W: Quorums.Each } quorum
            ? OrderedCall.DatacenterRefusalOf(new RequestPlan(call.Key, quorum, routes.Ring, routes.Reachable)
            {
                Seal = seal.Current,
                ReplyTo = context.Self,
                Gateway = context.Self with { Role = ActorRole.Gateway },
            })
            : null;

    public void Flush(IActorContext context) => _steps.Flush(context);

    /// <summary>Holds a key and runs its commands within this handler, if it is free and its value is in memory.</summary>
    /// <returns>The reply of the hold; null when nothing was done.</returns>
    public KvResult<TransactionReply>? TryHold(IActorContext context, in KeyCall hold)
    {
        if (hold.Key.IsStrong || PrimaryOf(hold.Key) is not { } primary || QuorumOf(context, hold) is not { } quorum
            || OwnRequestOf(context, primary, hold, quorum, context.Now + quorum.Timeout, ticket: 0) is not { } request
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
        OrderedCall.ReceiptOf(result, routes.Ring.Buckets.Current(key), seal.Current, report: null);

    private Sequencer? PrimaryOf(StoreKey key) =>
        routes.IsKnown && partitions.SequencerOf(key) is { } own && own.Leads(own.Term) ? own : null;

    // A large step has a batch of its own, because it would take the others to the bulk connection.
    private void Post(IActorContext context, PrimaryRoute route, OrderRequest step)
    {
        long bytes = step.Key.Bytes.Length + step.Operation.Bytes;
        if (bytes > SharingBytesMax)
            context.Send(route.Batches, new StepsRequest([step], context.Self));
        else
            _steps.Add(route.Batches, step, (int)bytes);
    }

    // An idle primary may not know that it was deposed. A blocked client would lose its place there.
    private OrderRequest? OwnRequestOf(
        IActorContext context, Sequencer primary, in KeyCall call, in Quorum quorum, TimeSpan deadline, ulong ticket) =>
        routes.TermOf(partitions.PartitionOf(call.Key)) > primary.Term
            ? null
            : RequestOf(context, (new OrderRoute(context.Self.Node, context.Self.Node), primary.Term), call, quorum, deadline, ticket);

    private OrderRequest RequestOf(
        IActorContext context, (OrderRoute Way, ulong Term) primary, in KeyCall call, in Quorum quorum, TimeSpan deadline, ulong ticket)
    {
        (int w, bool needsEach) = routes.VotesOf(context, quorum, call.Step, partitions.PartitionOf(call.Key));
        return new(primary.Way, routes.Ring.Buckets.Current(call.Key), call.Step, w, primary.Term, deadline, ticket)
        {
            NeedsEachDatacenter = needsEach,
        };
    }

    /// <returns>Null when the gateway must choose the owner of a register, or refuse the step.</returns>
    private Quorum? QuorumOf(IActorContext context, in KeyCall call)
    {
        if (!routes.IsKnown || adoption is not { Ring: not null, IsRemoved: false, IsOutdated: false }
            || (call.Key.IsStrong && call.To is not { IsAtPrimary: true }))
            return null;
        (RingSnapshot ring, string bucket, RequestOptions options) = (routes.Ring, call.Name.Bucket, call.Options);
        ref var last = ref call.Step.IsOnRecord ? ref _lastOfRecord : ref _last;
        if (last.Ring == ring && last.Bucket == bucket && last.Options == options)
            return last.Quorum;
        Quorum asked = CommandQuorums.OfCommand(gateway.With(ring.Buckets), ring, bucket, options);
        bool isValid = asked.N == ring.ReplicaCount && QuorumRules.Check(options, asked, ring.MembersInOrder.Count) is null;
        bool isServed = gateway.Votes && ring.IsFounded && ring.HasInEitherHalf(context.Self.Node);
        return (last = (ring, bucket, options, isValid && isServed ? asked.For(ring.ReplicaCount) : null)).Quorum;
    }
}
