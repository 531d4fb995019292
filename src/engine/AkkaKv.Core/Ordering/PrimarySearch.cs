using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ordering;

/// <summary>Asks the owners of a partition in their order until one is the primary. Only a response proves that a route works.</summary>
internal sealed class PrimarySearch(PartitionView view)
{
    private const int DetoursMax = 2;

    private static readonly TimeSpan NearPatience = TimeSpan.FromMilliseconds(100);

    // The owners of a new cluster vote after a moment.
    private static readonly TimeSpan VotersPatience = TimeSpan.FromSeconds(1);

    private readonly List<OrderRoute> _candidates = [];
    private OrderRoute _asked;
    private NodeId? _named;
    private OrderRoute? _silent;
    private ulong _firstTicket;
    private ulong _ticket;
    private TimeSpan _due;
    private TimeSpan _startedAt;
    private TimeSpan _passAt;
    private (TimeSpan First, TimeSpan Last)? _withoutVoters;
    private bool _insists;
    private bool _isPausing;
    private bool _hasDetours;

    // What the answers of this pass over the candidates have shown.
    private bool _hasHope;
    private bool _lacksVoters;
    private bool _wasDeclined;

    public bool IsRunning { get; private set; }

    /// <summary>The search has ended, because no owner has a majority.</summary>
    public bool HasFailed { get; private set; }

    // The owner answers after its pre-vote and its prepare.
    private TimeSpan Patience => NearPatience + (2 * view.Ring.FarPatience);

    public void Start(IActorContext context)
    {
        (IsRunning, HasFailed, _insists, _firstTicket) = (true, false, false, view.NextRound(context));
        _startedAt = context.Now;
        BeginPass(context);
    }

    public void Stop() => (IsRunning, HasFailed) = (false, false);

    /// <returns>True when the response comes from the primary, which ends the search.</returns>
    public bool OnResponse(IActorContext context, PrimaryResponse response)
    {
        if (!IsRunning || response.Ticket < _firstTicket || response.Ticket > _ticket)
            return false;
        if (response.Answer == PrimaryAnswer.Leads)
        {
            (IsRunning, _withoutVoters) = (false, null);
            return true;
        }

        if (response.Ticket != _ticket || _isPausing)
            return false;
        _hasHope |= response.Answer is not (PrimaryAnswer.CutOff or PrimaryAnswer.NoVoters);
        _lacksVoters |= response.Answer == PrimaryAnswer.NoVoters;
        _wasDeclined |= response.Answer == PrimaryAnswer.Declined;
        if (response.Answer == PrimaryAnswer.Follows && _named is null)
            Follow(context, response.Primary);

        // The primary is changing. The preferred owner gets the first chance to be the next one.
        if (response.Answer == PrimaryAnswer.Outbid || (response.Answer == PrimaryAnswer.Declined && _asked.Owner == _named))
            Pause(context);
        else
            AskNext(context);
        return false;
    }

    public void OnTick(IActorContext context)
    {
        if (!IsRunning || context.Now < _due)
            return;
        (_hasHope, _silent) = (true, _asked);
        if (_isPausing)
            BeginPass(context);
        else
            AskNext(context);
    }

    private void BeginPass(IActorContext context)
    {
        (_isPausing, _hasHope, _lacksVoters, _wasDeclined, _named) = (false, false, false, false, null);
        (_passAt, _hasDetours, _silent) = (context.Now, false, null);
        _candidates.Clear();
        foreach (NodeId owner in view.Candidates)
        {
            if (view.Reachability.IsReachable(owner))
                _candidates.Add(new OrderRoute(context.Self.Node, owner));
        }

        AskNext(context);
    }

    // Most searches end at their first owner, and need none.
    private void AddDetours(NodeId self)
    {
        _hasDetours = true;
        foreach (NodeId owner in view.Candidates)
            _candidates.AddRange(DetoursTo(self, owner).Where(route => !view.Owners.First.Contains(route.Via!.Value)).Take(1));
    }

    private void Follow(IActorContext context, NodeId primary)
    {
        _named = primary;
        _candidates.InsertRange(0, DetoursTo(context.Self.Node, primary).Take(DetoursMax));
        var direct = new OrderRoute(context.Self.Node, primary);

        // Between datacenters, a second wait for a silent link would use up the time of the request.
        if (view.Reachability.IsReachable(primary) && !(view.Ring.HasFarLinks && direct == _silent))
            _candidates.Insert(0, direct);
    }

    // A primary reaches a majority of the owners, so they come first.
    private IEnumerable<OrderRoute> DetoursTo(NodeId self, NodeId owner) =>
        view.Owners.First.Union(view.Ring.MembersInOrder.Select(static member => member.Node))
            .Where(via => owner != self && via != self && via != owner && view.Reachability.IsReachable(via))
            .Select(via => new OrderRoute(self, owner, via));

    private void AskNext(IActorContext context)
    {
        if (_candidates.Count == 0 && !_hasDetours)
            AddDetours(context.Self.Node);
        if (_candidates.Count == 0)
        {
            EndPass(context);
            return;
        }

        (_asked, _ticket, _due) = (_candidates[0], view.NextRound(context), context.Now + Patience);
        _candidates.RemoveAt(0);
        context.Send(_asked.Ahead(context.Self), new PrimaryRequest(_asked, _insists && _asked.Owner != _named, _ticket));
    }

    private void EndPass(IActorContext context)
    {
        TimeSpan since = _withoutVoters is var (first, last) && context.Now - last < 10 * VotersPatience ? first : context.Now;
        _withoutVoters = _lacksVoters && !_hasHope ? (since, context.Now) : null;
        // A willing owner may only have been slow.
        _insists |= _wasDeclined && (context.Now - _passAt < Patience || context.Now - _startedAt > VotersPatience);
        if (_hasHope || (_lacksVoters && context.Now - since < VotersPatience))
            Pause(context);
        else if (!_insists && view.Reachability.Reachable.Count > 1 && view.Ring.MembersInOrder.Count > view.Owners.First.Count)
            Insist(context);
        else
            (IsRunning, HasFailed) = (false, true);
    }

    // The owners may reach each other through a node that is none of them.
    private void Insist(IActorContext context)
    {
        _insists = true;
        BeginPass(context);
    }

    // At random, so that two candidates do not meet again.
    private void Pause(IActorContext context) =>
        (_isPausing, _due) = (true, context.Now + (NearPatience * 0.3 * context.Random.NextDouble()));
}
