using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>Gets a majority for the waiting requests of one register, in attempts. See ADR 61.</summary>
/// <remarks>
/// An attempt reads the own replica and runs the requests on its value. If that changes nothing, the other owners confirm the value.
/// If this node has written it, its round continues with an accept. Otherwise a prepare comes first.
/// Invariant: the own replica has voted durably before another one is asked. So an owner that loses a vote finds it here again.
/// This class moves through the stages. <see cref="ProposalVotes"/> talks to the owners, <see cref="RequestBatch"/> runs and answers the
/// requests, and <see cref="ProposalPace"/> times the attempts.
/// </remarks>
internal sealed class Proposal(Proposer proposer, StoreKey key, RequestBatch batch)
{
    // A read that differs has usually met a write. A prepare would disturb that writer.
    private const int ConfirmationsMax = 3;

    private ProposalStage _stage;
    private ProposalVotes _votes;
    private ProposalPace _pace;
    private RegisterState _state;
    private ulong _incarnation;
    private ulong _highestRound;
    private ulong _awaitedRound;

    public void Add(IActorContext context, RegisterRequest call)
    {
        bool isFirst = batch.IsEmpty;
        batch.Add(context, call);
        if (isFirst)
            Begin(context);
    }

    /// <summary>Starts an attempt, or ends the proposal when no request is left.</summary>
    public void Begin(IActorContext context)
    {
        Enter(context, ProposalStage.Pausing);
        if (batch.IsEmpty)
        {
            proposer.Remove(key);
            return;
        }

        _pace.CountAttempt();
        batch.Admit();
        int partition = (int)context.Self.Number;
        if (proposer.Ring is not { } ring || !ring.Owns(context.Self.Node, partition))
        {
            Refuse(context, StrongErrors.NotOwner(context.Self.Node.Name));
            return;
        }

        (_incarnation, _votes.Owners) = (proposer.Incarnation, JointOwners.Of(ring, partition));
        _state = RegisterState.Of(SiblingSet.Empty);
        AskSelf(context, ProposalStage.Loading, VoteOf(context, VoteKind.Read, ballot: 0, known: 0));
    }

    public void Resume(IActorContext context)
    {
        if (_stage == ProposalStage.Pausing)
            Begin(context);
    }

    public void OnDeadline(IActorContext context, RegisterRequest call)
    {
        context.Count(Counter.QuorumFailures);
        batch.GiveUp(context, call, _votes.UnresponsiveNames());
        if (batch.IsEmpty)
            Begin(context);
    }

    public void OnVote(IActorContext context, RegisterVoteResponse vote)
    {
        try
        {
            Count(context, vote);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            Refuse(context, StrongErrors.CannotVote(context.Self.Node.Name));
        }
    }

    private void Count(IActorContext context, RegisterVoteResponse vote)
    {
        int rank = ProposalVotes.RankOf(vote);
        if (rank >= _votes.Owners.Count)
            return;
        if (_stage != ProposalStage.LoadingFloor && vote.Outcome == RegisterOutcome.Granted && vote.Accepted > _state.Accepted
            && !TryLearn(context, vote, _votes.Owners[rank]))
            return;
        _highestRound = Math.Max(_highestRound, vote.Promised);
        if (vote.Outcome is RegisterOutcome.Granted or RegisterOutcome.Outbid)
            _votes.NoteResponsive(rank);

        bool isOwn = _votes.Owners[rank] == context.Self.Node;
        if (isOwn && vote.Outcome != RegisterOutcome.Granted)
            OnOwnRefusal(context, vote.Outcome);
        else if (_incarnation != proposer.Incarnation)
            BackOff(context);
        else if (!isOwn)
            Tally(context, rank, vote);
        else if (_stage == ProposalStage.Loading)
            OnLoaded(context, vote);
        else if (_stage == ProposalStage.LoadingFloor)
            Prepare(context);
        else
            AskOthers(context, _stage == ProposalStage.Accepting ? _votes.Request.Ballot - 1 : _state.Accepted);
    }

