using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Commits the operations of one key that have waited together. <see cref="WriteStage"/> has its steps.</summary>
internal sealed class OrderedWrite
{
    // The wait for the last owners, whose answers can save a write.
    private static readonly TimeSpan ReadPatience = TimeSpan.FromMilliseconds(10);

    private readonly WriteRequests _requests = new();
    private readonly WriteDraft _draft;
    private VotesCounted? _counted;
    private PartitionView _view = null!;
    private Election _election = null!;
    private Sequencer _sequencer = null!;
    private KeyQueue _queue = null!;
    private WriteStage _stage;
    private SentAccepts _accepts;

    public OrderedWrite() => _draft = new WriteDraft(_requests);

    public VoteRound Round { get; } = new();

    public ulong Partition { get; private set; }

    private JointQuorum Quorum => _view.QuorumOf(_requests.First);

    private bool IsReading => _stage == WriteStage.Reading;

    // A quorum has answered the read, but this owner's own copy may lack committed writes.
    private bool LacksCompleteCopies => IsReading && Round.IsOwnCopyRefilling && Round.HasWon(Quorum) && !Round.HasReadAll;

    private bool MayAppear => _accepts.MayAppear && !IsRetired;

    private bool MayUseReserve => Round is { Kind: VoteKind.Accept, Refusal: RegisterOutcome.DiskFull, UsesReserve: false }
        && !_draft.NeedsSpace;

    // The bucket was emptied. The operations come again, and then run in its new generation.
    private bool IsRetired => _view.Ring.Buckets.IsRetired(_queue.Key);

    /// <summary>Takes the next operations of a queue.</summary>
    public void Take(IActorContext context, PartitionView view, Election election, Sequencer sequencer, KeyQueue queue)
    {
        (_view, _election, _sequencer, _queue, Partition) = (view, election, sequencer, queue, context.Self.Number);
        Enter(WriteStage.Reading);
        queue.TakeBatch(_requests.All);
    }

    /// <summary>Releases the values of a write that has ended.</summary>
    public void Clear()
    {
        (_stage, _accepts) = (WriteStage.Free, default);
        _requests.All.Clear();
        _draft.Clear();
        Round.Clear();
    }

    public void Begin(IActorContext context)
    {
        _draft.Begin(_view, _election, _queue);
        if (_requests.First.Operation is { Overwrites: true } and not KeyAccess
            && _view.Acceptor.PeekReplaceable(context, _queue.Key, _election.Term, _view.Ring.Epoch) is { } replaced
            && TryWriteUnread(context, replaced))
            return;
        if (!_draft.TryStartFromOwnCopy(context))
        {
            Open(context, VoteKind.Read, default).AskSelf(context);
            return;
        }

        if (TryWriteUnread(context))
            return;
        var vote = new OrderVoteResponse(Ticket: 0, RegisterOutcome.Granted, _election.Term) { Version = VersionHash.Of(_draft.Start) };
        Open(context, VoteKind.Read, default).Count(context, _view.OwnRank, vote);
        AskOthers(context);
    }

    public void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        int rank = PartitionView.RankOf(vote.Ticket);
        if (!Round.Awaits(rank))
            return;
        if (!PageStore.TryOpen(context, _queue.Key, vote.Object, out SiblingSet held))
        {
            if (IsReading && !context.Store.HasRoomFor(0) && _election.OnOwnRefusal(context, RegisterOutcome.DiskFull) is null)
                Fail(context, error: null);
            else
                MergeCoordinator.CatchUp(context, _queue.Key, vote, _view.Owners[rank], _view.Ring.Epoch);
            return;
        }

        Round.Count(context, rank, vote);
        if (vote.Outcome == RegisterOutcome.Outbid)
            _election.OnOutbid(context, vote.Promised);
        if (vote.Outcome == RegisterOutcome.Granted && !vote.Object.IsEmpty)
            Learn(held, isOwn: rank == _view.OwnRank);

