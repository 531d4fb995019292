using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>This node's term as the primary of a partition: a pre-vote, and then the prepare of Paxos, once for all its keys.</summary>
/// <remarks>
/// Invariants: an owner promises each term once, so a term has at most one primary. The own replica promises first, so an owner that loses
/// its promise finds it here again (ADR 61). Times and reachability decide only who tries.
/// </remarks>
/// <param name="confirmed">Is called when writes may begin again.</param>
internal sealed class Election(PartitionView view, Action<IActorContext> confirmed) : IBallots
{
    private const int AskersMax = 256;

    // The ballots that are left for the writes in flight when a term runs out of them.
    private const ulong SpareBallots = 1UL << 28;

    // Shorter than the owners follow, so a write is rarely staged in a term that has ended. Its outcome would be unknown.
    private static readonly TimeSpan ConfirmedTime = OrderAcceptor.FollowTime / 2;
    private static readonly TimeSpan PollPatience = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PreparePatience = TimeSpan.FromMilliseconds(400);

    // A preferred owner that cannot win disturbs a primary only this often.
    private static readonly TimeSpan TenureMin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan HandOverTime = TimeSpan.FromMilliseconds(500);

    // An owner that has failed as the primary is unwilling for this time.
    private static readonly TimeSpan AsidePause = TimeSpan.FromSeconds(5);

    private readonly List<PrimaryRequest> _askers = [];
    private Stage _stage;
    private StoreKey? _termKey;
    private ulong _round;
    private ulong _highest;
    private ulong _bid;
    private ulong _lossFloor;
    private ulong _lastBallot;
    private VoteTally _votes;
    private int _timeouts;
    private bool _isLastResort;
    private TimeSpan _enteredAt;
    private TimeSpan _due;
    private TimeSpan _wonAt;
    private TimeSpan _confirmedAt;
    private TimeSpan _viewChangedAt;
    private TimeSpan _unwillingUntil;

    private enum Stage
    {
        /// <summary>No request is open. The node may have a term.</summary>
        Idle,

        /// <summary>The pre-vote, which stores nothing. With a term it only confirms that term.</summary>
        Polling,

        /// <summary>The owners promise the bid. The node has no term.</summary>
        Preparing,
    }

    /// <summary>0 while this node is not the primary.</summary>
    public ulong Term { get; private set; }

    /// <summary>The primary finishes the writes that it has begun, and then resigns.</summary>
    public bool IsHandingOver => HandsOverSince is not null;

    public TimeSpan? HandsOverSince { get; private set; }

    /// <summary>It hands over only because it stops or another owner is preferred, so its term could still commit writes.</summary>
    public bool HandsOverByChoice { get; private set; }

    public bool IsBusy => _stage != Stage.Idle;

    private bool OthersHaveMajority => view.Owners.Majorities.CanBeReachedWithout(view.Unreachable | (1u << view.OwnRank));

    // A search insists also when the other owners were only slow. This node would then stop in the middle of a write.
    private bool LeavesToOthers => _unwillingUntil == TimeSpan.MaxValue && OthersHaveMajority;

    public bool Asked(ulong ticket) =>
        IsBusy && PartitionView.RoundOf(ticket) == _round && PartitionView.RankOf(ticket) < view.Owners.Count;

    public Dot NextBallot(IActorContext context)
    {
        if (OrderBallot.TermOf(++_lastBallot + SpareBallots) != Term)
            HandOver(context);
        return new Dot(OrderBallot.Writer, _lastBallot);
    }

    /// <summary>True for a ballot that this primary would not exceed.</summary>
    public bool IsBehind(ulong ballot) => ballot > _lastBallot;

    /// <summary>Hands over if it <see cref="IsBehind"/>, so that the next term exceeds this ballot.</summary>
    public bool YieldsTo(IActorContext context, ulong ballot)
    {
        if (IsBehind(ballot))
            OnOutbid(context, OrderBallot.TermOf(ballot));
        return IsBehind(ballot);
    }

