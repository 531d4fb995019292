using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Node.Tracing;

/// <summary>A request between actors that has a span. The span ends when its response is sent.</summary>
/// <param name="Key">Null for a request that may have several.</param>
/// <param name="Response">The type of the response.</param>
internal readonly record struct RequestStep(string Name, StoreKey? Key, Address ReplyTo, ulong Ticket, Type Response)
{
    private const string RouteName = "route to leader";

    /// <summary>The type of the requests for the same key that the receiver sends to carry out this step; null for none.</summary>
    public Type? Causes { get; private init; }

    /// <summary>The operation that the step brings to its leader; null for none.</summary>
    public OrderedOperation? Operation { get; private init; }

    /// <summary>For a request to an origin: recognizes the tasks that bring it to its leaders. Else null.</summary>
    public Predicate<LeaderTask>? IsCarriedBy { get; private init; }

    /// <summary>For a request to a leader: that request. Else null.</summary>
    public LeaderRequest? Ordered { get; private init; }

    /// <returns>Null for a message without a span.</returns>
    public static RequestStep? Of(Message message) => message switch
    {
        GatewayForwardedPutRequest put => new("coordinate write", put.Key, put.ReplyTo, put.Ticket, typeof(PutResponse)),
        ReplicaReadRequest read => new("replica read", read.Key, read.ReplyTo, read.Ticket, typeof(ReplicaReadResponse)),
        ReplicaPutRequest put => Writing(new("replica put", put.Key, put.ReplyTo, put.Ticket, typeof(ReplicaPutResponse))),
        ReplicaMergeRequest merge => Writing(new("replica merge", merge.Key, merge.ReplyTo, merge.Ticket, typeof(ReplicaMergeResponse))),
        HintReadRequest read => new("hint read", read.Key, read.ReplyTo, read.Ticket, typeof(ReplicaReadResponse)),
        HintStoreRequest hint => Writing(new("hint store", hint.Key, hint.ReplyTo, hint.Ticket, typeof(ReplicaMergeResponse))),
        OrderedCall call => Routing(call.Plan.Key, call.Operation, call.Plan.ReplyTo, ResponseTo(call)),
        OrderedRun { Request: { Commands: [var first, ..], ReplyTo: var caller } } =>
            Routing(first.Key, first.Operation, caller, typeof(GatewayRunResponse)),
        CheckedStrongRequest strong => Routing(strong.Plan),
        TransactionRequest { Action: not (TransactionAction.Block or TransactionAction.Await) } request => Routing(request),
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
        RegisterResponse done => (0UL, done.Result.Error?.Slug),
        GatewayOperationResponse done => (0UL, done.Result.Error?.Slug),
        GatewayRunResponse done => (0UL, done.Results[0].Error?.Slug),
        TransactionResponse done => (0UL, done.Error?.Slug),
        StoreWriteResponse done => (done.Ticket, ErrorOf(done.Outcome, StoreOutcome.Done)),
        _ => null,
    };

    /// <summary>A task at its leader.</summary>
    public static RequestStep Of(LeaderRequest request, Address origin) =>
        new("order", Key: null, origin, request.Id.Number, typeof(LeaderResponses)) { Ordered = request };

    public static string? ErrorOf(LeaderResponse response) => response.Error?.Slug ?? ErrorOf(response.Outcome, LeaderOutcome.Done);

    private static RequestStep Routing(StoreKey key, OrderedOperation operation, Address replyTo, Type response) =>
        new(RouteName, key, replyTo, 0, response) { Operation = operation, IsCarriedBy = task => Has(task, operation) };

    private static RequestStep Routing(RequestPlan strong) => new(RouteName, strong.Key, strong.ReplyTo, 0, typeof(RegisterResponse))
    {
        IsCarriedBy = task => ReferenceEquals((task as RegisterTask)?.Key, strong.Key),
    };

    private static RequestStep Routing(TransactionRequest request) => new(RouteName, null, request.ReplyTo, 0, typeof(TransactionResponse))
    {
        IsCarriedBy = task => task switch
        {
            TransactionTask held when held.Transaction.Number == request.Attempt.Number => true,
            ProgramTask { Steps: [] } program => program.Body.Equals(request.Attempt.Program),
            _ => request.Steps is [{ Command: { } first }, ..] && Has(task, first),
        },
    };

    private static bool Has(LeaderTask task, OrderedOperation operation) =>
        Array.Exists(LeaderTask.StepsOf(task), step => ReferenceEquals(step.Operation, operation));

    private static Type ResponseTo(OrderedCall call) =>
        call.Operation is WriteOperation ? typeof(PutResponse) : typeof(GatewayOperationResponse);

    private static RequestStep Writing(RequestStep step) => step with { Causes = typeof(StoreWriteRequest) };

    private static string? ErrorOf<T>(T outcome, T success)
        where T : struct, Enum => EqualityComparer<T>.Default.Equals(outcome, success) ? null : EnumText.Of(outcome);
}