        // An owner may have voted, lost its copy, and found none here. So the votes that came before the own one are asked for again.
        if (rank != _view.OwnRank)
            Continue(context);
        else if (Round.Overlaps && vote is { Outcome: RegisterOutcome.Granted, WasMissed: true } or { Outcome: RegisterOutcome.Unsure })
            RepeatAccept(context);
        else if (vote.Outcome != RegisterOutcome.Granted)
            OnOwnRefusal(context, vote.Outcome);
        else if (!IsReading || !TryWriteUnread(context))
            AskOthers(context);
    }

    /// <summary>Counts a vote of a batch. The partition's actor runs only if that may decide the write.</summary>
    public void OnGranted(IActorContext context, int rank)
    {
        if (!Round.Overlaps || !Round.Awaits(rank))
            return;
        Round.Grant(rank);
        if (Round.HasOwnVote && (Round.Failed != 0 || Round.HasWon(Quorum)))
            context.Deliver(new Address(context.Self.Node, ActorRole.Order, Partition), _counted ??= new VotesCounted(this));
    }

    public void OnView(IActorContext context, bool isNewRing)
    {
        if (_view.OwnRank < 0 || IsRetired)
            Fail(context, error: null);
        else if (!isNewRing)
            Continue(context);
        else if (IsReading)
            Begin(context);
        else
            RepeatAccept(context);
    }

    public void OnTick(IActorContext context)
    {
        // A disk that hangs refuses nothing, and pre-votes do not need it.
        if (!Round.HasOwnVote && context.Now - Round.AskedAt > _view.Gateway.Timeout * 0.75)
            _election.TryStepAside(context);

        // An owner whose link to this one is cut in one direction still counts as reachable, but its copy never comes.
        if (LacksCompleteCopies && context.Now - Round.AskedAt > _view.Gateway.Timeout * 0.25 && _election.TryStepAside(context))
        {
            Fail(context, error: null);
            return;
        }

        if (!TryDropLate(context))
            return;
        Round.OnTick(context);
        Continue(context);
    }

    /// <param name="error">For operations that have had no effect; null sends them to the next primary.</param>
    public void Fail(IActorContext context, KvError? error)
    {
        _requests.Fail(context, _sequencer, MayAppear ? OrderErrors.NotConfirmed(context.Self.Node.Name) : error);
        _sequencer.End(context, _queue);
    }

    private void Learn(SiblingSet held, bool isOwn)
    {
        if (IsReading)
        {
            _draft.OnRead(held, isOwn);
        }
        else if (_stage != WriteStage.Accepting)
        {
            _draft.AddUnorderedOf(held);
            _stage = isOwn ? _stage : WriteStage.Outdated;
        }
    }

    private bool TryWriteUnread(IActorContext context, ulong? replaced = null)
    {
        if (_requests.NeedOnlyOwnCopy)
        {
            if (TryRun(context, isCurrent: true))
                Complete(context);
            return true;
        }

        if (!_draft.MaySkipRead(context))
            return false;
        if (!TryRun(context, _draft.IsCurrent))
            return true;
        if (_draft.Result!.IsChanged)
            Accept(context, WriteStage.AcceptingUnread, replaced);
        else if (!_draft.IsCurrent)
            _draft.DropResult();
        return _draft.Result is { IsChanged: true };
    }

    private void AskOthers(IActorContext context)
    {
        Round.AskOthers(context);
        Continue(context);
    }

    public void Continue(IActorContext context)
    {
        if (!Round.HasOwnVote)
            return;
        if (Round.HasWon(Quorum) && (!IsReading || Round.HasReadAll))
        {
            _election.Confirm(Round.AskedAt);
            if (IsReading)
                OnRead(context);
            else
                OnAccepted(context);
        }
        else if (Round.IsComplete || Round.HasLost(Quorum))
        {
            // This owner cannot catch up while a link is cut. Another one may reach enough complete copies.
            if (LacksCompleteCopies && _view.Unreachable != 0)
                _election.TryStepAside(context);
            if (MayUseReserve)
                RepeatAccept(context, usesReserve: true);
            else
                Fail(context, Round.Refusal == RegisterOutcome.Outbid || _election.IsHandingOver ? null : OrderErrors.NoMajority());
        }
    }

    private void OnRead(IActorContext context)
    {
        if (_draft.Result is null && !TryRun(context, isCurrent: true))
            return;

        // An owner that has not answered may have the write of a deposed primary. It loses only against a ballot of this term.
        bool isFenced = Round.Granted == _view.All || _draft.HasBallotOfTerm || (_draft.Start.Ballot == 0 && _requests.OnlyRead);

        // A write may find its effect there, from recovery or from an attempt that missed W. Its reply still promises W copies.
        JointQuorum promised = _requests.PromiseCopies ? Quorum : _view.Owners.Majorities;
        if (!_draft.Result!.IsChanged && isFenced && Round.IsOn(promised, VersionHash.Of(_draft.Start)))
            Complete(context);
        else if (_draft.Result.IsChanged || Round.IsComplete || context.Now - Round.AskedAt > ReadPatience)
            Accept(context, WriteStage.Accepting);
    }

    private void OnAccepted(IActorContext context)
    {
        // A client has read the result and built on it. A second run would count twice.
        if (_stage != WriteStage.Outdated || Layers.HasRemovedAfter(_draft.Start.Ballot, _draft.Result!.Set, _draft.Start))
        {
            _sequencer.Spread(context, Round, _draft.Result!);
            Complete(context);
            return;
        }

        if (!TryRun(context, _draft.IsCurrent))
            return;
        if (_draft.Result!.Results.Count == _requests.All.Count && (_draft.IsCurrent || _draft.Result.IsChanged))
            Accept(context, WriteStage.Accepting);
        else
            Fail(context, error: null);
    }

    /// <returns>False when the write has ended.</returns>
    private bool TryRun(IActorContext context, bool isCurrent)
    {
        if (_election.YieldsTo(context, OrderBallot.LatestOf(_draft.Start.Seen)))
        {
            Fail(context, error: null);
            return false;
        }

        if (!_draft.Start.Seen.HasRoomFor(OrderBallot.Writer, VersionVector.WritersMax))
        {
            Fail(context, ReplicaErrors.TooManyWriters(context.Self.Node.Name, VersionVector.WritersOfWritesMax));
            return false;
        }

        if (!TryDropLate(context))
            return false;
        if (_draft.TryRun(context, isCurrent, isRepeated: !IsReading))
            return true;
        _sequencer.End(context, _queue);
        return false;
    }

    // Operations that were staged stay together. Their own nodes answer the late ones.
    private bool TryDropLate(IActorContext context)
    {
        int late = _requests.CountLate(context.Now);
        if (late == _requests.All.Count)
        {
            Fail(context, OrderErrors.NotBegun());
            return false;
        }

        if (late > 0 && IsReading)
        {
            _sequencer.DropLate(context, _requests.All);
            _draft.DropResult();
        }

        return true;
    }

    /// <param name="replaced">The version of the own object, if it was not read.</param>
    private void Accept(IActorContext context, WriteStage stage, ulong? replaced = null)
    {
        if (!_draft.Result!.IsChanged)
            _draft.Result.WriteBack(context, _requests.All);
        if (!Quorum.CanBeReachedWithout(_view.Unreachable))
        {
            Fail(context, _election.IsHandingOver ? null : OrderErrors.NoMajority());
        }
        else if (_view.Loop.Full.RefusalOf(context, _view, Quorum, _election.Term) is { } full && _draft.NeedsSpace)
        {
            RefuseForSpace(context, full);
        }
        else
        {
            ReadOnlyMemory<byte> change = _draft.Propose(context);
            Enter(stage);
            _accepts.Add(_draft.Result.IsChanged);
            Open(context, VoteKind.Accept, change, replaced ?? _draft.StartVersion).AskAll(context, _draft.Result);
            if (Round.Overlaps)
                _accepts.Overlap();
        }
    }

    private void RepeatAccept(IActorContext context, bool usesReserve = false)
    {
        _accepts.Repeat();
        Open(context, VoteKind.Accept, Round.Object).AskSelf(context, usesReserve);
    }

    private void Enter(WriteStage stage)
    {
        Invariant.Require(stage > _stage, "a write passes its stages in their order", (_stage, stage));
        _stage = stage;
    }

    private VoteRound Open(IActorContext context, VoteKind kind, ReadOnlyMemory<byte> bytes, ulong includes = VersionHash.Absent)
    {
        Invariant.Require(IsReading == (kind == VoteKind.Read), "no read follows an accept", _stage);
        _view.Loop.ByRound.Remove(Round.Ticket);
        Round.Open(_view, kind, new(_queue.Key, bytes, includes, (uint)_election.Term, _view.NextRound(context)), context.Now);
        _view.Loop.ByRound.Add(Round.Ticket, this);
        return Round;
    }

    private void OnOwnRefusal(IActorContext context, RegisterOutcome outcome)
    {
        if (outcome == RegisterOutcome.Unsure && !IsRetired)
        {
            if (!IsReading)
                _accepts.Repeat(); // The round asks again.
            return;
        }

        // A later term may have come while the accept was written. After any other refusal nothing was stored here.
        if (_accepts.HaveOverlapped && outcome != RegisterOutcome.Unsure)
            _election.OnOwnWriteLost(context);
        if (!IsReading && outcome != RegisterOutcome.Outbid)
            _accepts.Withdraw();
        KvError? error = _election.OnOwnRefusal(context, outcome);
        if (error is not { Code: KvErrorCode.InsufficientStorage })
            Fail(context, error);
        else if (MayUseReserve)
            RepeatAccept(context, usesReserve: true);
        else
            RefuseForSpace(context, error);
    }

    // A read or a delete must not fail because it has waited beside a write that needs space.
    private void RefuseForSpace(IActorContext context, KvError error)
    {
        if (_requests.All.Count > 1 && !MayAppear)
            _queue.Separate(_requests.All);
        Fail(context, error);
    }

    private void Complete(IActorContext context)
    {
        _requests.Answer(context, _sequencer, _draft.Result!);
        _sequencer.End(context, _queue);
    }
}