    /// <summary>False while the term must be confirmed first.</summary>
    public bool TryUse(IActorContext context)
    {
        if (IsHandingOver || (Term > 0 && (context.Now - _confirmedAt < ConfirmedTime || IsUncontested(context))))
            return true;
        if (!IsBusy)
            Poll(context);
        return false;
    }

    private ulong Floor => Math.Max(_lossFloor, view.Ring.Topology.Floors.Term);

    /// <summary>A majority has voted for requests that were sent at this time.</summary>
    public void Confirm(TimeSpan askedAt) => _confirmedAt = askedAt > _confirmedAt ? askedAt : _confirmedAt;

    public void OnOutbid(IActorContext context, ulong term)
    {
        _highest = Math.Max(_highest, term);
        HandOver(context);
    }

    /// <summary>Other owners may have a ballot of this term that the own replica lacks. Only a new term shuts it out.</summary>
    public void OnOwnWriteLost(IActorContext context) => HandOver(context);

    /// <summary>The own replica has refused a vote. The primary steps aside if another one could do better.</summary>
    /// <returns>The error of the operations; null sends them to the next primary.</returns>
    public KvError? OnOwnRefusal(IActorContext context, RegisterOutcome outcome) => outcome switch
    {
        RegisterOutcome.Outbid or RegisterOutcome.Unsure => null,
        RegisterOutcome.Busy => ReplicaErrors.Busy(context.Self.Node.Name),
        RegisterOutcome.DiskFull => view.Loop.Full.MayOthersCommit(context, view, Term) && TryStepAside(context)
            ? null
            : ReplicaErrors.DiskNearlyFull(context.Self.Node.Name).WithShortageOf(context),
        _ => TryStepAside(context) ? null : StrongErrors.CannotVote(context.Self.Node.Name),
    };

    /// <summary>Hands over after a failure of this owner.</summary>
    /// <returns>False when no other owner was willing either, so this one stays.</returns>
    public bool TryStepAside(IActorContext context) => TryStepAside(context, context.Now + AsidePause, isByChoice: false);

    /// <summary>The node stops soon.</summary>
    public void OnDrain(IActorContext context) => TryStepAside(context, until: TimeSpan.MaxValue, isByChoice: true);

    private bool TryStepAside(IActorContext context, TimeSpan until, bool isByChoice)
    {
        bool stays = Term > 0 && _isLastResort && context.Now < _unwillingUntil
            && !(until == TimeSpan.MaxValue && OthersHaveMajority);
        if (!stays || until == TimeSpan.MaxValue)
            _unwillingUntil = until > _unwillingUntil ? until : _unwillingUntil;
        if (!stays)
            HandOver(context, isByChoice);
        return !stays;
    }

    /// <summary>A preferred owner that has returned gets its partitions back, so that the load stays even.</summary>
    /// <remarks>The owners keep any other candidate waiting for a moment, in which an idle primary confirms its term.</remarks>
    public void OnCandidate(IActorContext context, NodeId candidate)
    {
        (int rank, int own) = (Array.IndexOf(view.Candidates, candidate), Array.IndexOf(view.Candidates, context.Self.Node));
        if (Term > 0 && rank >= 0 && rank < own && context.Now - _wonAt > TenureMin)
            TryStepAside(context, context.Now + HandOverTime + view.Ring.FarPatience, isByChoice: true);
        else if (Term > 0 && !IsHandingOver && IsUncontested(context))
            Poll(context);
    }

    public void Resign(IActorContext context)
    {
        var ended = new TermEnded(context.Self.Node, Term);
        (Term, HandsOverSince, HandsOverByChoice) = (0, null, false);
        foreach (RingMember member in view.Ring.MembersInOrder)
        {
            if (view.Reachability.IsReachable(member.Node))
                context.Send(context.Self with { Node = member.Node }, ended);
        }

        if (IsBusy)
            End(context, PrimaryAnswer.Outbid);
    }