    // A vote counts only with its own value. The own replica may have a later one by now, and then the attempt begins again.
    private bool TryLearn(IActorContext context, RegisterVoteResponse vote, NodeId owner)
    {
        if (vote.Object.IsEmpty)
            _state = vote.Value is { } value ? new RegisterState(vote.Promised, vote.Accepted, value) : _state;
        else if (PageStore.TryOpen(context, key, vote.Object, out SiblingSet held) && RegisterState.Of(held).Accepted == vote.Accepted)
            _state = RegisterState.Of(held) with { Promised = vote.Promised };
        else if (owner != context.Self.Node && RegisterState.Of(held).Accepted < vote.Accepted)
            proposer.CatchUp(context, _votes.Request, vote, owner);
        else
            BackOff(context);
        return vote.Object.IsEmpty || _state.Accepted == vote.Accepted;
    }

    private void OnLoaded(IActorContext context, RegisterVoteResponse vote)
    {
        batch.RefuseSmallReads(context, _state.Value.Payload.Length);
        if (!_state.IsCurrent || _pace.Attempts > 1)
            batch.Yield(context);
        if (!_state.IsCurrent && _awaitedRound != _state.Promised)
        {
            // Another proposer is between its two phases. Without one pause for each of its rounds, the two could starve each other:
            // 1. The owners promise its round.
            // 2. This proposal prepares a higher one, so they refuse its accept.
            // 3. It prepares a still higher one, so they refuse the accept of this proposal.
            _awaitedRound = _state.Promised;
            Pause(context, ProposalPace.RivalPatience);
            return;
        }

        if (ContentOrRefuse(context) is not { } content)
            return;
        RegisterContent? changed = _state.Entries.IsPaged
            ? batch.RunWarm(context, content, _state.Accepted, HoldsRound(content), vote)
            : batch.Run(context, content, _state.Accepted, HoldsRound(content));
        if (changed is not null)
            ChoosePhase(context, content, changed);
    }

    private void ChoosePhase(IActorContext context, RegisterContent content, RegisterContent changed)
    {
        bool mayConfirm = _pace.Attempts == 1 || (_pace.Attempts <= ConfirmationsMax && !batch.IsUrgent(context.Now));
        if (ReferenceEquals(changed, content) && _state.IsCurrent && !batch.IsInDoubt && mayConfirm)
        {
            Confirm(context, content);
        }
        else if (HoldsRound(content))
        {
            Accept(context, changed, _state.Accepted);
        }
        else if (batch.YieldsWholly)
        {
            // The reads would write an expiry.
            Refuse(context, StrongErrors.Contended());
        }
        else if (_state.Promised == 0)
        {
            // The register may have been reaped, and another owner may still have its tombstone.
            AskSelf(context, ProposalStage.LoadingFloor, _votes.Request with { Key = proposer.FloorKey(context) });
        }
        else
        {
            Prepare(context);
        }
    }

    private void Confirm(IActorContext context, RegisterContent content)
    {
        if (batch.NeedsOnlyOwnCopy && HoldsRound(content))
        {
            Complete(context);
            return;
        }

        Open(context, ProposalStage.Confirming, _votes.Request);
        AskOthers(context, known: ulong.MaxValue);
    }

    private bool HoldsRound(RegisterContent content) =>
        content.Marks is [.., var last] && last.Node == proposer.Node && last.Incarnation == _incarnation
        && RegisterState.RoundOf(_state.Accepted) == _highestRound
        && RegisterState.RoundOf(_state.Accepted + RequestBatch.RequestsMax + RegisterSteps.RequestsMax) == _highestRound;

    // A proposal that has lost bids higher, so that it wins the next tie.
    private void Prepare(IActorContext context)
    {
        _highestRound = Math.Max(_highestRound, Math.Max(proposer.Ring!.Topology.Floors.Round, proposer.LossFloor));
        if (_highestRound > RegisterState.RoundMax - (ulong)_pace.Attempts)
        {
            Refuse(context, StrongErrors.Unreadable(context.Self.Node.Name));
            return;
        }

        context.Count(Counter.StrongPrepares);
        ulong ballot = RegisterState.StartOf(_highestRound + (ulong)_pace.Attempts);
        AskSelf(context, ProposalStage.Preparing, VoteOf(context, VoteKind.Prepare, ballot, _state.Accepted));
    }

