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
internal sealed class OrderedWrite
{
    // The wait for the last owners, whose answers can save a write.
    private static readonly TimeSpan ReadPatience = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan AsidePause = TimeSpan.FromSeconds(5);

    private readonly List<OrderRequest> _requests = new(capacity: 1);
    private readonly OperationBatch _reusedBatch = new();
    private VotesCounted? _counted;
    private PartitionView _view = null!;
    private Election _election = null!;
    private Sequencer _sequencer = null!;
    private KeyQueue _queue = null!;
    private SiblingSet _start = SiblingSet.Empty;
    private OperationBatch? _batch;
    private long _nowMillis;
    private int _accepts;
    private bool _hasChanged;
    private bool _hasRead;
    private bool _hasOverlapped;
    private bool _hasMissedWrites;
    private TimeSpan _openedAt;

    public VoteRound Round { get; } = new();

    public ulong Partition { get; private set; }

    private JointQuorum Quorum => _view.QuorumOf(_requests[0].W);

    private bool MayAppear => _accepts > 0 && _hasChanged && !IsRetired;

    // The bucket was emptied. The operations come again, and then run in its new generation.
    private bool IsRetired => _view.Ring.Buckets.IsRetired(_queue.Key);

    /// <summary>Takes the next operations of a queue.</summary>
    public void Take(IActorContext context, PartitionView view, Election election, Sequencer sequencer, KeyQueue queue)
    {
        (_view, _election, _sequencer, _queue, Partition) = (view, election, sequencer, queue, context.Self.Number);
        (_accepts, _hasChanged, _hasRead, _hasOverlapped, _hasMissedWrites) = (0, false, false, false, false);
        queue.TakeBatch(_requests);
    }

    /// <summary>Releases the values of a write that has ended.</summary>
    public void Clear()
    {
        _start = SiblingSet.Empty;
        _requests.Clear();
        _reusedBatch.Clear();
        Round.Clear();
    }

    public void Begin(IActorContext context)
    {
        (_start, _batch) = (SiblingSet.Empty, null);
        if (_requests[0].Operation is { Overwrites: true } and not KeyAccess
            && _view.Acceptor.PeekReplaceable(context, _queue.Key, _election.Term, _view.Ring.Epoch) is { } replaced
            && TryWriteUnread(context, replaced))
            return;
        if (_view.Acceptor.Peek(context, _queue.Key, _election.Term, _view.Ring.Epoch) is not { } own)
        {
            Open(context, VoteKind.Read, default).AskSelf(context);
            return;
        }

        _start = own;
        if (TryWriteUnread(context))
            return;
        var vote = new OrderVoteResponse(Ticket: 0, RegisterOutcome.Granted, _election.Term) { Version = VersionHash.Of(own) };
        Open(context, VoteKind.Read, default).Count(context, _view.OwnRank, vote);
        AskOthers(context);
    }

    public void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        int rank = PartitionView.RankOf(vote.Ticket);
        if (rank >= _view.Owners.Count || (Round.Granted & (1u << rank)) != 0)
            return;
        if (!PageStore.TryOpen(context, _queue.Key, vote.Object, out SiblingSet held))
        {
            CatchUp(context, _view.Owners[rank], vote);
            return;
        }

        Round.Count(context, rank, vote);
        if (vote.Outcome == RegisterOutcome.Outbid)
            _election.OnOutbid(context, vote.Promised);
        if (vote.Outcome == RegisterOutcome.DiskFull && rank != _view.OwnRank)
            _view.Full.Note(_view.Owners[rank], context.Now);
        if (vote.Outcome == RegisterOutcome.Granted && !vote.Object.IsEmpty)
            Learn(held, isOwn: rank == _view.OwnRank);

