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

    // The requests of this handler for the members on this event loop.
    private readonly List<LeaderRequest> _own = [];
    private OwnMembers? _members;
    private ulong _lastNumber;

    /// <summary>The same for both ids of an origin.</summary>
    public static ulong ProcessOf(ulong id) => id & ~1UL;

    public ulong NextNumber() => ++_lastNumber;

    /// <summary>False for the id of an earlier process, or of another node.</summary>
    public bool IsOwn(ulong id) => ProcessOf(id) == origin;

    /// <returns>Null when this node has no member of the log.</returns>
    public OwnMember? MemberOf(IActorContext context, LogName log) => (_members ??= context.Shared.Find<OwnMembers>())?.Find(log);

    /// <summary>Sends an open call to the leader of its route.</summary>
    public void Send(IActorContext context, LeaderCall call)
    {
        (LogRoute route, TimeSpan now) = (call.Route, context.Now);
        Invariant.Require(route.Term >= call.Term, "a call is never sent for an earlier term", call.Term);
        var id = new LogRequestId(origin + (call.IsLong ? 1UL : 0), call.Number, DoneBelow: call.Place!.List!.First!.Value.Number);
        var request = new LeaderRequest(route.Name, route.Term, id, call.TaskAt?.Invoke(context) ?? call.Task)
        {
            First = call.First,
            TimeLeft = call.BeginBy > now ? call.BeginBy - now : TimeSpan.Zero,
            R = call.Copies,
            W = call.Holders.W,
            NeedsEachDatacenter = call.Holders.NeedsEachDatacenter,
            IsWitness = MemberOf(context, route.Name) is { IsRecovering: false, Group: var group } member && member.Term == route.Term
                && group.RankOf(context.Self.Node) < group.Voters,
        };
        Add(context, WayOf(route), request, call.Bytes);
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
        Add(context, WayOf(route), request, bytes: 0);
    }

    public void Locate(IActorContext context, LogRoute route, NodeId voter, bool suspects)
    {
        var id = new LogRequestId(origin, route.LocateNumber, DoneBelow: 0);
        Add(context, voter, new LeaderRequest(route.Name, Term: 0, id, new LocateTask(suspects)));
    }

    /// <summary>Sends a request to a member.</summary>
    public void Add(IActorContext context, NodeId member, LeaderRequest request) =>
        Add(context, new Address(member, ActorRole.Groups, 0), request, LeaderCall.BytesOf(request.Task));

    /// <summary>Ends a handler. A leader on this loop runs its requests now, so no other client meets the holds that they end.</summary>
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

    private static Address WayOf(LogRoute route) =>
        route.Via is { } relay ? new(relay, ActorRole.Origin, 0) : new(route.Leader!.Value, ActorRole.Groups, 0);

    private void Add(IActorContext context, Address to, LeaderRequest request, int bytes)
    {
        if (to.Node == context.Self.Node && to.Number == context.Self.Number)
        {
            _own.Add(request);
            return;
        }

        if (_outbox.IsEmpty)
            context.Send(context.Self, OutboxDue.Instance);
        _outbox.Add(to, request, bytes);
    }
}