    public void OnRequest(IActorContext context, PrimaryRequest request)
    {
        // An owner with links of its own is the better primary.
        if (!view.ReachesMajority || (Term == 0 && !view.HasDirectMajority && !request.Insists))
        {
            Answer(context, request, PrimaryAnswer.CutOff);
        }
        else if (Term == 0 && (!view.MayLead || (context.Now < _unwillingUntil && (!request.Insists || LeavesToOthers))))
        {
            Withdraw(context);
            Answer(context, request, PrimaryAnswer.Declined);
        }
        else if (TryUse(context))
        {
            Answer(context, request, PrimaryAnswer.Leads);
        }
        else if (_askers.Count < AskersMax)
        {
            _askers.Add(request);
        }
    }

    public void Answer(IActorContext context, PrimaryRequest request, PrimaryAnswer answer, NodeId? primary = null) => context.Send(
        request.Route.Back(context.Self),
        new PrimaryResponse(request.Route, request.Ticket, answer, primary ?? context.Self.Node, Term, context.Now, view.Gateway.Gateways));

    /// <summary>Lost copies may have had the terms up to this one.</summary>
    public void RaiseFloor(IActorContext context, ulong term)
    {
        _lossFloor = term;
        if (view.IsKnown)
            HandOverBelowFloor(context);
    }

    public void OnView(IActorContext context)
    {
        _viewChangedAt = context.Now;
        HandOverBelowFloor(context);
        if (!view.MayLead || !view.ReachesMajority)
            End(context, view.MayLead ? PrimaryAnswer.CutOff : PrimaryAnswer.Declined);
        else if (IsBusy)
            Poll(context);
    }

    public void OnTick(IActorContext context)
    {
        if (!IsBusy || context.Now < _due)
            return;
        _timeouts = Math.Min(_timeouts + 1, 4);
        End(context, PrimaryAnswer.Declined);
    }

    public void OnPreVote(IActorContext context, PreVoteResponse poll)
    {
        view.Loop.Full.OnPreVote(context, view, poll);
        if (_stage != Stage.Polling || !Asked(poll.Ticket))
            return;
        int rank = PartitionView.RankOf(poll.Ticket);
        _highest = Math.Max(_highest, poll.Promised);
        if (rank == view.OwnRank && poll.CanVote)
            PollOthers(context);
        if (poll.Primary is { } primary && primary != context.Self.Node && poll.Promised > Term)
            End(context, PrimaryAnswer.Follows, primary);
        else if (Term > 0 && poll.Promised > Term)
            End(context, PrimaryAnswer.Outbid);
        else if (!poll.CanVote)
            OnRefusal(context, rank, PrimaryAnswer.NoVoters);
        else if (WinsWith(rank))
            OnPolled(context);
    }

    public void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        if (_stage != Stage.Preparing)
            return;
        int rank = PartitionView.RankOf(vote.Ticket);
        _highest = Math.Max(_highest, vote.Promised);
        if (vote.Outcome != RegisterOutcome.Granted)
        {
            bool isUnable = vote.Outcome is RegisterOutcome.Unable or RegisterOutcome.DiskFull;
            OnRefusal(context, rank, isUnable ? PrimaryAnswer.NoVoters : PrimaryAnswer.Outbid);
            return;
        }

