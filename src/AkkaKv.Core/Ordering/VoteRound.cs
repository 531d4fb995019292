using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>One request to the owners of a key, and their votes. Sets of owners are masks of their ranks.</summary>
/// <remarks>Reads and accepts may be repeated, so an owner that is busy, silent or has another ring is asked again.</remarks>
internal sealed class VoteRound
{
    private static readonly TimeSpan FirstPatience = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan BusyPatience = TimeSpan.FromMilliseconds(10);

    private PartitionView _view = null!;
    private Accept _request;
    private long _epoch;
    private TimeSpan _patience;
    private TimeSpan _repeatAt;
    private TimeSpan _busyUntil;
    private uint _busy;
    private uint _refilling;
    private ulong[]? _versions;

    public VoteKind Kind { get; private set; }

    public StoreKey Key => _request.Key;

    public ReadOnlyMemory<byte> Object => _request.Object;

    /// <summary>0 before the first request.</summary>
    public ulong Ticket => _request.Ticket;

    public TimeSpan AskedAt { get; private set; }

    public bool HasAskedOthers => _repeatAt != TimeSpan.MaxValue;

    public bool HasOwnVote => (Granted & (1u << _view.OwnRank)) != 0;

    /// <summary>The others were asked while the own replica was syncing.</summary>
    public bool Overlaps { get; private set; }

    public uint Granted { get; private set; }

    /// <summary>The owners that will not vote.</summary>
    public uint Failed => (Refused | _view.Unreachable) & ~Granted;

    public bool IsOutbid { get; private set; }

    public bool IsComplete => (Granted | Failed) == _view.All;

    /// <summary>The owners that have answered a read hold every committed write between them.</summary>
    public bool HasReadAll => Granted == _view.All || _view.Owners.Majorities.IsReachedBy(Granted & ~_refilling);

    public bool IsOwnCopyRefilling => (_refilling & (1u << _view.OwnRank)) != 0;

    private uint Refused { get; set; }

    /// <summary>Forgets the previous request and its votes.</summary>
    /// <param name="request">A read has no object.</param>
    public void Open(PartitionView view, VoteKind kind, in Accept request)
    {
        (_view, Kind, _request, _epoch) = (view, kind, request, view.Ring.Epoch);
        (_patience, _repeatAt, _busyUntil, AskedAt) = (FirstPatience, TimeSpan.MaxValue, default, default);
        (Granted, Refused, _busy, _refilling, _versions, Overlaps, IsOutbid) = (0, 0, 0, 0, null, false, false);
    }

    public void Clear() => _request = default;

    /// <summary>The message for the first rank.</summary>
    public OrderVoteRequest RequestOf(IActorContext context) =>
        new(Key, Kind, _request.Term, Object, Ticket, context.Self, _epoch) { KnownVersion = _request.Includes };

    public void AskSelf(IActorContext context) => _view.Ask(context, 1u << _view.OwnRank, RequestOf(context));

    /// <summary>Asks the own replica, and the others too if that stages the object at once. Then all owners sync together.</summary>
    public void AskAll(IActorContext context, OperationBatch written)
    {
        if (TryAskInBatches(context, written.Lone.IsEmpty ? written.Set : null))
            return;
        OrderVoteRequest own = RequestOf(context) with { Ticket = Ticket + (ulong)_view.OwnRank, Decoded = written.Set };
        context.Deliver(context.Self with { Role = ActorRole.Replica }, own);
        if (!_view.Acceptor.IsStaging(Key, written.Set))
            return;
        AskOthers(context);
        Overlaps = true;
    }

    public void AskOthers(IActorContext context)
    {
        if (Overlaps)
            return;
        if (_versions is not null)
            _request = _request with { Includes = _versions[_view.OwnRank] };
        (AskedAt, _repeatAt) = (context.Now, context.Now + _patience);
        _view.Ask(context, ~(Granted | (1u << _view.OwnRank)), RequestOf(context));
    }

    public bool CanReach(JointQuorum quorum) => quorum.CanBeReachedWithout(Failed);

    public void Grant(int rank) => Granted |= (1u << rank) & _view.All;

    public void Count(IActorContext context, int rank, OrderVoteResponse vote)
    {
        uint owner = 1u << rank;
        IsOutbid |= vote.Outcome == RegisterOutcome.Outbid;
        switch (vote.Outcome)
        {
            case RegisterOutcome.Granted: Granted |= owner; break;
            case RegisterOutcome.Busy or RegisterOutcome.Unsure: (_busy, _busyUntil) = (_busy | owner, context.Now + BusyPatience); return;
            default: Refused |= owner; return;
        }

        _refilling |= vote.IsRefilling ? owner : 0;
        if (Kind == VoteKind.Read)
            (_versions ??= new ulong[_view.Owners.Count])[rank] = vote.Version;
    }

    /// <summary>True when a majority has answered a read with this version.</summary>
    public bool IsOnMajority(ulong version)
    {
        uint same = 0;
        for (int rank = 0; rank < _view.Owners.Count; rank++)
            same |= _versions![rank] == version ? 1u << rank : 0;
        return _view.Owners.Majorities.IsReachedBy(same & Granted);
    }

    public void OnTick(IActorContext context)
    {
        uint again = context.Now >= _busyUntil ? _busy : 0;
        if (context.Now >= _repeatAt)
            (again, _repeatAt) = (~Refused, context.Now + (_patience *= 2));
        _busy &= ~again;
        if (again != 0)
            _view.Ask(context, again & ~Granted, RequestOf(context));
    }

    private bool TryAskInBatches(IActorContext context, SiblingSet? written)
    {
        Accept own = _request with { Ticket = Ticket + (ulong)_view.OwnRank };
        if (Object.Length > Accept.ObjectBytesMax || ObjectHead.NeedsPages(Object) || !_view.HasDirectMajority || context.IsTraced
            || written is { IsPaged: true } || !_view.Acceptor.TryStage(context, own, _epoch, _view.Loop.Address, written))
            return false;
        (AskedAt, _repeatAt, Overlaps) = (context.Now, context.Now + _patience, true);
        for (int rank = 0; rank < _view.Owners.Count; rank++)
        {
            if (rank != _view.OwnRank && (_view.Unreachable & (1u << rank)) == 0)
                _view.Loop.Ask(context, _view.Owners[rank], _request with { Ticket = Ticket + (ulong)rank }, _epoch);
        }

        return true;
    }
}
