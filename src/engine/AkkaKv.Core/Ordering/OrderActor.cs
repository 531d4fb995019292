using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Ordering;

/// <summary>The ordered writes of one partition on one node: it finds their primary, may be it, and passes on those of others.</summary>
/// <remarks>See ADR 84. One timer serves all deadlines, and runs only while there is work.</remarks>
internal sealed class OrderActor : Actor
{
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(20);
    private static readonly Tick NextTick = new();

    private readonly LoopPartitions _partitions;
    private readonly PartitionView _view;
    private readonly Election _election;
    private readonly EarlyElection _earlyElection;
    private readonly Sequencer _sequencer;
    private readonly RouteLocator _routes;
    private readonly DetourSearch _detours;
    private readonly ProposerLocator _locator;
    private readonly Queue<Message> _early = new();
    private bool _isSubscribed;
    private bool _isTicking;

    public OrderActor(GatewayOptions gateway, ReplicaOptions replica, LoopPartitions partitions)
    {
        _partitions = partitions;
        _view = new PartitionView(gateway, replica);
        _election = new Election(_view, context => _sequencer!.Resume(context));
        _sequencer = new Sequencer(_view, _election);
        _earlyElection = new EarlyElection(_view, _election);
        _routes = new RouteLocator(_view);
        _detours = new DetourSearch(_view);
        _locator = new ProposerLocator(_view);
    }

