using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;

namespace AkkaKv.Core.Origins;

/// <summary>Brings tasks to the leaders of their logs, and repeats each under its id until it has an outcome.</summary>
/// <remarks>
/// Invariant: a write ends as not attempted only if a leader says so in the last term for which it was sent, if its log is sealed, or if
/// each of its sendings was turned back.
/// </remarks>
internal sealed class LeaderCalls
{
    // A leader responds by the end of a call's time. This margin covers the way back.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan NearSilenceMax = TimeSpan.FromMilliseconds(250);

    // A slow link and a slow disk together take about so many bytes a millisecond.
    private const int BytesPerMilli = 10_000;

    private readonly RequestSender _sender;
    private readonly LogRoutes _routes;
    private readonly Dictionary<ulong, LeaderCall> _open = [];

    // The calls whose owners get their outcomes at the end of this handler.
    private readonly Queue<LeaderCall> _ended = new();

    public LeaderCalls(OriginView view, RequestSender sender, NodeId self) =>
        (View, _sender, _routes) = (view, sender, new LogRoutes(view, sender, self));

    public OriginView View { get; }

    public int Count => _open.Count;

    /// <summary>How long the outcome of a commit is pursued. A new leader is elected long before, so the client learns it.</summary>
    public static TimeSpan PatienceOf(TimeSpan timeout) => 6 * timeout;

    /// <summary>The route of a log, with what this node's member knows now.</summary>
    public LogRoute RouteOf(IActorContext context, LogAddress log)
    {
        LogRoute route = _routes.Of(log);
        _routes.EndDetourIfDue(route, context.Now);
        if (_routes.LearnFromOwnMember(context, route))
            AdvanceAll(context, route);
        return route;
    }

    public LeaderCall Begin(IActorContext context, LogAddress log, LeaderCall call)
    {
        Invariant.Require(call.Place is null, "a call begins once", call.Number);
        (call.Route, call.Number) = (RouteOf(context, log), _sender.NextNumber());
        call.Place = (call.IsLong ? call.Route.LongCalls : call.Route.ShortCalls).AddLast(call);
        _open.Add(call.Number, call);
        Advance(context, call);
        return call;
    }

    /// <summary>Sends a task without a response, if the log has a known leader. Its loss costs only time.</summary>
    public void Tell(IActorContext context, LogName log, LeaderTask task)
    {
        if (_routes.Find(log) is { Leader: not null } route)
            _sender.Tell(context, route, task);
    }

    public void OnResponses(IActorContext context, LeaderResponses all)
    {
        foreach (ref readonly LeaderResponse response in all.Responses.AsSpan())
        {
            if (_open.TryGetValue(response.Number, out LeaderCall? call))
                OnResponse(context, call, response);
            else if (_routes.FindLocating(response.Number) is { } route)
                OnLocated(context, route, response);
        }
    }

    public void OnLeaderChanged(IActorContext context, LeaderChanged changed)
    {
        if (_routes.Find(changed.Log) is not { } route)
            return;
        if (changed.Leader is null && changed.Term >= route.Term)
            route.Leader = null;
        else if (_routes.Learn(route, changed.Term, changed.Leader))
            AdvanceAll(context, route);
    }

    /// <summary>The ring or the reachable nodes have changed.</summary>
    public void OnView(IActorContext context)
    {
        _routes.OnView();
        foreach (LogRoute route in _routes.All)
        {
            // The link has lost the request or its response.
            foreach (LeaderCall call in route.OpenCalls())
                call.IsSent &= call.Leader is { } leader && View.Reachability.IsReachable(leader);
            AdvanceAll(context, route);
        }
    }

    public void OnTick(IActorContext context)
    {
        foreach (LogRoute route in _routes.All)
        {
            if (route.IsIdle)
                continue;
            _routes.LearnFromOwnMember(context, route);
            foreach (LeaderCall call in route.OpenCalls())
                Review(context, call);
        }
    }

    /// <summary>Ends a handler: gives the owners their outcomes, and this node's leaders their requests.</summary>
    public void EndHandler(IActorContext context)
    {
        while (_ended.TryDequeue(out LeaderCall? call))
            call.Ended(context, call);
        _sender.DeliverOwn(context);
    }

    private void OnLocated(IActorContext context, LogRoute route, in LeaderResponse response)
    {
        bool isNew = _routes.Learn(route, response.Term, response.Leader);
        if (response.Outcome == LeaderOutcome.Sealed && !route.IsSealed)
            OnSealed(context, route);
        else if (isNew)
            AdvanceAll(context, route);
    }

    private void OnResponse(IActorContext context, LeaderCall call, in LeaderResponse response)
    {
        LogRoute route = call.Route;
        (route.Commit, route.ReachedUpTo) = (Math.Max(route.Commit, response.Commit), Math.Max(route.ReachedUpTo, call.Number));
        switch (response.Outcome)
        {
            case LeaderOutcome.Done or LeaderOutcome.Refused or LeaderOutcome.Pending when response.Term < call.Term: break;
            case LeaderOutcome.Done:
                (route.HeardAt, call.Reply) = (context.Now, response.Reply);
                End(call, CallOutcome.Done, response.Error);
                break;
            case LeaderOutcome.Refused:
                route.HeardAt = context.Now;
                End(call, CallOutcome.Refused, response.Error ?? OrderErrors.NotBegun());
                break;
            case LeaderOutcome.Pending: route.HeardAt = call.HeardAt = context.Now; break;
            case LeaderOutcome.Unknown: GiveUp(call); break;
            case LeaderOutcome.Sealed:
                // Only a leader names its term. Another member speaks for one sending, which a later one may have overtaken.
                call.OpenSendings = response.Term == 0 && call.Writes ? Math.Max(0, call.OpenSendings - 1) : 0;
                (call.First, call.IsSent) = (call.OpenSendings == 0 ? null : call.First, false);
                OnSealed(context, route);
                break;
            default: OnTurnedBack(context, call, response); break;
        }
    }