    private void Accept(IActorContext context, RegisterContent changed, ulong after)
    {
        context.Count(Counter.StrongAccepts);
        var mark = new AttemptMark(proposer.Node, _incarnation, batch.Record(context.Random));
        ValueContent value = changed.With(mark).ToValue(context.ClusterNow.ToUnixTimeMilliseconds());
        int versions = batch.Count + (changed.Intent.IsEmpty ? 0 : RegisterSteps.RequestsMax);
        RegisterVoteRequest accept = VoteOf(context, VoteKind.Accept, after + (ulong)versions, after);
        var next = new RegisterState(RegisterState.RoundOf(accept.Ballot), accept.Ballot, value) { Entries = changed.Tree.Entries };
        AskSelf(context, ProposalStage.Accepting, changed.Tree.IsEmpty
            ? accept with { Value = value }
            : accept with { Object = PageStore.Propose(context, key, _state.ToBase(), next.ToSet()) });
    }

    private void Tally(IActorContext context, int rank, RegisterVoteResponse vote)
    {
        bool differs = _stage == ProposalStage.Confirming && (vote.Accepted != _state.Accepted || vote.Promised != _state.Promised);
        if (vote.Outcome == RegisterOutcome.Granted && !differs)
        {
            OnGranted(context, rank);
            return;
        }

        _votes.Refuse(rank);
        if (_votes.HasLost)
            BackOff(context);
        else if (vote.Outcome is RegisterOutcome.Granted or RegisterOutcome.Outbid)
            _pace.RetryAfter(context, key, ProposalPace.RivalPatience * _pace.Attempts); // The remaining owners may be down.
    }

    private void OnGranted(IActorContext context, int rank)
    {
        _votes.Grant(rank);
        if (!_votes.HasWon)
            return;
        if (_stage != ProposalStage.Preparing)
        {
            Complete(context);
            return;
        }

        batch.Admit();
        if (ContentOrRefuse(context) is { } content)
            Accept(context, batch.Run(context, content, _votes.Request.Ballot, holdsRound: false), _votes.Request.Ballot);
    }

    private void Complete(IActorContext context)
    {
        batch.Complete(context);
        _votes.ForgetResponsive();
        _pace.OnSuccess();
        _highestRound = 0;
        Begin(context);
    }

    private void OnOwnRefusal(IActorContext context, RegisterOutcome outcome)
    {
        if (_stage == ProposalStage.Accepting && outcome != RegisterOutcome.Unsure)
            batch.Withdraw();
        string self = context.Self.Node.Name;
        switch (outcome)
        {
            case RegisterOutcome.Outbid: BackOff(context); break;
            case RegisterOutcome.Busy: Refuse(context, ReplicaErrors.Busy(self)); break;
            case RegisterOutcome.DiskFull: Refuse(context, ReplicaErrors.DiskNearlyFull(self).WithShortageOf(context)); break;
            default: Refuse(context, StrongErrors.CannotVote(self)); break;
        }
    }

    private RegisterContent? ContentOrRefuse(IActorContext context)
    {
        RegisterContent? content = _state.Decode();
        batch.GiveUpUntraceable(context, content);
        if (content is null)
            Refuse(context, StrongErrors.Unreadable(context.Self.Node.Name));
        else if (!batch.HasAdmitted)
            Begin(context);
        else
            return content;
        return null;
    }

    private RegisterVoteRequest VoteOf(IActorContext context, VoteKind kind, ulong ballot, ulong known) =>
        new(key, kind, ballot, known, Value: null, Ticket: 0, context.Self, proposer.Ring!.Epoch);

    private void AskSelf(IActorContext context, ProposalStage stage, RegisterVoteRequest request)
    {
        Open(context, stage, request);
        _votes.AskSelf(context);
    }

    private void AskOthers(IActorContext context, ulong known)
    {
        _votes.AskOthers(context, known);
        _pace.RetryAfter(context, key, ProposalPace.VotePatience * _pace.Attempts);
        OnGranted(context, _votes.OwnRank(context));
    }

    private void Open(IActorContext context, ProposalStage stage, RegisterVoteRequest request)
    {
        Enter(context, stage);
        _votes.Open(proposer.OpenPhase(context, this), request);
    }

    private void Refuse(IActorContext context, KvError error)
    {
        batch.Refuse(context, error);
        BackOff(context);
    }

    private void BackOff(IActorContext context) => Pause(context, _pace.BackOff);

    private void Pause(IActorContext context, TimeSpan time)
    {
        Enter(context, ProposalStage.Pausing);
        if (batch.IsEmpty)
            proposer.Remove(key);
        else
            _pace.RetryAfter(context, key, time);
    }

    private void Enter(IActorContext context, ProposalStage stage)
    {
        _stage = stage;
        proposer.ClosePhase(_votes.Phase);
        _pace.CancelTimer(context);
    }
}