    public override void Start(IActorContext context)
    {
        _partitions.Add((int)context.Self.Number, _sequencer);
        _view.Loop = LoopWrites.Of(context, _partitions);
        if (_view.Replica.ElectsEarly)
            Subscribe(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        NodeId self = context.Self.Node;
        switch (message)
        {
            case VotesCounted counted: Sequencer.OnCounted(context, counted.Write); break;
            case AcceptsRequest accepts: _partitions.Stage(context, accepts); return;
            case RingChanged changed: OnView(context, changed.Ring, _view.Reachability); break;
            case ReachabilityChanged changed: OnView(context, _view.Ring, changed.Snapshot); break;
            case FloorsRaised raised: _election.RaiseFloor(context, raised.Floors.Term); break;
            case GatewayDrainRequest drain: OnDrain(context, drain); break;
            case var _ when !_view.IsKnown: Postpone(context, message); break;
            case OrderAdmitted admitted: _sequencer.Add(context, admitted); break;
            case StepAdmitted admitted: _sequencer.Holds.Add(context, admitted.Step); break;
            case OrderRequest request when request.Route.Owner == self && _partitions.IsReserved(request.Key):
                (_partitions.Reserved[request.Key] ??= []).Add(request);
                break;
            case OrderRequest request when request.Route.Owner == self: _sequencer.Add(context, request); break;
            case OrderRequest request: PassOn(context, request); break;
            case OrderVoteResponse vote: OnVote(context, vote); break;
            case OrderResponse response: context.Send(response.Route.Back(context.Self, response.Ticket), response); break;
            case RouteRequest request: _routes.OnRequest(context, request); break;
            case PrimaryRequest request when request.Route.Owner == self: OnPrimaryRequest(context, request); break;
            case PrimaryRequest request: PassOn(context, request); break;
            case PrimaryResponse response when response.Route.Origin == self: OnPrimary(context, response); break;
            case PrimaryResponse response: context.Send(response.Route.Back(context.Self), response); break;
            case ProposerRequest request: _locator.OnRequest(context, request); break;
            case RegisterRequest call: _locator.PassOn(context, call); break;
            case ProposerFailed failed: _locator.OnFailed(context, failed); break;
            case PreVoteRequest poll: OnPreVote(context, poll); break;
            case PreVoteResponse poll: _election.OnPreVote(context, poll); break;
            case Detour detour: OnDetour(context, detour); break;
            case TermEnded ended: OnTermEnded(context, ended); break;
            case StepWriteDoubted doubted: doubted.Write.Check(context); break;
            case PageArrived arrived: _sequencer.OnPageArrived(context, arrived.Key); break;
            case OwnVoteLost lost: _sequencer.OnVoteLost(context, lost.Key); break;
            case ReplicaMergeResponse: break; // Anti-entropy brings what a refused hint would have brought.
            case HoldsDue due: _sequencer.Holds.OnDue(context, due); break;
            case Tick: OnTick(context); break;
            default: throw new InvariantException($"an order actor does not handle {message.GetType().Name}");
        }

        if (_election.IsHandingOver && _sequencer.TryClose(context))
            _election.Resign(context);
        _view.Loop.Queues.Recycle();
        _view.Loop.Writes.Recycle();

        // The last write of a term may end in a batch, without a message to this actor.
        if (!_isTicking && (_sequencer.IsBusy || _election.IsHandingOver || _election.IsBusy || _earlyElection.IsBusy
            || _routes.IsBusy || _locator.IsBusy))
        {
            _isTicking = true;
            context.StartTimer(TickPeriod, NextTick);
        }
    }

    // A partition without ordered writes subscribes to nothing.
    private void Postpone(IActorContext context, Message message)
    {
        // The gateway bounds its calls. Peers repeat what is dropped here.
        if (message is RouteRequest or ProposerRequest || _early.Count < JointQuorum.RanksMax)
            _early.Enqueue(message);
        Subscribe(context);
    }

    private void Subscribe(IActorContext context)
    {
        if (_isSubscribed)
            return;
        _isSubscribed = true;
        NodeId self = context.Self.Node;
        context.Send(new Address(self, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
        context.Send(new Address(self, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
    }

    private void OnView(IActorContext context, RingSnapshot ring, ReachabilitySnapshot reachability)
    {
        bool isNewRing = ring != _view.Ring;
        _view.Acceptor = _partitions.AcceptorOf((int)context.Self.Number);
        _view.Adopt(context, ring, reachability);
        if (!_view.IsKnown)
            return;
        _election.OnView(context);
        _sequencer.OnView(context, isNewRing);
        _routes.OnView(context);
        _locator.OnView();
        _earlyElection.OnView(context);
        while (_early.TryDequeue(out Message? early))
            Receive(context, early);
    }

    private void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        bool isPromise = _election.Asked(vote.Ticket);
        _view.Inherited.OnVote(vote, isPromise);
        if (isPromise)
            _election.OnVote(context, vote);
        else
            _sequencer.OnVote(context, vote);
    }

    private void PassOn(IActorContext context, OrderRequest request)
    {
        if (_view.Reachability.IsReachable(request.Route.Owner))
            context.Send(request.Route.Ahead(context.Self), request);
        else
            request.Answer(context, result: null);
    }

    private void PassOn(IActorContext context, PrimaryRequest request)
    {
        if (_view.Reachability.IsReachable(request.Route.Owner))
            context.Send(request.Route.Ahead(context.Self), request);
        else
            _election.Answer(context, request, PrimaryAnswer.CutOff);
    }

    private void OnPrimaryRequest(IActorContext context, PrimaryRequest request)
    {
        if (request.Insists)
            Probe(context);
        if (!_view.ReachesMajority && _detours.IsUnsure(context))
            _election.Answer(context, request, PrimaryAnswer.Outbid);
        else
            _election.OnRequest(context, request);
    }

    private void Probe(IActorContext context)
    {
        if (_detours.Probe(context, _election.Term))
            OnView(context, _view.Ring, _view.Reachability);
    }

    private void OnDetour(IActorContext context, Detour detour)
    {
        (NodeId via, NodeId to, Message carried) = detour;
        if (to != context.Self.Node)
        {
            if (_view.Reachability.IsReachable(to))
                context.Send(context.Self with { Node = to }, detour);
            return;
        }

        switch (carried)
        {
            case OrderVoteRequest vote: context.Send(context.Self with { Role = ActorRole.Replica }, vote with { Via = via }); break;
            case PreVoteRequest poll: OnPreVote(context, poll with { Via = via }); break;
            case PreVoteResponse probe when _detours.Asked(probe.Ticket) && _detours.OnResponse(via, probe.Ticket):
                OnView(context, _view.Ring, _view.Reachability);
                break;
            default: Receive(context, carried); break;
        }
    }

    private void OnPrimary(IActorContext context, PrimaryResponse response)
    {
        _routes.OnPrimary(context, response);
        _locator.OnPrimary(context, response);
    }

    private void OnPreVote(IActorContext context, PreVoteRequest poll)
    {
        if (poll is { Term: 0, Via: null })
            _election.OnCandidate(context, poll.ReplyTo.Node);
        NodeId preferred = _view.Candidates[0];
        context.Send(
            context.Self with { Role = ActorRole.Replica }, poll with { Reachable = _view.Reachability.Reachable, Preferred = preferred });
    }

    private void OnTermEnded(IActorContext context, TermEnded ended)
    {
        context.Send(context.Self with { Role = ActorRole.Replica }, ended);
        _routes.OnTermEnded(context, ended);
        _locator.OnTermEnded(ended);
        _earlyElection.OnTermEnded(context, ended);
    }

    private void OnDrain(IActorContext context, GatewayDrainRequest drain)
    {
        _election.OnDrain(context);
        context.Send(drain.ReplyTo, new GatewayDrainResponse(_sequencer.UnderWay));
    }

    private void OnTick(IActorContext context)
    {
        _isTicking = false;
        if (_election.Term > 0)
            Probe(context);
        _election.OnTick(context);
        _earlyElection.OnTick(context);
        _sequencer.OnTick(context);
        _routes.OnTick(context);
        _locator.OnTick(context);
    }

    private sealed record Tick : Message;
}
