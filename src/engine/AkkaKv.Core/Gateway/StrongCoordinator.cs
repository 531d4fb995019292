using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// Finds the owner that proposes a request to a strong bucket: the primary, or else this node, or else the first that accepts an offer.
/// </summary>
/// <remarks>
/// Invariant: the request goes to another owner only after a response has said that it had no effect, or if it may run twice. See ADR 61.
/// </remarks>
/// <param name="late">The time for an owner to accept before the next one is asked too.</param>
public sealed class StrongCoordinator(RequestPlan plan, StrongRequest request, bool isClockAhead, TimeSpan late) : Actor
{
    // The owner responds by the deadline. This margin only matters when that response is lost.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    // A second proposer disturbs the primary, so a short pause of the primary must not be enough.
    private static readonly TimeSpan PatienceMax = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMilliseconds(500);

    // An owner does not see a release that is proposed behind a broken link.
    private static readonly TimeSpan BlindWaitMax = TimeSpan.FromMilliseconds(500);

    private Stage _stage;
    private TimeSpan _waitEnd;
    private TimeSpan _deadline;
    private TimeSpan _silentAt;
    private TimerId? _timer;
    private KvError? _refusal;
    private int? _sentTo;
    private int? _abandoned;
    private int _primary;
    private ulong _ticket;
    private uint _refused;
    private int _offers;
    private bool _isDetour;

    private enum Stage
    {
        AtAnyOwner,
        ReadingHere,
        Locating,
        AtPrimary,
    }

    /// <summary>False on a node without the actors of primaries.</summary>
    internal bool UsesPrimary { get; init; }

    /// <inheritdoc cref="RegisterRequest.Operation"/>
    internal OrderedOperation? Operation { get; init; }

    /// <inheritdoc cref="GatewayStrongRequest.IsPassedOn"/>
    internal bool IsPassedOn { get; init; }

    // A plain read disturbs no transaction.
    private bool MayDetour => !IsPassedOn && (Operation is not null || !request.IsRead);

    private TimeSpan Patience => Min(PatienceMax + plan.FarPatience, plan.Quorum.Timeout / 4);

    // A late copy of a renewal only prolongs a lease. That of an acquisition could take the lock after its release.
    private bool MayRunTwice => request.IsRead || request.Id is not null || request.Steps is [{ Kind: StepKind.Renew }];

