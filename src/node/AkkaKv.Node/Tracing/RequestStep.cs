using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;

namespace AkkaKv.Node.Tracing;

/// <summary>A request between actors that has a span. The span ends when its response is sent.</summary>
/// <param name="Response">The type of the response.</param>
internal readonly record struct RequestStep(string Name, StoreKey Key, Address ReplyTo, ulong Ticket, Type Response)
{
    /// <summary>The type of the requests for the same key that the receiver sends to carry out this step; null for none.</summary>
    public Type? Causes { get; private init; }

    /// <summary>The operation that the step brings to its primary; null for none.</summary>
    public OrderedOperation? Operation { get; private init; }

    /// <returns>Null for a message without a span.</returns>
    public static RequestStep? Of(Message message, Address receiver) => message switch
    {
        GatewayForwardedPutRequest put => new("coordinate write", put.Key, put.ReplyTo, put.Ticket, typeof(PutResponse)),
        ReplicaReadRequest read => new("replica read", read.Key, read.ReplyTo, read.Ticket, typeof(ReplicaReadResponse)),
        ReplicaPutRequest put => Writing(new("replica put", put.Key, put.ReplyTo, put.Ticket, typeof(ReplicaPutResponse))),
        ReplicaMergeRequest merge => Writing(new("replica merge", merge.Key, merge.ReplyTo, merge.Ticket, typeof(ReplicaMergeResponse))),
        HintReadRequest read => new("hint read", read.Key, read.ReplyTo, read.Ticket, typeof(ReplicaReadResponse)),
        HintStoreRequest hint => Writing(new("hint store", hint.Key, hint.ReplyTo, hint.Ticket, typeof(ReplicaMergeResponse))),
        RegisterRequest call =>
            new("propose", call.Key, call.ReplyTo, call.Ticket, typeof(RegisterResponse)) { Causes = typeof(RegisterVoteRequest) },
        RegisterVoteRequest vote => Writing(new(NameOf(vote.Kind), vote.Key, vote.ReplyTo, vote.Ticket, typeof(RegisterVoteResponse))),
        OrderedCall call => new("route to primary", call.Plan.Key, call.Plan.ReplyTo, call.Plan.ReplyTicket, ResponseTo(call))
        {
            Causes = typeof(OrderRequest),
            Operation = call.Operation,
        },
        OrderedRun { Request: { Commands: [var first, ..], ReplyTo: var caller } } =>
            new("route to primary", first.Key, caller, Ticket: 0, typeof(GatewayRunResponse))
            {
                Causes = typeof(OrderRequest),
                Operation = first.Operation,
            },
        OrderRequest order => OfOrder(order, receiver),
        OrderVoteRequest vote => new(NameOf(vote.Kind), vote.Key, vote.ReplyTo, vote.Ticket, typeof(OrderVoteResponse))
        {
            Causes = vote.Kind == VoteKind.Read ? null : typeof(StoreWriteRequest),
        },
        StoreWriteRequest write => new("store write", write.Key, write.ReplyTo, write.Ticket, typeof(StoreWriteResponse)),
        _ => null,
    };

    /// <returns>Null for a message that ends no span. The error is null for a success.</returns>
    public static (ulong Ticket, string? Error)? EndOf(Message message) => message switch
    {
        PutResponse done => (done.Ticket, done.Result.Error?.Slug),
        ReplicaReadResponse done => (done.Ticket, ErrorOf(done.Outcome, ReplicaOutcome.Done)),
        ReplicaPutResponse done => (done.Ticket, ErrorOf(done.Outcome, ReplicaOutcome.Done)),
        ReplicaMergeResponse done => (done.Ticket, ErrorOf(done.Outcome, ReplicaOutcome.Done)),
        RegisterResponse done => (done.Ticket, done.Result.Error?.Slug),
        RegisterVoteResponse done => (done.Ticket, ErrorOf(done.Outcome, RegisterOutcome.Granted)),
        GatewayOperationResponse done => (done.Ticket, done.Result.Error?.Slug),
        GatewayRunResponse done => (0UL, done.Results[0].Error?.Slug),
        OrderResponse done => (done.Ticket, ErrorOf(done.Result)),
        OrderVoteResponse done => (done.Ticket, ErrorOf(done.Outcome, RegisterOutcome.Granted)),
        StoreWriteResponse done => (done.Ticket, ErrorOf(done.Outcome, StoreOutcome.Done)),
        _ => null,
    };

    /// <summary>A step of a transaction, at the primary that has its batch.</summary>
    public static RequestStep OfBatched(OrderRequest step, Address replyTo)
    {
        TransactionVerb verb = ((TransactionOperation)step.Operation).Verb;

        // A hold that waits would get the votes of the key's holder.
        return new($"step {EnumText.Of(verb)}", step.Key, replyTo, step.Ticket, typeof(StepsResponse))
        {
            Causes = step.Key.IsStrong ? typeof(RegisterRequest) : verb == TransactionVerb.Hold ? null : typeof(OrderVoteRequest),
        };
    }

    public static string? ErrorOf(KvResult<OperationResult>? result) => result is { } ended ? ended.Error?.Slug : "not-primary";

    private static Type ResponseTo(OrderedCall call) =>
        call.Operation is WriteOperation ? typeof(PutResponse) : typeof(GatewayOperationResponse);

    private static RequestStep OfOrder(OrderRequest order, Address receiver)
    {
        bool isPrimary = order.Route.Owner == receiver.Node;
        return new(isPrimary ? "order" : "route to primary", order.Key, order.Back(receiver), order.Ticket, typeof(OrderResponse))
        {
            Causes = isPrimary ? typeof(OrderVoteRequest) : typeof(OrderRequest),
            Operation = order.Operation,
        };
    }

    private static RequestStep Writing(RequestStep step) => step with { Causes = typeof(StoreWriteRequest) };

    public static string NameOf(VoteKind kind) =>
        kind switch { VoteKind.Prepare => "vote prepare", VoteKind.Accept => "vote accept", _ => "vote read" };

    private static string? ErrorOf<T>(T outcome, T success)
        where T : struct, Enum => EqualityComparer<T>.Default.Equals(outcome, success) ? null : EnumText.Of(outcome);
}
