using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>One request to the owners of a key, and their votes. Sets of owners are masks of their ranks.</summary>
/// <remarks>Reads and accepts may be repeated, so an owner that is busy, silent or has another ring is asked again.</remarks>
internal sealed class VoteRound(PartitionView view, OrderVoteRequest request)
{
    private static readonly TimeSpan BusyPatience = TimeSpan.FromMilliseconds(10);

    private TimeSpan _patience = TimeSpan.FromMilliseconds(400);
    private TimeSpan _repeatAt = TimeSpan.MaxValue;
    private TimeSpan _busyUntil;
    private uint _busy;
    private uint _refilling;
    private ulong[]? _versions;

    public OrderVoteRequest Request { get; private set; } = request;

    public TimeSpan AskedAt { get; private set; }

    public bool HasAskedOthers => _repeatAt != TimeSpan.MaxValue;

    public bool HasOwnVote => (Granted & (1u << view.OwnRank)) != 0;

    /// <summary>The others were asked while the own replica was syncing.</summary>
    public bool Overlaps { get; private set; }

    public uint Granted { get; private set; }

    /// <summary>The owners that will not vote.</summary>
    public uint Failed => (Refused | view.Unreachable) & ~Granted;

    public bool IsOutbid { get; private set; }

    public bool IsComplete => (Granted | Failed) == view.All;

    /// <summary>The owners that have answered a read hold every committed write between them.</summary>
    public bool HasReadAll => Granted == view.All || view.Owners.Majorities.IsReachedBy(Granted & ~_refilling);

    private uint Refused { get; set; }

    public void AskSelf(IActorContext context) => view.Ask(context, 1u << view.OwnRank, Request);

    /// <summary>Asks the own replica, and the others too if that stages the object at once. Then all owners sync together.</summary>
    public void AskAll(IActorContext context, SiblingSet written)
    {
        OrderVoteRequest own = Request with { Ticket = Request.Ticket + (ulong)view.OwnRank, Decoded = written };
        context.Deliver(context.Self with { Role = ActorRole.Replica }, own);
        if (!view.Acceptor.IsStaging(Request.Key, written))
            return;
        AskOthers(context);
        Overlaps = true;
    }

    public void AskOthers(IActorContext context)
    {
        if (Overlaps)
            return;
        if (_versions is not null)
            Request = Request with { KnownVersion = _versions[view.OwnRank] };
        (AskedAt, _repeatAt) = (context.Now, context.Now + _patience);
        view.Ask(context, ~(Granted | (1u << view.OwnRank)), Request);
    }

    public bool CanReach(JointQuorum quorum) => quorum.CanBeReachedWithout(Failed);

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
        if (Request.Kind == VoteKind.Read)
            (_versions ??= new ulong[view.Owners.Count])[rank] = vote.Version;
    }

    /// <summary>True when a majority has answered a read with this version.</summary>
    public bool IsOnMajority(ulong version)
    {
        uint same = 0;
        for (int rank = 0; rank < view.Owners.Count; rank++)
            same |= _versions![rank] == version ? 1u << rank : 0;
        return view.Owners.Majorities.IsReachedBy(same & Granted);
    }

    public void OnTick(IActorContext context)
    {
        uint again = context.Now >= _busyUntil ? _busy : 0;
        if (context.Now >= _repeatAt)
            (again, _repeatAt) = (~Refused, context.Now + (_patience *= 2));
        _busy &= ~again;
        view.Ask(context, again & ~Granted, Request);
    }
}
