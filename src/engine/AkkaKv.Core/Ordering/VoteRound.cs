using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>One request to the owners of a key, and their votes. Sets of owners are masks of their ranks.</summary>
internal sealed class VoteRound
{
    private PartitionView _view = null!;
    private Stage _stage;
    private Accept _request;
    private long _epoch;
    private VoteTally _votes;
    private VoteRetries _retries;

    // What the owners have reported with their votes on a read.
    private uint _refilling;
    private ulong[]? _versions;

    private enum Stage
    {
        /// <summary>There is no request, and the ticket is 0.</summary>
        Closed,

        /// <summary>No other owner has the request.</summary>
        AskingSelf,

        /// <summary>The own replica has granted the request, and then the others were asked.</summary>
        AskingOthers,

        /// <summary>The others were asked for an accept that the own replica had only staged. Their votes may precede its own.</summary>
        AskingAll,
    }

    public VoteKind Kind { get; private set; }

    public Accept Request => _request;

    public StoreKey Key => _request.Key;

    public ReadOnlyMemory<byte> Object => _request.Object;

    /// <summary>0 before the first request.</summary>
    public ulong Ticket => _request.Ticket;

    /// <summary>When the request went to the own replica; from <see cref="HasAskedOthers"/> on, to the others.</summary>
    public TimeSpan AskedAt { get; private set; }

    public bool HasAskedOthers => _stage is Stage.AskingOthers or Stage.AskingAll;

    public bool HasOwnVote => _votes.HasGrantOf(_view.OwnRank);

    /// <inheritdoc cref="Stage.AskingAll"/>
    public bool Overlaps => _stage == Stage.AskingAll;

    public uint Granted => _votes.Granted;

    /// <summary>The owners that will not vote.</summary>
    public uint Failed => _votes.Failed(_view.Unreachable);

    /// <summary>The reason of the refusals that matters most: a later term, then a full store. Null without these.</summary>
    public RegisterOutcome? Refusal { get; private set; }

    /// <inheritdoc cref="OrderVoteRequest.UsesReserve"/>
    public bool UsesReserve { get; private set; }

    public bool IsComplete => (Granted | Failed) == _view.All;

    /// <summary>The owners that have answered a read hold every committed write between them.</summary>
    public bool HasReadAll => Granted == _view.All || _view.Owners.Majorities.IsReachedBy(Granted & ~_refilling);

    public bool IsOwnCopyRefilling => (_refilling & (1u << _view.OwnRank)) != 0;

    /// <summary>Forgets the previous request and its votes.</summary>
    /// <param name="request">A read has no object.</param>
    public void Open(PartitionView view, VoteKind kind, in Accept request, TimeSpan now)
    {
        Invariant.Require(request.Object.IsEmpty == (kind == VoteKind.Read), "only an accept has an object", kind);
        (_stage, _view, Kind, _request, _epoch, AskedAt) = (Stage.AskingSelf, view, kind, request, view.Ring.Epoch, now);
        (_votes, _retries, _refilling, _versions, Refusal, UsesReserve) = (default, default, 0, null, null, false);
    }

    public void Clear() => (_stage, _request) = (Stage.Closed, default);

    /// <summary>The message for the first rank.</summary>
    public OrderVoteRequest RequestOf(IActorContext context) => new(Key, Kind, _request.Term, Object, Ticket, context.Self, _epoch)
    {
        KnownVersion = _request.Includes,
        UsesReserve = UsesReserve,
    };

    public void AskSelf(IActorContext context, bool usesReserve = false)
    {
        UsesReserve = usesReserve;
        _view.Ask(context, 1u << _view.OwnRank, RequestOf(context));
    }

    /// <summary>Asks the own replica, and the others too if that stages the object at once. Then all owners sync together.</summary>
    public void AskAll(IActorContext context, OperationBatch written)
    {
        if (_view.TryAskInBatches(context, _request, written.Lone.IsEmpty ? written.Set : null))
        {
            Enter(context, Stage.AskingAll);
            return;
        }

        OrderVoteRequest own = RequestOf(context) with { Ticket = Ticket + (ulong)_view.OwnRank, Decoded = written.Set };
        context.Deliver(context.Self with { Role = ActorRole.Replica }, own);
        if (!_view.Acceptor.IsStaging(Key, written.Set))
            return;
        Enter(context, Stage.AskingAll);
        _view.Ask(context, ~(1u << _view.OwnRank), RequestOf(context));
    }

    /// <summary>Follows the own vote. It does nothing if the others have the request already.</summary>
    public void AskOthers(IActorContext context)
    {
        Invariant.Require(HasOwnVote, "the own replica votes first", _stage);
        if (Overlaps)
            return;
        if (_versions is not null)
            _request = _request with { Includes = _versions[_view.OwnRank] };
        Enter(context, Stage.AskingOthers);
        _view.Ask(context, ~Granted, RequestOf(context));
    }

    /// <summary>False for a repeated vote, and for a rank that a peer has made up.</summary>
    public bool Awaits(int rank) => rank < _view.Owners.Count && !_votes.HasGrantOf(rank);

    public bool HasWon(JointQuorum quorum) => _votes.HasWon(quorum);

    public bool HasLost(JointQuorum quorum) => _votes.HasLost(quorum, _view.Unreachable);

    public void Grant(int rank) => _votes.Grant(rank);

    public void Count(IActorContext context, int rank, OrderVoteResponse vote)
    {
        Invariant.Require(_stage != Stage.Closed, "a vote belongs to a request", vote.Ticket);
        if (vote.Outcome == RegisterOutcome.Outbid || (vote.Outcome == RegisterOutcome.DiskFull && Refusal is null))
            Refusal = vote.Outcome;
        switch (vote.Outcome)
        {
            case RegisterOutcome.Granted: _votes.Grant(rank); break;
            case RegisterOutcome.Busy or RegisterOutcome.Unsure: _retries.OnBusy(rank, context.Now); return;
            default: _votes.Refuse(rank); return;
        }

        _refilling |= vote.IsRefilling ? 1u << rank : 0;
        if (Kind == VoteKind.Read)
            (_versions ??= new ulong[_view.Owners.Count])[rank] = vote.Version;
    }

    /// <summary>True when the quorum has answered a read with this version.</summary>
    public bool IsOn(JointQuorum quorum, ulong version)
    {
        uint same = 0;
        for (int rank = 0; rank < _view.Owners.Count; rank++)
            same |= _versions![rank] == version ? 1u << rank : 0;
        return quorum.IsReachedBy(same & Granted);
    }

    public void OnTick(IActorContext context)
    {
        if ((_retries.TakeDue(context.Now) & ~Granted & ~_votes.Failed()) is not 0 and var again)
            _view.Ask(context, again, RequestOf(context));
    }

    private void Enter(IActorContext context, Stage stage)
    {
        Invariant.Require(_stage == Stage.AskingSelf, "a round goes to the other owners once", _stage);
        (_stage, AskedAt) = (stage, context.Now);
        _retries.Start(context.Now);
    }
}
