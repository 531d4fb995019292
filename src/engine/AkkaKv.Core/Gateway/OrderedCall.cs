using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>A command from this node. Answered by <see cref="GatewayOperationResponse"/>.</summary>
public sealed record GatewayOperationRequest(
    EntryKey Key, OrderedOperation Operation, RequestOptions Options, Address ReplyTo, StoreKey? Hashed = null) : Message, IKeyRequest;

/// <param name="Receipt">Of its write; null without one, and when the request needs no context.</param>
public sealed record GatewayOperationResponse(KvResult<OperationResult> Result, WriteReceipt? Receipt = null) : Message;

/// <summary>A checked request for an ordered write, from the gateway to the origin on its loop.</summary>
public sealed record OrderedCall(IKeyRequest Request, OrderedOperation Operation, RequestPlan Plan, OrderNeed Need) : Message
{
    /// <summary>The smallest quorum with an order.</summary>
    internal static Quorum MajorityOf(RingSnapshot ring, TimeSpan timeout) =>
        new(ring.ReplicaCount, (ring.ReplicaCount / 2) + 1, (ring.ReplicaCount / 2) + 1, Strict: true, timeout);

    /// <summary>For a write that no leader took: the error if only its W of each stood in the way. It must not run unordered.</summary>
    internal static KvError? DatacenterRefusalOf(RequestPlan plan) =>
        plan.Quorum.Named.W == Quorums.Each && plan.Targets.Majorities.IsReachedBy(plan.ReachableRanks())
            ? DatacenterQuorum.ShortageOfVoters(plan) ?? OrderErrors.NoMajority()
            : null;

    internal KvError? DatacenterRefusal() => Operation is CommandOperation { IsRead: true } ? null : DatacenterRefusalOf(Plan);

    internal Message ResponseOf(KvError error) => Operation switch
    {
        // The only condition of such an update is that a majority has the writes that its context covers.
        WriteOperation { Requires: not WriteRequirement.Unchanged } when error.Code == KvErrorCode.PreconditionFailed =>
            new PutResponse(UpdateErrors.Behind()),
        WriteOperation => new PutResponse(error),
        _ => new GatewayOperationResponse(error),
    };

    internal void Fail(IActorContext context, KvError error) => End(context, ResponseOf(error), latency: null);

    internal void Succeed(IActorContext context, OperationResult result, NodeId leader, TimeSpan latency)
    {
        bool needsReceipt = result.Change is not null && !Request.Options.WithoutContext;
        Message response = Operation is WriteOperation
            ? new PutResponse(ReceiptOf(result, leader) with { Results = result.Reply })
            : new GatewayOperationResponse(result, needsReceipt ? ReceiptOf(result, leader) : null);
        End(context, response, latency);
    }

    internal void End(IActorContext context, Message response, TimeSpan? latency)
    {
        context.Send(Plan.ReplyTo, response);
        context.Send(Plan.Gateway, new RequestEnded(RequestKind.Write, latency, Plan.Epoch));
    }

    /// <summary>As for an unordered write, a context must not cover values that its client has not read.</summary>
    /// <param name="seal">Null when the client needs no context.</param>
    internal static WriteReceipt ReceiptOf(OperationResult result, StoreKey key, ContextSeal? seal, QuorumReport? report)
    {
        bool isAlone = result.Siblings == (result.Change == KeyEventKind.Delete ? 0 : 1);
        CausalContext? token = isAlone || result.IsStructured ? seal?.Seal(key, result.Seen, onlyForUpdates: result.IsStructured) : null;
        var dot = new Dot(OrderBallot.Writer, result.Seen.CounterOf(OrderBallot.Writer));
        return new WriteReceipt(result.IsStructured ? null : dot.ToString(), token, result.Siblings, report);
    }

    private WriteReceipt ReceiptOf(OperationResult result, NodeId leader)
    {
        int votes = Plan.Quorum.VotesIn(Plan.Ring);
        QuorumReport report = Plan.Report(votes, Math.Max(votes, Plan.Targets.Majorities.First.Needed), leader);
        return ReceiptOf(result, Plan.Key, Request.Options.WithoutContext ? null : Plan.Seal, report);
    }
}
