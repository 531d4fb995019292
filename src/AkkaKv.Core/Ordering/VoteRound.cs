using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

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

    public uint Granted { get; private set; }

    /// <summary>The owners that will not vote.</summary>
    public uint Failed => (Refused | view.Unreachable) & ~Granted;

    public bool IsOutbid { get; private set; }

    public bool IsComplete => (Granted | Failed) == view.All;

    /// <summary>The owners that have answered a read hold every committed write between them.</summary>
    public bool HasReadAll => Granted == view.All || view.Owners.Majorities.IsReachedBy(Granted & ~_refilling);

    private uint Refused { get; set; }

    public void AskSelf(IActorContext context) => view.Ask(context, 1u << view.OwnRank, Request);

    public void AskOthers(IActorContext context)
    {
        if (_versions is not null)
            Request = Request with { KnownVersion = _versions[view.OwnRank] };
        (AskedAt, _repeatAt) = (context.Now, context.Now + _patience);
        view.Ask(context, ~Granted, Request);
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
