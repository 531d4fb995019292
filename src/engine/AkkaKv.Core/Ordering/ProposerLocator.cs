using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Names the primary to requests for strong keys. Any owner may propose them, so they never wait for a search.</summary>
internal sealed class ProposerLocator(PartitionView view)
{
    // A primary that has failed a request is avoided for a multiple of the lost time, so that it costs only a share of the requests.
    private const int AvoidFactor = 10;

    private static readonly TimeSpan AvoidTimeMax = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ReviewPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SearchTimeMax = TimeSpan.FromSeconds(3);

    private readonly PrimarySearch _search = new(view);
    private NodeId? _primary;
    private (NodeId Node, TimeSpan Until)? _avoided;
    private TimeSpan? _searchedAt;

    // False while the primary is a guess. All nodes must guess alike, or their blocked clients and writes would not meet.
    private bool _isFound;

    // The third node of the last route that was found; null for a direct one.
    private NodeId? _via;

    public bool IsBusy => _search.IsRunning;

    public void OnRequest(IActorContext context, ProposerRequest request)
    {
        bool isAvoided = _avoided is var (node, until) && node == _primary && context.Now < until;
        context.Send(request.ReplyTo, new ProposerResponse(isAvoided ? null : _primary, view.Reachability.Reachable)
        {
            IsDetour = _isFound && _via is not null,
        });
        SearchIfDue(context);
    }

    /// <summary>Takes the request of a node whose link to the primary is cut. See ADR 61.</summary>
    public void PassOn(IActorContext context, RegisterRequest call)
    {
        TimeSpan left = call.StartBy - context.Now - call.Request.WaitTime;
        if (left <= TimeSpan.Zero)
        {
            context.Send(call.ReplyTo, new RegisterResponse(OrderErrors.NotBegun(), call.Ticket));
            return;
        }

        var gateway = new Address(context.Self.Node, ActorRole.Gateway, context.Self.Number % (ulong)view.Gateway.Gateways);
        context.Send(gateway, new GatewayStrongRequest(call.Request with { Timeout = left }, call.ReplyTo, call.Key)
        {
            Operation = call.Operation,
            Ticket = call.Ticket,
            IsPassedOn = true,
        });
    }

    public void OnPrimary(IActorContext context, PrimaryResponse response)
    {
        if (_search.OnResponse(context, response))
            (_primary, _via, _isFound) = (FirstNodeOf(response), response.Route.Via, true);
        else if (response.Answer == PrimaryAnswer.CutOff && response.Route is { Via: null } route && route.Owner == _primary)
            _primary = null;
    }

    public void OnFailed(IActorContext context, ProposerFailed failed)
    {
        TimeSpan time = failed.Waited * AvoidFactor;
        if (time > TimeSpan.Zero)
            _avoided = (failed.Primary, context.Now + (time < AvoidTimeMax ? time : AvoidTimeMax));
        Replace(failed.Primary, guess: null);

        // The primary may only have waited for an intent. If the next request began the search, a transaction would take its hold at
        // another owner, and lose it when its next step goes to the primary.
        SearchIfDue(context);
    }

    // An owner that withdraws a bid usually wins the next one.
    public void OnTermEnded(TermEnded ended) =>
        Replace(ended.Primary, ended.Term == OrderBallot.TermMax && !_isFound ? _primary : Guess(without: ended.Primary));

    public void OnView()
    {
        if (!_isFound || _primary is not { } known || !view.Reachability.IsReachable(known) || !view.Owners.First.Contains(known))
            (_primary, _isFound) = (Guess(without: null), false);
        _searchedAt = null;
        _search.Stop();
    }

    public void OnTick(IActorContext context)
    {
        if (context.Now - _searchedAt > SearchTimeMax)
            _search.Stop();
        _search.OnTick(context);
    }

    private static NodeId? FirstNodeOf(PrimaryResponse found) => found.Route.Via ?? found.Primary;

    private void SearchIfDue(IActorContext context)
    {
        // Strong writes do not confirm a term, but a search does. Behind a cut link, an unconfirmed primary would get a rival.
        bool keepsTerm = view.Unreachable != 0 && _isFound && !_search.IsRunning;
        if (context.Now - _searchedAt < (keepsTerm ? OrderAcceptor.FollowTime / 4 : ReviewPeriod))
            return;
        _searchedAt = context.Now;
        _search.Start(context);
    }

    // The first reachable owner usually wins the search.
    private NodeId? Guess(NodeId? without) =>
        view.Candidates.Where(view.Reachability.IsReachable).Cast<NodeId?>().FirstOrDefault(owner => owner != without);

    private void Replace(NodeId node, NodeId? guess)
    {
        if (node == _primary)
            (_primary, _isFound, _searchedAt) = (guess, false, _search.IsRunning ? _searchedAt : null);
    }
}