    private void OnTurnedBack(IActorContext context, LeaderCall call, in LeaderResponse response)
    {
        LogRoute route = call.Route;
        if (response.Outcome != LeaderOutcome.Deposed && call.OpenSendings > 0 && --call.OpenSendings == 0)
            call.First = null;

        // A response does not name its sending. One to an earlier sending has an earlier term, or names the present leader.
        if (call.OpenSendings == 0 || response.Term > call.Term || (response.Term == call.Term && response.Leader != call.Leader))
        {
            call.IsSent = false;
            route.Leader = route.Term == call.Term ? null : route.Leader;
        }

        // Only a later term is followed at once. Members that name each other in one term would keep the call circling.
        if (response.Term > call.Term && _routes.Learn(route, response.Term, response.Leader))
            AdvanceAll(context, route);
        else
            Advance(context, call);
    }

    private void OnSealed(IActorContext context, LogRoute route)
    {
        if (!route.IsSealed && route.IsCurrent)
        {
            NodeId seenAt = route.Leader ?? Array.Find(route.Address.Voters, View.Reachability.IsReachable);
            if (seenAt != default)
                context.Send(context.Self with { Role = ActorRole.Gateway }, new RingNewer(View.Ring.Revision, seenAt, context.Self));
        }

        route.IsSealed = true;
        AdvanceAll(context, route);
    }

    private void Review(IActorContext context, LeaderCall call)
    {
        (LogRoute route, TimeSpan now) = (call.Route, context.Now);
        if (now >= DeadlineOf(call))
        {
            GiveUp(call);
            return;
        }

        TimeSpan silenceMax = NearSilenceMax + (2 * View.Ring.FarPatience) + TimeSpan.FromMilliseconds(call.Bytes / BytesPerMilli);
        if (call.IsSent && route.Leader is not null && now - call.HeardAt > silenceMax && now - route.HeardAt > silenceMax)
        {
            _routes.Locate(context, route, suspects: true);
            _routes.TryOtherWay(route, now, silenceMax);
        }

        // An unreachable leader is more often dead than behind a cut link.
        if (route.Leader is { } leader && !View.Reachability.IsReachable(leader))
            _routes.Locate(context, route, suspects: false);

        // Repetitions would only add to the load of a leader that is still answering earlier calls.
        bool isQueued = call.Number > route.ReachedUpTo && now - route.HeardAt <= silenceMax;
        bool isLate = (now - call.SentAt > silenceMax && !isQueued) || call.SentAt < route.WayChangedAt;
        Advance(context, call, call.IsSent && isLate);
    }

    // A program may run for as long as its leader reports it.
    private static TimeSpan DeadlineOf(LeaderCall call) => call.OpenSendings == 0 ? call.BeginBy
        : (call.Task is ProgramTask && call.HeardAt > call.BeginBy ? call.HeardAt : call.BeginBy) + call.Patience + Grace;

    private void AdvanceAll(IActorContext context, LogRoute route)
    {
        foreach (LeaderCall call in route.OpenCalls())
            Advance(context, call);
    }

    // Sends or ends a call, unless it has to wait.
    private void Advance(IActorContext context, LeaderCall call, bool isLate = false)
    {
        LogRoute route = call.Route;
        bool isAtLeader = call.IsSent && call.Term == route.Term && route.Leader is not null;
        if (isAtLeader && (call.IsAbandoned || !isLate))
            return;
        if (call.IsAbandoned || (call.OpenSendings == 0 && context.Now >= call.BeginBy))
            GiveUp(call);
        else if (!call.MayHaveWritten && (route.IsSealed || (route is { IsCurrent: false, Leader: null } && !call.Settles)))
            EndIfSucceeded(call);
        else if (!call.MayHaveWritten && !route.HasMajority && !call.Settles)
            End(call, CallOutcome.Refused, OrderErrors.NoMajority());
        else if (route.Leader is not null)
            _sender.Send(context, call);
        else
            _routes.Locate(context, route, suspects: false);
    }

    // Its owner would only ask the same log again before the next ring.
    private void EndIfSucceeded(LeaderCall call)
    {
        if (call.Settles || !call.Route.IsCurrent)
            End(call, CallOutcome.Sealed, TransactionErrors.Conflict);
    }

    private void GiveUp(LeaderCall call)
    {
        if (call.MayHaveWritten)
            End(call, CallOutcome.Unknown, OrderErrors.NotConfirmed(call.Leader!.Value.Name));
        else
            End(call, CallOutcome.Late, OrderErrors.NotBegun());
    }

    private void End(LeaderCall call, CallOutcome outcome, KvError? error)
    {
        Invariant.Require(_open.Remove(call.Number), "a call ends once", call.Number);
        call.Place!.List!.Remove(call.Place);
        (call.Outcome, call.Error) = (outcome, error);
        _ended.Enqueue(call);
    }
}
