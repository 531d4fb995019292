using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Commits the operations of one key that have waited together. See ADR 84.</summary>
/// <remarks>
/// 1. It reads the own replica. A ballot of this term there follows all committed writes. Otherwise it reads a majority too, unless the
///    first operation overwrites the key.
/// 2. It runs the operations. The own replica stages the result, and then all owners sync it. The own vote is always needed.
/// 3. If one of them has an unordered write that was not read, the operations run once more, under a later ballot.
/// Operations that change nothing need the read of a majority instead. They write back what a deposed primary could still change.
/// </remarks>
internal sealed class OrderedWrite(
    PartitionView view, Election election, Sequencer sequencer, KeyQueue queue, List<OrderRequest> requests)
{
    // The wait for the last owners, whose answers can save a write.
    private static readonly TimeSpan ReadPatience = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan BadDiskPause = TimeSpan.FromSeconds(5);

    private SiblingSet _start = SiblingSet.Empty;
    private SiblingSet _written = SiblingSet.Empty;
    private OperationBatch? _batch;
    private long _nowMillis;
    private int _accepts;
    private bool _hasChanged;
    private bool _hasRead;
    private bool _hasOverlapped;
    private bool _hasMissedWrites;
    private TimeSpan _openedAt;

    public VoteRound Round { get; private set; } = null!;

    private JointQuorum Quorum => view.QuorumOf(requests[0].W);

    private bool MayAppear => _accepts > 0 && _hasChanged && !IsRetired;

    // The bucket was emptied. The operations come again, and then run in its new generation.
    private bool IsRetired => view.Ring.Buckets.IsRetired(queue.Key);

    public void Begin(IActorContext context)
    {
        (_start, _batch) = (SiblingSet.Empty, null);
        if (view.Acceptor.Peek(context, queue.Key, election.Term, view.Ring.Epoch) is not { } own)
        {
            Open(context, VoteKind.Read, default).AskSelf(context);
            return;
        }

        _start = own;
        if (TryWriteUnread(context))
            return;
        var vote = new OrderVoteResponse(Ticket: 0, RegisterOutcome.Granted, election.Term) { Version = VersionHash.Of(own) };
        Open(context, VoteKind.Read, default).Count(context, view.OwnRank, vote);
        AskOthers(context);
    }

    public void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        int rank = PartitionView.RankOf(vote.Ticket);
        if (rank >= view.Owners.Count || (Round.Granted & (1u << rank)) != 0)
            return;
        if (!PageStore.TryOpen(context, queue.Key, vote.Object, out SiblingSet held))
        {
            CatchUp(context, view.Owners[rank], vote);
            return;
        }

        Round.Count(context, rank, vote);
        if (vote.Outcome == RegisterOutcome.Outbid)
            election.OnOutbid(context, vote.Promised);
        if (vote.Outcome == RegisterOutcome.DiskFull && rank != view.OwnRank)
            view.Full.Note(view.Owners[rank], context.Now);
        if (vote.Outcome == RegisterOutcome.Granted && !vote.Object.IsEmpty)
            Learn(held, isOwn: rank == view.OwnRank);

        // An owner may have voted, lost its copy, and found none here. So the votes that came before the own one are asked for again.
        if (rank != view.OwnRank)
            Continue(context);
        else if (Round.Overlaps && vote is { Outcome: RegisterOutcome.Granted, WasMissed: true } or { Outcome: RegisterOutcome.Unsure })
            Open(context, VoteKind.Accept, Round.Request.Object).AskSelf(context);
        else if (vote.Outcome != RegisterOutcome.Granted)
            OnOwnRefusal(context, vote.Outcome);
        else if (Round.Request.Kind == VoteKind.Accept || !TryWriteUnread(context))
            AskOthers(context);
    }

    public void OnView(IActorContext context, bool isNewRing)
    {
        if (view.OwnRank < 0 || IsRetired)
            Fail(context, error: null);
        else if (!isNewRing)
            Continue(context);
        else if (Round.Request.Kind == VoteKind.Read)
            Begin(context);
        else
            Open(context, VoteKind.Accept, Round.Request.Object).AskSelf(context);
    }

    public void OnTick(IActorContext context)
    {
        // A disk that hangs refuses nothing, and pre-votes do not need it.
        if (!Round.HasOwnVote && context.Now - _openedAt > view.Gateway.Timeout * 0.75)
            election.TryStepAside(context, context.Now + BadDiskPause);
        if (!TryDropLate(context))
            return;
        Round.OnTick(context);
        Continue(context);
    }

    /// <param name="error">For operations that have had no effect; null sends them to the next primary.</param>
    public void Fail(IActorContext context, KvError? error)
    {
        error = MayAppear ? OrderErrors.NotConfirmed(context.Self.Node.Name) : error;
        foreach (OrderRequest request in requests)
            sequencer.Answer(context, request, error);
        sequencer.End(context, queue);
    }

    // The vote counts when it arrives again, with the own replica's merge in place of its object.
    private void CatchUp(IActorContext context, NodeId owner, OrderVoteResponse vote) =>
        MergeCoordinator.CatchUp(context, queue.Key, vote.Object, owner, view.Ring.Epoch, merged => merged is { } bytes
            ? vote with { Object = bytes }
            : new OrderVoteResponse(vote.Ticket, RegisterOutcome.Unsure, vote.Promised));

    private void Learn(SiblingSet held, bool isOwn)
    {
        if (Round.Request.Kind == VoteKind.Read)
            (_start, _batch) = (isOwn ? held : _start.Merge(held), null);
        else if (!_hasRead)
            (_start, _hasMissedWrites) = (Layers.WithUnorderedOf(_start, held), _hasMissedWrites || !isOwn);
    }

    // A write with a condition reads first: it could be refused in step 3, after readers have seen it.
    private bool TryWriteUnread(IActorContext context)
    {
        if (requests.TrueForAll(static one => one.Operation is KeyAccess { Mode: AccessMode.OwnCopy }))
        {
            if (TryRun(context, isCurrent: true))
                Complete(context);
            return true;
        }

        bool isCurrent = OrderBallot.TermOf(_start.Ballot) == election.Term;
        if (requests.Exists(static one =>
            one.Operation is not (CommandOperation or { Overwrites: true } or KeyAccess { Mode: < AccessMode.ReadFirst }))
            || !(isCurrent || requests[0].Operation.Overwrites))
            return false;
        if (!TryRun(context, isCurrent))
            return true;
        if (_batch!.IsChanged)
            Accept(context);
        else if (!isCurrent)
            _batch = null;
        return _batch is { IsChanged: true };
    }

    private void AskOthers(IActorContext context)
    {
        Round.AskOthers(context);
        Continue(context);
    }

    private void Continue(IActorContext context)
    {
        if (!Round.HasOwnVote)
            return;
        bool isRead = Round.Request.Kind == VoteKind.Read;
        if (Quorum.IsReachedBy(Round.Granted) && (!isRead || Round.HasReadAll))
        {
            election.Confirm(Round.AskedAt);
            if (isRead)
                OnRead(context);
            else
                OnAccepted(context);
        }
        else if (Round.IsComplete || !Round.CanReach(Quorum))
        {
            Fail(context, Round.IsOutbid || election.IsHandingOver ? null : OrderErrors.NoMajority());
        }
    }

    private void OnRead(IActorContext context)
    {
        _hasRead = true;
        if (_batch is null && !TryRun(context, isCurrent: true))
            return;

        // An owner that has not answered may have the write of a deposed primary. It loses only against a ballot of this term.
        bool isFenced = Round.Granted == view.All || OrderBallot.TermOf(_start.Ballot) == election.Term
            || requests.TrueForAll(static one => one.Operation is CommandOperation { IsRead: true });
        if (!_batch!.IsChanged && isFenced && Round.IsOnMajority(VersionHash.Of(_start)))
            Complete(context);
        else if (_batch.IsChanged || Round.IsComplete || context.Now - Round.AskedAt > ReadPatience)
            Accept(context);
    }

    private void OnAccepted(IActorContext context)
    {
        // A client has read the result and built on it. A second run would count twice.
        if (!_hasMissedWrites || Layers.HasRemovedAfter(_start.Ballot, _written, _start))
        {
            sequencer.Spread(context, Round, _written);
            Complete(context);
            return;
        }

        (_hasRead, _hasMissedWrites) = (true, false);
        bool isCurrent = OrderBallot.TermOf(_start.Ballot) == election.Term;
        if (!TryRun(context, isCurrent))
            return;
        if (_batch!.Results.Count == requests.Count && (isCurrent || _batch.IsChanged))
            Accept(context);
        else
            Fail(context, error: null);
    }

    /// <param name="isCurrent">False when the start may lack committed writes, so that only an overwrite may follow it.</param>
    /// <returns>False when the write has ended.</returns>
    private bool TryRun(IActorContext context, bool isCurrent)
    {
        ulong latest = OrderBallot.LatestOf(_start.Seen);
        if (election.IsBehind(latest))
        {
            election.OnOutbid(context, OrderBallot.TermOf(latest));
            Fail(context, error: null);
            return false;
        }

        if (!_start.Seen.HasRoomFor(OrderBallot.Writer, VersionVector.WritersMax))
        {
            Fail(context, ReplicaErrors.TooManyWriters(context.Self.Node.Name, VersionVector.WritersOfWritesMax));
            return false;
        }

        if (!TryDropLate(context))
            return false;
        _nowMillis = _accepts == 0 ? context.ClusterNow.ToUnixTimeMilliseconds() : _nowMillis;
        _batch = new OperationBatch(view, election, _start, _nowMillis) { ReadBytesMax = CommandOperation.ReadBytesMax };
        while (_batch.Results.Count < requests.Count && (_accepts > 0 || !_batch.IsFull)
            && (isCurrent || _batch.IsChanged || requests[_batch.Results.Count].Operation.Overwrites))
            _batch.RunNext(context, requests);
        if (_accepts == 0 && _batch.IsFull)
            queue.TakeBack(requests, _batch.Results.Count);
        return true;
    }

    // Operations that were staged stay together. Their own nodes answer the late ones.
    private bool TryDropLate(IActorContext context)
    {
        int late = 0;
        foreach (OrderRequest request in requests)
            late += context.Now >= request.Deadline ? 1 : 0;
        if (late == requests.Count)
        {
            Fail(context, OrderErrors.NotBegun());
            return false;
        }

        if (late > 0 && _accepts == 0)
        {
            sequencer.DropLate(context, requests);
            _batch = null;
        }

        return true;
    }

    private void Accept(IActorContext context)
    {
        _written = _batch!.IsChanged ? _batch.Set : Layers.WrittenBack(_start, election.NextBallot(context), TombstoneOfWriteBack());
        IReadOnlySet<NodeId> full = view.Full.At(context.Now);
        if (!Quorum.CanBeReachedWithout(view.Unreachable))
        {
            Fail(context, election.IsHandingOver ? null : OrderErrors.NoMajority());
        }
        else if (!Quorum.CanBeReachedWithout(view.Unreachable | view.RanksOf(full)) && WriteTraits.NeedsSpace(queue.Key, _start, _written))
        {
            Fail(context, ReplicaErrors.InsufficientStorage([.. full.Order().Select(static node => node.Name)]));
        }
        else
        {
            _hasChanged |= _batch.IsChanged;
            ReadOnlyMemory<byte> change = PageStore.Propose(context, queue.Key, _start, _written);
            Open(context, VoteKind.Accept, change, _start.IsPaged ? 0 : VersionHash.Of(_start));
            Round.AskAll(context, _written);
            _hasOverlapped |= Round.Overlaps;
        }
    }

    // Only a delete outranks a value that was set without a majority. Any other command has merely found nothing.
    private ValueContent TombstoneOfWriteBack() => new(default, null, _nowMillis, IsTombstone: true)
    {
        Yields = !requests.Exists(static one => one.Operation is CommandOperation { Deletes: true }),
    };

    private VoteRound Open(IActorContext context, VoteKind kind, ReadOnlyMemory<byte> bytes, ulong includes = VersionHash.Absent)
    {
        VoteRound? before = Round;
        _openedAt = context.Now;
        _accepts += kind == VoteKind.Accept ? 1 : 0;
        Round = new VoteRound(view, new(queue.Key, kind, election.Term, bytes, view.NextRound(context), context.Self, view.Ring.Epoch)
        {
            KnownVersion = includes,
        });
        sequencer.Track(this, before);
        return Round;
    }

    private void OnOwnRefusal(IActorContext context, RegisterOutcome outcome)
    {
        bool isAccept = Round.Request.Kind == VoteKind.Accept;
        if (outcome == RegisterOutcome.Unsure && !IsRetired)
        {
            _accepts += isAccept ? 1 : 0; // The round repeats it.
            return;
        }

        // A later term may have come while the accept was written. After any other refusal nothing was stored here.
        if (_hasOverlapped && outcome != RegisterOutcome.Unsure)
            election.OnOwnWriteLost(context);
        _accepts -= isAccept && !_hasOverlapped && outcome != RegisterOutcome.Outbid ? 1 : 0;
        string self = context.Self.Node.Name;
        Fail(context, outcome switch
        {
            RegisterOutcome.Outbid or RegisterOutcome.Unsure => null,
            RegisterOutcome.Busy => ReplicaErrors.Busy(self),
            _ when election.TryStepAside(context, context.Now + BadDiskPause) => null,
            RegisterOutcome.DiskFull => ReplicaErrors.DiskNearlyFull(self),
            _ => StrongErrors.CannotVote(self),
        });
    }

    private void Complete(IActorContext context)
    {
        for (int index = 0; index < requests.Count; index++)
            sequencer.Answer(context, requests[index], _batch!.Results[index]);
        sequencer.End(context, queue);
    }
}