    public override void Start(IActorContext context)
    {
        TimeSpan wait = plan.ReachableOwners < plan.Owners.Count ? Min(request.WaitTime, BlindWaitMax) : request.WaitTime;
        (_waitEnd, _deadline) = (context.Now + wait, context.Now + wait + plan.Quorum.Timeout);
        context.StartTimer(wait + plan.Quorum.Timeout + Grace, new CoordinatorTimeout(CoordinationPhase.Gathering));
        if (RegisterSnapshots.NodeOf(request) is { } node)
            ReadSnapshot(context, plan.Owners.RankOf(node));
        else if (plan.Shortage(plan.Targets.Majorities.First.Needed) is { } shortage)
            End(context, StrongErrors.NoMajority(mayAppear: false, shortage.Nodes ?? []) with { Code = shortage.Code });
        else if (!UsesPrimary)
            UseAnyOwner(context);
        else if (request.IsRead && Operation is null && plan.Owners.Contains(context.Self.Node))
            ReadHere(context);
        else
            Locate(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ProposerResponse found when _stage == Stage.Locating: OnLocated(context, found); break;
            case ProposerResponse found when _stage == Stage.AtPrimary: OnWatched(context, found.Reachable); break;
            case GatewayOfferResponse offer when offer.Ticket < (ulong)plan.Owners.Count:
                Send(context, (int)offer.Ticket, offer.Now);
                break;
            case RegisterResponse done when _sentTo is { } rank && done.Ticket == _ticket: OnDone(context, rank, done.Result); break;
            case CoordinatorTimeout { Phase: CoordinationPhase.Speculating }: OnLate(context); break;
            case CoordinatorTimeout: End(context, LastError()); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private bool IsCandidate(int rank) => rank >= 0 && plan.IsReachable(rank) && (_refused & (1u << rank)) == 0;

    private void ReadSnapshot(IActorContext context, int rank)
    {
        if (IsCandidate(rank))
            Send(context, rank);
        else
            End(context, PartErrors.SnapshotGone());
    }

    private void ReadHere(IActorContext context)
    {
        _stage = Stage.ReadingHere;
        Send(context, plan.Owners.RankOf(context.Self.Node));
    }

    private void Locate(IActorContext context)
    {
        _stage = Stage.Locating;
        TellOrder(context, new ProposerRequest(context.Self));
    }

    private void OnLocated(IActorContext context, ProposerResponse found)
    {
        NodeId? primary = found.IsDetour && !MayDetour ? null : found.Primary;
        _primary = primary is { } node ? plan.Owners.RankOf(node) : -1;
        if (!IsCandidate(_primary) || primary == context.Self.Node)
        {
            UseAnyOwner(context);
            return;
        }

        (_stage, _offers, _isDetour) = (Stage.AtPrimary, _primary + 1, found.IsDetour);
        OfferTo(context, _primary);

        // A command waits longer, because at another owner it would pass the clients that are blocked at the primary.
        WakeAfter(context, Operation is null ? Patience : Min(SilenceMax + (2 * plan.FarPatience), plan.Quorum.Timeout / 4));
    }

    private void OnLate(IActorContext context)
    {
        if (_stage != Stage.AtPrimary)
            Offer(context);
        else if (_sentTo is null)
            LeavePrimary(context);
        else
            TellOrder(context, new ProposerRequest(context.Self));
    }

    private void OnWatched(IActorContext context, IReadOnlySet<NodeId> reachable)
    {
        bool isGone = !reachable.Contains(plan.Owners[_primary]);
        if (MayRunTwice && (isGone || context.Now >= _silentAt))
            LeavePrimary(context);
        else if (isGone)
            End(context, LastError());
        else
            WakeAfter(context, Patience);
    }

    private void LeavePrimary(IActorContext context)
    {
        TellOrder(context, new ProposerFailed(plan.Owners[_primary], Waited: TimeSpan.Zero));
        (_abandoned, _sentTo) = (_sentTo, null);
        UseAnyOwner(context);
    }

    private void UseAnyOwner(IActorContext context)
    {
        _stage = Stage.AtAnyOwner;
        if (plan.Owners.Contains(context.Self.Node))
            Send(context, plan.Owners.RankOf(context.Self.Node));
        else
            Offer(context);
    }

    private void Offer(IActorContext context)
    {
        for (int left = plan.Owners.Count; left > 0; left--)
        {
            int rank = plan.RankAt(_offers++);
            if (!IsCandidate(rank))
                continue;
            OfferTo(context, rank);
            OfferLater(context);
            return;
        }

        // All have refused. Owners that catch up, or learn a new ring, are usually ready in a moment.
        _refused = 0;
        if (_refusal is { Code: KvErrorCode.NotReady })
            OfferLater(context);
        else
            End(context, LastError());
    }

    private void OfferTo(IActorContext context, int rank) =>
        context.Send(new Address(plan.Owners[rank], ActorRole.Gateway, 0), new GatewayOfferRequest((ulong)rank, context.Self));

    private void OfferLater(IActorContext context) => WakeAfter(context, late * (1 + (_offers / plan.Owners.Count)));

    /// <param name="ownerNow">The owner's monotonic clock a moment ago; zero when it is unknown.</param>
    private void Send(IActorContext context, int rank, TimeSpan ownerNow = default)
    {
        if (_sentTo is not null || context.Now >= _deadline)
            return;
        CancelTimer(context);
        TimeSpan runsAt = _waitEnd > context.Now ? _waitEnd : context.Now;
        (_sentTo, _silentAt) = (rank, runsAt + Min(SilenceMax + (2 * plan.FarPatience), plan.Quorum.Timeout / 2));
        StrongRequest timed = request.WaitingAtMost(runsAt - context.Now) with { Timeout = _deadline - runsAt };

        // A command makes its times of expiry by the cluster's clock.
        bool isAhead = isClockAhead && Operation is null;
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        Address to = _stage == Stage.AtPrimary && _isDetour ? plan.ReplicaOf(rank) with { Role = ActorRole.Order } : plan.ReplicaOf(rank);
        context.Send(to, new RegisterRequest(plan.Key, timed, now, isAhead, ++_ticket, context.Self)
        {
            Operation = Operation,
            StartBy = ownerNow == default ? default : ownerNow + (_deadline - context.Now),
            Yields = _stage == Stage.ReadingHere,
        });
        if (_stage == Stage.AtPrimary)
            WakeAfter(context, Patience);
    }

    private void OnDone(IActorContext context, int rank, KvResult<StrongResult> result)
    {
        if (result.ValueOrDefault is { } done && done.Steps.Count != request.Steps.Count)
            return; // Not a response to this request.
        if (result.Error is not { } refusal || !RegisterResponse.LetsOthersTry(refusal) || WouldLeakHold(rank, refusal))
        {
            End(context, result);
            return;
        }

        _sentTo = null;
        if (_stage == Stage.ReadingHere)
        {
            Locate(context);
            return;
        }

        CancelTimer(context);
        (_stage, _refusal, _refused) = (Stage.AtAnyOwner, refusal, _refused | (1u << rank));
        Offer(context);
    }

    // The later steps and the release go to the refusing owner again, so they would miss a hold at another one.
    // Only an owner that recovers passes all of them on.
    private bool WouldLeakHold(int rank, KvError refusal) =>
        Operation is TransactionOperation { Verb: TransactionVerb.Hold or TransactionVerb.Await }
        && !(refusal is { Cause: KvErrorCause.Recovering, Nodes: [var node] } && node == plan.Owners[rank].Name);

    private KvError LastError() => _sentTo is { } rank
        ? StrongErrors.NoMajority(mayAppear: !request.IsRead, [plan.Owners[rank].Name])
        : _refusal ?? StrongErrors.NoMajority(mayAppear: false, plan.NamesWhere(static _ => true));

    private void End(IActorContext context, KvResult<StrongResult> result)
    {
        // The primary may accept offers although its disk hangs.
        if (_stage == Stage.AtPrimary && result.Error is { Code: KvErrorCode.QuorumNotReached })
            TellOrder(context, new ProposerFailed(plan.Owners[_primary], context.Now - _waitEnd));
        if (_abandoned is { } rank && !request.IsRead && result.Error is { Outcome: KvOutcome.NotAttempted })
            result = StrongErrors.NoMajority(mayAppear: true, [plan.Owners[rank].Name]);
        context.Send(plan.ReplyTo, new RegisterResponse(result, plan.ReplyTicket));
        context.Send(plan.Gateway, new RequestEnded(RequestKind.Forward, null, plan.Epoch));
        context.Stop();
    }

    private void TellOrder(IActorContext context, Message message) =>
        context.Send(new Address(context.Self.Node, ActorRole.Order, (ulong)plan.Partition), message);

    private void WakeAfter(IActorContext context, TimeSpan time) =>
        _timer = context.StartTimer(time, new CoordinatorTimeout(CoordinationPhase.Speculating));

    private void CancelTimer(IActorContext context)
    {
        if (_timer is { } timer)
            context.CancelTimer(timer);
        _timer = null;
    }
}