        // An owner may have voted, lost its copy, and found none here. So the votes that came before the own one are asked for again.
        if (rank != _view.OwnRank)
            Continue(context);
        else if (Round.Overlaps && vote is { Outcome: RegisterOutcome.Granted, WasMissed: true } or { Outcome: RegisterOutcome.Unsure })
            Open(context, VoteKind.Accept, Round.Object).AskSelf(context);
        else if (vote.Outcome != RegisterOutcome.Granted)
            OnOwnRefusal(context, vote.Outcome);
        else if (Round.Kind == VoteKind.Accept || !TryWriteUnread(context))
            AskOthers(context);
    }

    /// <summary>Counts a vote of a batch. The partition's actor runs only if that may decide the write.</summary>
    public void OnGranted(IActorContext context, int rank)
    {
        if (!Round.Overlaps)
            return;
        Round.Grant(rank);
        if (Round.HasOwnVote && (Round.Failed != 0 || Quorum.IsReachedBy(Round.Granted)))
            context.Deliver(new Address(context.Self.Node, ActorRole.Order, Partition), _counted ??= new VotesCounted(this));
    }

    public void OnView(IActorContext context, bool isNewRing)
    {
        if (_view.OwnRank < 0 || IsRetired)
            Fail(context, error: null);
        else if (!isNewRing)
            Continue(context);
        else if (Round.Kind == VoteKind.Read)
            Begin(context);
        else
            Open(context, VoteKind.Accept, Round.Object).AskSelf(context);
    }

    public void OnTick(IActorContext context)
    {
        // A disk that hangs refuses nothing, and pre-votes do not need it.
        if (!Round.HasOwnVote && context.Now - _openedAt > _view.Gateway.Timeout * 0.75)
            _election.TryStepAside(context, context.Now + AsidePause);
        if (!TryDropLate(context))
            return;
        Round.OnTick(context);
        Continue(context);
    }

    /// <param name="error">For operations that have had no effect; null sends them to the next primary.</param>
    public void Fail(IActorContext context, KvError? error)
    {
        error = MayAppear ? OrderErrors.NotConfirmed(context.Self.Node.Name) : error;
        foreach (OrderRequest request in _requests)
            _sequencer.Answer(context, request, error);
        _sequencer.End(context, _queue);
    }

    // The vote counts when it arrives again, with the own replica's merge in place of its object.
    private void CatchUp(IActorContext context, NodeId owner, OrderVoteResponse vote) =>
        MergeCoordinator.CatchUp(context, _queue.Key, vote.Object, owner, _view.Ring.Epoch, merged => merged is { } bytes
            ? vote with { Object = bytes }
            : new OrderVoteResponse(vote.Ticket, RegisterOutcome.Unsure, vote.Promised));

    private void Learn(SiblingSet held, bool isOwn)
    {
        if (Round.Kind == VoteKind.Read)
            (_start, _batch) = (isOwn ? held : _start.Merge(held), null);
        else if (!_hasRead)
            (_start, _hasMissedWrites) = (Layers.WithUnorderedOf(_start, held), _hasMissedWrites || !isOwn);
    }

    // A write with a condition reads first: it could be refused in step 3, after readers have seen it.
    private bool TryWriteUnread(IActorContext context, ulong? replaced = null)
    {
        if (_requests.TrueForAll(static one => one.Operation is KeyAccess { Mode: AccessMode.OwnCopy }))
        {
            if (TryRun(context, isCurrent: true))
                Complete(context);
            return true;
        }

        bool isCurrent = OrderBallot.TermOf(_start.Ballot) == _election.Term;
        if (_requests.Exists(static one =>
            one.Operation is not (CommandOperation or { Overwrites: true } or KeyAccess { Mode: < AccessMode.ReadFirst }))
            || !(isCurrent || _requests[0].Operation.Overwrites))
            return false;
        if (!TryRun(context, isCurrent))
            return true;
        if (_batch!.IsChanged)
            Accept(context, replaced);
        else if (!isCurrent)
            _batch = null;
        return _batch is { IsChanged: true };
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
        bool isRead = Round.Kind == VoteKind.Read;
        if (Quorum.IsReachedBy(Round.Granted) && (!isRead || Round.HasReadAll))
        {
            _election.Confirm(Round.AskedAt);
            if (isRead)
                OnRead(context);
            else
                OnAccepted(context);
        }
        else if (Round.IsComplete || !Round.CanReach(Quorum))
        {
            // This owner cannot catch up while a link is cut. Another one may reach enough complete copies.
            if (isRead && Round.IsOwnCopyRefilling && _view.Unreachable != 0 && Quorum.IsReachedBy(Round.Granted))
                _election.TryStepAside(context, context.Now + AsidePause);
            Fail(context, Round.IsOutbid || _election.IsHandingOver ? null : OrderErrors.NoMajority());
        }
    }

    private void OnRead(IActorContext context)
    {
        _hasRead = true;
        if (_batch is null && !TryRun(context, isCurrent: true))
            return;

        // An owner that has not answered may have the write of a deposed primary. It loses only against a ballot of this term.
        bool isFenced = Round.Granted == _view.All || OrderBallot.TermOf(_start.Ballot) == _election.Term
            || (_start.Ballot == 0 && _requests.TrueForAll(static one => one.Operation is CommandOperation { IsRead: true }));
        if (!_batch!.IsChanged && isFenced && Round.IsOnMajority(VersionHash.Of(_start)))
            Complete(context);
        else if (_batch.IsChanged || Round.IsComplete || context.Now - Round.AskedAt > ReadPatience)
            Accept(context);
    }

    private void OnAccepted(IActorContext context)
    {
        // A client has read the result and built on it. A second run would count twice.
        if (!_hasMissedWrites || Layers.HasRemovedAfter(_start.Ballot, _batch!.Set, _start))
        {
            _sequencer.Spread(context, Round, _batch!);
            Complete(context);
            return;
        }

        (_hasRead, _hasMissedWrites) = (true, false);
        bool isCurrent = OrderBallot.TermOf(_start.Ballot) == _election.Term;
        if (!TryRun(context, isCurrent))
            return;
        if (_batch!.Results.Count == _requests.Count && (isCurrent || _batch.IsChanged))
            Accept(context);
        else
            Fail(context, error: null);
    }

    /// <param name="isCurrent">False when the start may lack committed writes, so that only an overwrite may follow it.</param>
    /// <returns>False when the write has ended.</returns>
    private bool TryRun(IActorContext context, bool isCurrent)
    {
        ulong latest = OrderBallot.LatestOf(_start.Seen);
        if (_election.IsBehind(latest))
        {
            _election.OnOutbid(context, OrderBallot.TermOf(latest));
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
        _batch = _reusedBatch.Begin(_view, _election, _start, _nowMillis, CommandOperation.ReadBytesMax);
        if (!_start.IsPaged || _accepts > 0)
            _batch.Run(context, _requests, isCurrent, takesAll: _accepts > 0);
        else if (!TryRunWarm(context, isCurrent))
            return false;
        if (_accepts == 0 && _batch.IsFull)
            _queue.TakeBack(_requests, _batch.Results.Count);
        return true;
    }

    // At a cold page the operations return to their queue, and a new write runs them once the page is read.
    private bool TryRunWarm(IActorContext context, bool isCurrent)
    {
        if (_queue.TryRunWarm(context, () => PageStore.Prepare(_batch!.Run(context, _requests, isCurrent, takesAll: false).Set)))
            return true;
        _queue.TakeBack(_requests, kept: 0);
        _sequencer.End(context, _queue);
        return false;
    }

    // Operations that were staged stay together. Their own nodes answer the late ones.
    private bool TryDropLate(IActorContext context)
    {
        int late = 0;
        foreach (OrderRequest request in _requests)
            late += context.Now >= request.Deadline ? 1 : 0;
        if (late == _requests.Count)
        {
            Fail(context, OrderErrors.NotBegun());
            return false;
        }

        if (late > 0 && _accepts == 0)
        {
            _sequencer.DropLate(context, _requests);
            _batch = null;
        }

        return true;
    }

    /// <param name="replaced">The version of the own object, if it was not read.</param>
    private void Accept(IActorContext context, ulong? replaced = null)
    {
        if (!_batch!.IsChanged)
            _batch.WriteBack(context, _requests);
        IReadOnlySet<NodeId> full = _view.Full.At(context.Now);
        if (!Quorum.CanBeReachedWithout(_view.Unreachable))
        {
            Fail(context, _election.IsHandingOver ? null : OrderErrors.NoMajority());
        }
        else if (!Quorum.CanBeReachedWithout(_view.Unreachable | _view.RanksOf(full))
            && WriteTraits.NeedsSpace(_queue.Key, _start, _batch.Set))
        {
            Fail(context, ReplicaErrors.InsufficientStorage([.. full.Order().Select(static node => node.Name)]));
        }
        else
        {
            _hasChanged |= _batch.IsChanged;
            ReadOnlyMemory<byte> change = _batch.Lone.IsEmpty ? PageStore.Propose(context, _queue.Key, _start, _batch.Set) : _batch.Lone;
            Open(context, VoteKind.Accept, change, replaced ?? (_start.IsPaged ? 0 : VersionHash.Of(_start)));
            Round.AskAll(context, _batch);
            _hasOverlapped |= Round.Overlaps;
        }
    }

    private VoteRound Open(IActorContext context, VoteKind kind, ReadOnlyMemory<byte> bytes, ulong includes = VersionHash.Absent)
    {
        _view.Loop.ByRound.Remove(Round.Ticket);
        _openedAt = context.Now;
        _accepts += kind == VoteKind.Accept ? 1 : 0;
        Round.Open(_view, kind, new(_queue.Key, bytes, includes, (uint)_election.Term, _view.NextRound(context)));
        _view.Loop.ByRound.Add(Round.Ticket, this);
        return Round;
    }

    private void OnOwnRefusal(IActorContext context, RegisterOutcome outcome)
    {
        bool isAccept = Round.Kind == VoteKind.Accept;
        if (outcome == RegisterOutcome.Unsure && !IsRetired)
        {
            _accepts += isAccept ? 1 : 0; // The round repeats it.
            return;
        }

        // A later term may have come while the accept was written. After any other refusal nothing was stored here.
        if (_hasOverlapped && outcome != RegisterOutcome.Unsure)
            _election.OnOwnWriteLost(context);
        _accepts -= isAccept && !_hasOverlapped && outcome != RegisterOutcome.Outbid ? 1 : 0;
        string self = context.Self.Node.Name;
        Fail(context, outcome switch
        {
            RegisterOutcome.Outbid or RegisterOutcome.Unsure => null,
            RegisterOutcome.Busy => ReplicaErrors.Busy(self),
            _ when _election.TryStepAside(context, context.Now + AsidePause) => null,
            RegisterOutcome.DiskFull => ReplicaErrors.DiskNearlyFull(self),
            _ => StrongErrors.CannotVote(self),
        });
    }

    private void Complete(IActorContext context)
    {
        for (int index = 0; index < _requests.Count; index++)
            _sequencer.Answer(context, _requests[index], _batch!.CommittedResultOf(index, _requests[index]));
        _sequencer.End(context, _queue);
    }
}
