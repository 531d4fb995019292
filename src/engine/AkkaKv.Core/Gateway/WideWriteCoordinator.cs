using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>Orders a write whose W exceeds the reachable owners, although these are a majority.</summary>
/// <remarks>
/// As many owners commit it. Fallbacks then store its result for the others: they count for W, but never vote.
/// The leader may reach other owners than this node, so only the reachable one with the latest ballot certainly has the write.
/// </remarks>
/// <param name="deadline">On the monotonic clock.</param>
internal sealed class WideWriteCoordinator(OrderedCall call, TimeSpan deadline) : Actor
{
    private readonly ulong[] _ballots = new ulong[call.Plan.Targets.Count];
    private FallbackWalk _fallbacks = new(call.Plan);

    // The reachable ranks that have not been read, and the copy with the latest ballot among the others.
    private uint _unread;
    private (int Rank, ReadOnlyMemory<byte> Object) _latest = (-1, default);

    // The copy for the fallbacks; empty until all reads have ended.
    private ReadOnlyMemory<byte> _object;

    // The client's response; null until the owners have committed.
    private Message? _committed;

    // The ranks whose owner or fallback has the write.
    private uint _held;

    private RequestPlan Plan => call.Plan;

    private IEnumerable<int> Ranks => Enumerable.Range(0, Plan.Targets.Count);

    public static bool Serves(OrderedCall call) =>
        call is { Operation: CommandOperation { IsRead: false } or WriteOperation, Plan: var plan }
        && plan.ReachableOwners < plan.Quorum.W && plan.Targets.Majorities.IsReachedBy(plan.ReachableRanks())
        && !plan.Quorum.Strict && plan.WriteShortage() is null;

    public override void Start(IActorContext context)
    {
        // This W may exceed a bucket's own N, which only the quorum of a command allows.
        RequestOptions options = call.Request.Options with { W = Plan.ReachableOwners, Mode = QuorumMode.Strict, IsCommand = true };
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
            case PutResponse spread when _committed is not null: End(context, spread.Result.IsSuccess ? _committed : null); break;
            case PutResponse { Result.IsSuccess: true } or GatewayOperationResponse { Result.ValueOrDefault.Change: not null }:
                OnCommitted(context, message);
                break;
            case PutResponse or GatewayOperationResponse: End(context, message); break;
            case ReplicaReadResponse { Outcome: ReplicaOutcome.Done, Ticket: < JointQuorum.RanksMax } read: OnRead(context, read); break;
            case ReplicaMergeResponse done when !_object.IsEmpty && done.Ticket < (ulong)Plan.Targets.Count: OnStored(context, done); break;
            case CoordinatorTimeout: End(context, response: null); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void OnCommitted(IActorContext context, Message response)
    {
        _committed = response;
        context.StartTimer(deadline > context.Now ? deadline - context.Now : default, new CoordinatorTimeout(CoordinationPhase.Gathering));
        _unread = Plan.ReachableRanks();
        foreach (int rank in Ranks.Where(Plan.IsReachable))
            context.Send(Plan.ReplicaOf(rank), new ReplicaReadRequest(Plan.Key, (ulong)rank, context.Self, Plan.Epoch));
    }

    private void OnRead(IActorContext context, ReplicaReadResponse read)
    {
        int rank = (int)read.Ticket;
        if ((_unread & (1u << rank)) == 0 || !ObjectHead.TryDecode(read.Object, out ObjectHead head))
            return;
        (_unread, _ballots[rank]) = (_unread & ~(1u << rank), OrderBallot.LatestOf(head.Seen));
        if (_latest.Rank < 0 || _ballots[rank] > _ballots[_latest.Rank])
            _latest = (rank, read.Object);
        if (_unread == 0)
            Spread(context);
    }

    private void Spread(IActorContext context)
    {
        _object = _latest.Object;
        var repair = new ReplicaMergeRequest(Plan.Key, _object, 0, context.Self, Plan.Epoch) { Source = Plan.Targets[_latest.Rank] };
        foreach (int rank in Ranks.Where(Plan.IsReachable))
        {
            if (_ballots[rank] == _ballots[_latest.Rank])
                _held |= 1u << rank;
            else
                context.Send(Plan.ReplicaOf(rank), repair with { Ticket = (ulong)rank });
        }

        if (ObjectHead.NeedsPages(_object))
            SendPagesIfRepaired(context);
        else
            Ranks.Where(rank => !Plan.IsReachable(rank)).ToList().ForEach(rank => AskFallback(context, rank));
    }

    // Only an owner has the pages of a large collection. An empty update makes any of them send its own to the fallbacks.
    private void SendPagesIfRepaired(IActorContext context)
    {
        if (_held != Plan.ReachableRanks())
            return;
        _object = default;
        RequestOptions options = call.Request.Options with { KeepsSiblings = true };
        context.Send(Plan.Gateway, new GatewayPutRequest(call.Request.Key, new Update().ToPut(), options, context.Self, Plan.Key));
    }

    private void OnStored(IActorContext context, ReplicaMergeResponse done)
    {
        _held |= done.Outcome == ReplicaOutcome.Done ? 1u << (int)done.Ticket : 0;
        if (ObjectHead.NeedsPages(_object))
            SendPagesIfRepaired(context);
        else if (Plan.WriteQuorum.IsReachedBy(_held))
            End(context, _committed);
        else
            AskFallback(context, (int)done.Ticket);
    }

    private void AskFallback(IActorContext context, int rank)
    {
        if (!Plan.WriteQuorum.Needs(rank, _held) || !_fallbacks.TryTake(out NodeId node))
            return;
        var hint = new HintStoreRequest(Plan.Targets[rank], Plan.Key, _object, (ulong)rank, context.Self);
        context.Send(Plan.HintsOf(node), hint.Under(Plan.Ring, Plan.Quorum.N));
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
