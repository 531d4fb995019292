using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Origins;

/// <summary>Names an origin's requests, and sends those of one turn to each node in one message.</summary>
/// <param name="origin">Random and even. Long calls use the next id.</param>
internal sealed class RequestSender(ulong origin)
{
    private readonly Outbox<LeaderRequest> _outbox =
        new(static (context, to, all) => context.Send(to, new LeaderRequests(all, context.Self)));

    // The requests of this handler for this node.
    private readonly List<LeaderRequest> _own = [];
    private OwnMembers? _members;
    private ulong _lastNumber;

    public ulong NextNumber() => ++_lastNumber;

    /// <summary>False for the id of an earlier process.</summary>
    public bool IsOwn(ulong id) => (id & ~1UL) == origin;

    /// <returns>Null when this node has no member of the log.</returns>
    public (Group Group, RaftMember Member)? MemberOf(IActorContext context, LogName log) =>
        (_members ??= context.Shared.Find<OwnMembers>()) is { } members && members.ByName.TryGetValue(log, out var own) ? own : null;

    /// <summary>Sends an open call to the leader of its route.</summary>
    public void Send(IActorContext context, LeaderCall call)
    {
        (LogRoute route, TimeSpan now) = (call.Route, context.Now);
        Invariant.Require(route.Term >= call.Term, "a call is never sent for an earlier term", call.Term);
        var id = new LogRequestId(origin + (call.IsLong ? 1UL : 0), call.Number, DoneBelow: call.Place!.List!.First!.Value.Number);
        var request = new LeaderRequest(route.Name, route.Term, id, call.Task)
        {
            First = call.First,
            TimeLeft = call.BeginBy > now ? call.BeginBy - now : TimeSpan.Zero,
            W = call.Holders.W,
            NeedsEachDatacenter = call.Holders.NeedsEachDatacenter,
            IsWitness = MemberOf(context, route.Name) is ({ } group, { IsRecovering: false } member) && member.Term == route.Term
                && group.RankOf(context.Self.Node) < group.Voters,
        };
        Add(context, route.Leader!.Value, request, call.Bytes);
        if (call.Writes)
            call.First ??= new FirstSending(route.Term, route.Commit);
        if (!call.IsSent || call.Term != route.Term)
            call.HeardAt = now;
        (call.Term, call.Leader, call.IsSent, call.SentAt) = (route.Term, route.Leader, true, now);
        call.OpenSendings++;
    }

    /// <summary>Sends a task without a response to the leader of a route.</summary>
    public void Tell(IActorContext context, LogRoute route, LeaderTask task)
    {
        var request = new LeaderRequest(route.Name, route.Term, new LogRequestId(origin, NextNumber(), DoneBelow: 0), task);
        Add(context, route.Leader!.Value, request, bytes: 0);
    }

    public void Locate(IActorContext context, LogRoute route, NodeId voter, bool suspects)
    {
        var id = new LogRequestId(origin, route.LocateNumber, DoneBelow: 0);
        Add(context, voter, new LeaderRequest(route.Name, Term: 0, id, new LocateTask(suspects)), bytes: 0);
    }

    /// <summary>Ends a handler. A leader on this node runs its requests now, so no other client meets the holds that they end.</summary>
    public void DeliverOwn(IActorContext context)
    {
        if (_own.Count == 0)
            return;
        var requests = new LeaderRequests([.. _own], context.Self);
        _own.Clear();
        context.Deliver(new Address(context.Self.Node, ActorRole.Groups, 0), requests);
    }

    /// <summary>Follows <see cref="OutboxDue"/>.</summary>
    public void Flush(IActorContext context) => _outbox.Flush(context);

    private void Add(IActorContext context, NodeId to, LeaderRequest request, int bytes)
    {
        if (to == context.Self.Node)
        {
            _own.Add(request);
            return;
        }

        if (_outbox.IsEmpty)
            context.Send(context.Self, OutboxDue.Instance);
        _outbox.Add(new Address(to, ActorRole.Groups, 0), request, bytes);
    }
}
