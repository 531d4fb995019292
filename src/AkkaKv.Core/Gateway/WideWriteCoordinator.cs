using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>Orders a write whose W exceeds the reachable owners, although these are a majority.</summary>
/// <remarks>Those owners commit it. Fallbacks then store its result for the others: they count for W, but never vote.</remarks>
/// <param name="deadline">On the monotonic clock.</param>
internal sealed class WideWriteCoordinator(OrderedCall call, TimeSpan deadline) : Actor
{
    private FallbackWalk _fallbacks = new(call.Plan);
    private ReadOnlyMemory<byte> _object;

    // The client's response; null until the owners have committed.
    private Message? _committed;

    // The ranks whose owner or fallback has the write.
    private uint _held = call.Plan.ReachableRanks();

    private RequestPlan Plan => call.Plan;

    public static bool Serves(OrderedCall call) =>
        call is { Operation: CommandOperation { IsRead: false } or WriteOperation, Plan: var plan }
        && plan.ReachableOwners < plan.Quorum.W && plan.Targets.Majorities.IsReachedBy(plan.ReachableRanks())
        && (plan.Quorum.Named.W == Quorums.Each ? ReachesEachDatacenter(plan) : !plan.Quorum.Strict && plan.WriteShortage() is null);

    /// <summary>True for a call that it does not serve, and that would succeed without its order although a majority is there.</summary>
    public static bool Refuses(OrderedCall call) =>
        call is { Operation: not CommandOperation { IsRead: true }, Plan: { Quorum.Named.W: Quorums.Each } plan }
        && plan.Targets.Majorities.IsReachedBy(plan.ReachableRanks());

    // The primary may reach other owners than this node. So any set of that many votes must also meet each local read.
    private static bool ReachesEachDatacenter(RequestPlan plan) => plan.Ring.Topology.SecondReplicaCount is null
        && plan.Ring.DatacenterRanks.All(site => 2 * (plan.Quorum.N - plan.ReachableOwners) <= site.Count)
        && DatacenterQuorum.Of(plan).IsReachedBy(plan.ReachableRanks());

    public override void Start(IActorContext context)
    {
        RequestOptions options = call.Request.Options with { W = Plan.ReachableOwners, Mode = QuorumMode.Strict };
        context.Send(Plan.Gateway, call.Request switch
        {
            GatewayPutRequest put => put with { Options = options, ReplyTo = context.Self },
            GatewayDeleteRequest delete => delete with { Options = options, ReplyTo = context.Self },
            var other => (GatewayOperationRequest)other with { Options = options, ReplyTo = context.Self },
        });
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case PutResponse or GatewayOperationResponse when Plan.Quorum.Named.W == Quorums.Each: End(context, message); break;
            case PutResponse spread when _committed is not null: End(context, spread.Result.IsSuccess ? _committed : null); break;
            case PutResponse { Result.IsSuccess: true } or GatewayOperationResponse { Result.ValueOrDefault.Change: not null }:
                OnCommitted(context, message);
                break;
            case PutResponse or GatewayOperationResponse: End(context, message); break;
            case ReplicaReadResponse { Outcome: ReplicaOutcome.Done } read when _committed is not null: OnRead(context, read.Object); break;
            case ReplicaMergeResponse done when !_object.IsEmpty && done.Ticket < (ulong)Plan.Targets.Count: OnStored(context, done); break;
            case CoordinatorTimeout: End(context, response: null); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void OnCommitted(IActorContext context, Message response)
    {
        _committed = response;
        context.StartTimer(deadline > context.Now ? deadline - context.Now : default, new CoordinatorTimeout(CoordinationPhase.Gathering));
        int rank = Enumerable.Range(0, Plan.Owners.Count).First(Plan.IsReachable);
        context.Send(Plan.ReplicaOf(rank), new ReplicaReadRequest(Plan.Key, Ticket: 0, context.Self, Plan.Epoch));
    }

    private void OnRead(IActorContext context, ReadOnlyMemory<byte> found)
    {
        // Only an owner has the pages of a large collection. An empty update makes it send them to the fallbacks.
        if (ObjectHead.NeedsPages(found))
        {
            RequestOptions options = call.Request.Options with { Order = WriteOrder.Concurrent };
            context.Send(Plan.Gateway, new GatewayPutRequest(call.Request.Key, new Update().ToPut(), options, context.Self, Plan.Key));
            return;
        }

        _object = found;
        for (int rank = 0; rank < Plan.Targets.Count; rank++)
            AskFallback(context, rank);
    }

    private void OnStored(IActorContext context, ReplicaMergeResponse done)
    {
        _held |= done.Outcome == ReplicaOutcome.Done ? 1u << (int)done.Ticket : 0;
        if (Plan.WriteQuorum.IsReachedBy(_held))
            End(context, _committed);
        else
            AskFallback(context, (int)done.Ticket);
    }

    private void AskFallback(IActorContext context, int rank)
    {
        if (Plan.WriteQuorum.Needs(rank, _held) && _fallbacks.TryTake(out NodeId node))
            context.Send(Plan.HintsOf(node), new HintStoreRequest(Plan.Targets[rank], Plan.Key, _object, (ulong)rank, context.Self));
    }

    /// <param name="response">Null when the write is committed, but fewer than W nodes have it.</param>
    private void End(IActorContext context, Message? response)
    {
        if (response is null)
            call.Fail(context, OrderErrors.FewCopies(Plan.Quorum.W));
        else
            call.End(context, response, latency: null);
        context.Stop();
    }
}
