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

/// <summary>Plain votes have not committed a write of a batch. Sent only within a node.</summary>
internal sealed record StepWriteDoubted(StepWrite Write) : Message;

/// <summary>An intent, an application or a decision in a <see cref="WriteBatches">batch</see>. It is sent once, without a queue.</summary>
/// <remarks>
/// Later operations of the key may begin before its votes. They find its object in the own replica, as after a write that has timed out.
/// Invariant: it succeeds only if the own replica has stored that object, and the term ends if it has not. So a fence that finds no intent
/// there is never wrong. See ADR 133.
/// </remarks>
internal sealed class StepWrite(Sequencer primary, OrderRequest request, KeyAccess access, OperationResult result)
{
    private static readonly KvError Changed = TransactionErrors.Conflict with { Outcome = KvOutcome.Indeterminate };

    private readonly RingSnapshot _ring = primary.View.Ring;
    private readonly uint _owners = primary.View.All;

    // They were not asked, and get hints.
    private readonly uint _absent = primary.View.Unreachable;
    private readonly int _ownRank = primary.View.OwnRank;
    private Accept _accept;
    private ulong _version;
    private VoteTally _votes;
    private Stage _stage;
    private bool _needsCheck;

    private enum Stage
    {
        /// <summary>The owners store it. The term does not end before the next stage.</summary>
        Accepting,

        /// <summary>A quorum with the own replica has voted, and the step has its result. The other owners may still vote.</summary>
        Committed,

        /// <summary>It takes no further votes.</summary>
        Closed,
    }

    public bool IsClosed => _stage == Stage.Closed;

    public StoreKey Key => request.Key;

    private PartitionView View => primary.View;

    private uint Silent => _owners & ~_votes.Granted & ~_votes.Failed(_absent);

    private bool HasOwnAnswer => (Silent & (1u << _ownRank)) == 0;

    /// <summary>Runs an access on the own copy, and sends the result to all owners.</summary>
    /// <returns>Null when nothing was sent: the key needs a read, has unordered writes, is large, or lacks its quorum.</returns>
    public static StepWrite? TryBegin(IActorContext context, Sequencer primary, OrderRequest request, KeyAccess access, ulong ticket)
    {
        (PartitionView view, Election election) = (primary.View, primary.Election);
        if (view.PeekOwnCopy(context, request.Key, access, election.Term) is not { IsPaged: false, Seen.Newest: [] or [_] } start
            || election.IsBehind(start.Ballot) || !view.QuorumOf(request).CanBeReachedWithout(view.Unreachable))
            return null;
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        var stored = new OrderedValue(view, election, request, start) { Key = request.Key, NowMillis = now };
        if (!stored.IsCurrent
            || access.Run(context, stored).ValueOrDefault is not { Value: OrderedValue { Set.IsPaged: false } after } done
            || after.Set == start)
            return null;
        ReadOnlyMemory<byte> change = PageStore.Propose(context, request.Key, start, after.Set);
        var write = new StepWrite(primary, request, access, after.Written with { Reply = TransactionCodec.Encode(done.Reply) })
        {
            _accept = new(request.Key, change, VersionHash.Of(start), (uint)election.Term, ticket),
            _version = VersionHash.Of(after.Set),
        };
        return view.TryAskInBatches(context, write._accept, after.Set) ? write : null;
    }

    public void OnGranted(IActorContext context, int rank, TimeSpan askedAt)
    {
        _votes.Grant(rank);
        Continue(context, askedAt);
    }

    /// <summary>Takes the vote of an owner that has refused it, or has had to read its own copy first.</summary>
    public void OnVote(IActorContext context, OrderVoteResponse vote, TimeSpan askedAt)
    {
        int rank = PartitionView.RankOf(vote.Ticket);
        (bool isGranted, bool isOwn) = (vote.Outcome == RegisterOutcome.Granted, rank == _ownRank);
        if (isGranted)
            _votes.Grant(rank);
        else
            _votes.Refuse(rank);
        if (isOwn && !isGranted && context.Store.VersionOf(Key) != _version)
            primary.Election.OnOwnWriteLost(context);

        // An object is an unordered write that the result lacks. After a lookup, an owner that has voted may have lost its copy.
        _needsCheck |= !vote.Object.IsEmpty || (isOwn && (!isGranted || vote.WasMissed));
        Continue(context, askedAt);
    }