        if (rank == view.OwnRank)
            Prepare(context, ~(1u << rank));
        if (!WinsWith(rank))
            return;
        Invariant.Require(Term == 0, "a primary makes no bid", Term);
        context.Count(Counter.TermsWon);
        (Term, _lastBallot, _wonAt) = (_bid, OrderBallot.StartOf(_bid), context.Now);
        HandOverBelowFloor(context);
        _isLastResort = context.Now < _unwillingUntil && _askers.Exists(static asker => asker.Insists);
        End(context, PrimaryAnswer.Leads);
    }

    // Confirming an idle term would double the time of a write. While all links stay, a rival's pre-vote arrives here, and
    // the owners delay its bid for as long as a pause of this process could go unnoticed. See ADR 84.
    private bool IsUncontested(IActorContext context) =>
        !IsBusy && view.Unreachable == 0 && _confirmedAt > _viewChangedAt && view.Acceptor.Promised == Term
        && view.Candidates[0] == context.Self.Node && context.Clock.WasAwake(_confirmedAt, context.Now);

    private void Poll(IActorContext context)
    {
        Enter(context, Stage.Polling, PollPatience);
        context.Send(context.Self, new PreVoteRequest(Term, _round + (ulong)view.OwnRank, context.Self));
    }

    private void PollOthers(IActorContext context)
    {
        for (int rank = 0; rank < view.Owners.Count; rank++)
        {
            if (rank != view.OwnRank)
                view.Send(context, rank, ActorRole.Order, new PreVoteRequest(Term, _round + (ulong)rank, context.Self));
        }
    }

    private void OnPolled(IActorContext context)
    {
        if (Term > 0 || _highest >= OrderBallot.TermMax)
        {
            End(context, Term > 0 ? PrimaryAnswer.Leads : PrimaryAnswer.NoVoters);
            return;
        }

        _bid = Math.Max(_highest, Floor) + 1;
        Enter(context, Stage.Preparing, PreparePatience);
        Prepare(context, 1u << view.OwnRank);
    }

    private void Prepare(IActorContext context, uint ranks)
    {
        _termKey ??= RegisterState.TermKeyOf((int)context.Self.Number, view.Ring.Partitions);
        view.Ask(context, ranks, new OrderVoteRequest(_termKey, VoteKind.Prepare, _bid, default, _round, context.Self, view.Ring.Epoch));
    }

    private bool WinsWith(int rank)
    {
        _votes.Grant(rank);
        return _votes.HasWon(view.Owners.Majorities);
    }

    private void OnRefusal(IActorContext context, int rank, PrimaryAnswer answer)
    {
        _votes.Refuse(rank);
        if (rank == view.OwnRank || _votes.HasLost(view.Owners.Majorities, view.Unreachable))
            End(context, answer);
    }

    // The patience grows, so that slow disks and links elect a primary too. What it has learned long ago must not delay a failover.
    private void Enter(IActorContext context, Stage stage, TimeSpan patience)
    {
        _timeouts = context.Now - _enteredAt > TimeSpan.FromMinutes(1) ? 0 : _timeouts;
        (_stage, _round, _votes, _enteredAt) = (stage, view.NextRound(context), default, context.Now);
        _due = context.Now + ((patience + view.Ring.FarPatience) * (1 << _timeouts));
    }

    // It shrinks only while half of it is twice the time that the votes have needed. Otherwise no term would last among slow owners:
    // 1. A candidate wins, once its patience has grown.
    // 2. It confirms its term with the first patience, gives up too soon, and resigns.
    private void ShrinkPatience(TimeSpan needed)
    {
        for (TimeSpan patience = _due - _enteredAt; _timeouts > 0 && 4 * needed < patience; patience /= 2)
            _timeouts--;
    }

    private void End(IActorContext context, PrimaryAnswer answer, NodeId? primary = null)
    {
        bool mayBeFollowed = _stage == Stage.Preparing || answer == PrimaryAnswer.NoVoters;
        _stage = Stage.Idle;
        if (Term == 0 && mayBeFollowed)
            Withdraw(context);
        _askers.ForEach(asker => Answer(context, asker, answer, primary));
        _askers.Clear();
        if (answer != PrimaryAnswer.Leads)
        {
            HandOver(context);
            return;
        }

        _confirmedAt = context.Now;
        ShrinkPatience(needed: context.Now - _enteredAt);
        confirmed(context);
    }

    // Owners may still follow a failed bid of this node, or its previous process.
    private void Withdraw(IActorContext context)
    {
        for (int rank = 0; rank < view.Owners.Count && !IsBusy; rank++)
            view.Send(context, rank, ActorRole.Order, new TermEnded(context.Self.Node, OrderBallot.TermMax));
    }

    // A context of an earlier cluster would cover the writes of such a term.
    private void HandOverBelowFloor(IActorContext context)
    {
        if (Term <= Floor)
            HandOver(context);
    }

    private void HandOver(IActorContext context, bool isByChoice = false)
    {
        if (Term > 0)
            (HandsOverByChoice, HandsOverSince) = (isByChoice && (HandsOverByChoice || !IsHandingOver), HandsOverSince ?? context.Now);
    }
}