    /// <summary>Its accepts or their votes may be lost. No message to the own replica is, so a slow disk gets more time.</summary>
    public void OnLate(IActorContext context, TimeSpan waited)
    {
        if (HasOwnAnswer || waited > View.Gateway.Timeout * 0.75)
            Close(context);
    }

    /// <summary>The own record is damaged, so the own vote no longer counts.</summary>
    public void OnVoteLost(IActorContext context)
    {
        if (_stage != Stage.Accepting)
            return;
        _stage = Stage.Closed;
        primary.OnBatchedEnded();
        OnChecked(context, check: null);
    }

    /// <summary>Reads a quorum in the queue of the key. That brings the object to the owners that lack it.</summary>
    public void Check(IActorContext context)
    {
        primary.OnBatchedEnded();
        if (HasOwnAnswer)
        {
            primary.Submit(context, request with { Operation = new CheckAccess(this) });
            return;
        }

        // A disk that hangs refuses nothing.
        primary.Election.TryStepAside(context);
        OnChecked(context, check: null);
    }

    private void Continue(IActorContext context, TimeSpan askedAt)
    {
        if (_stage == Stage.Accepting && HasOwnAnswer)
        {
            // The ranks are those of its ring.
            if (_needsCheck || View.Ring != _ring || _votes.HasLost(View.QuorumOf(request), View.Unreachable | _absent))
                Close(context);
            else if (_votes.HasWon(View.QuorumOf(request)))
                Commit(context, askedAt);
        }

        if (_stage == Stage.Committed && Silent == 0)
            Close(context);
    }

    private void Commit(IActorContext context, TimeSpan askedAt)
    {
        Invariant.Require(_votes.HasGrantOf(_ownRank), "a committed write is on its primary", Key);
        _stage = Stage.Committed;
        primary.Election.Confirm(askedAt);
        primary.OnBatchedEnded();
        access.End(context, (KvResult<OperationResult>)result);
    }

    private void Close(IActorContext context)
    {
        (Stage before, _stage) = (_stage, Stage.Closed);
        if (before == Stage.Accepting)
            context.Send(new Address(context.Self.Node, ActorRole.Order, (ulong)_ring.PartitionOf(Key)), new StepWriteDoubted(this));
        else if (before == Stage.Committed)
            LeaveHints(context);
    }

    // Owners may have the object, whatever has become of the check.
    private void OnChecked(IActorContext context, KvResult<OperationResult>? check)
    {
        if (check is { IsSuccess: true })
            LeaveHints(context);
        KvError? error = check is { IsSuccess: true } ? null
            : ReferenceEquals(check?.Error, Changed) ? Changed
            : OrderErrors.NotConfirmed(context.Self.Node.Name);
        access.End(context, error ?? (KvResult<OperationResult>)result);
    }

    private void LeaveHints(IActorContext context) =>
        View.Loop.Missed.Add(context, View, _ring, _accept, _votes.Failed(_absent) & ~(1u << _ownRank), Silent);

    private sealed record CheckAccess(StepWrite Write) : KeyAccess(AccessMode.ReadFirst)
    {
        public override KvResult<AccessResult> Run(IActorContext context, HeldValue stored) =>
            VersionHash.Of(((OrderedValue)stored).Set) == Write._version && context.Store.VersionOf(Write.Key) == Write._version
                ? AccessRules.Unchanged(stored)
                : Changed;

        public override void End(IActorContext context, KvResult<OperationResult>? result) => Write.OnChecked(context, result);
    }
}
