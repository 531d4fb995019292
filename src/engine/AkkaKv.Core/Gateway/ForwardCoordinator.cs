using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// Forwards a write to an owner of its key, because this node is not an owner or its own store does not accept the write. A
/// structured write is forwarded to the first owner that accepts it, which may be this node.
/// </summary>
/// <remarks>
/// The write itself must be sent to one owner at a time, because each owner would add a value with a dot of its own. So each
/// owner first receives an offer, and one that does not accept in time is skipped: if it sleeps, it would execute the write
/// after it wakes. An owner that accepted but reports that it did not execute the write is skipped too.
/// </remarks>
/// <param name="late">The time limit for an owner to accept before the next one is asked.</param>
public sealed class ForwardCoordinator(RequestPlan plan, WriteContent write, TimeSpan late) : Actor
{
    /// <summary>The owner answers by its own deadline. This margin only matters when that answer is lost.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan UpdatePatienceMax = TimeSpan.FromMilliseconds(200);

    private readonly bool[] _asked = new bool[plan.Owners.Count];
    private readonly bool[] _offered = new bool[plan.Owners.Count];
    private readonly bool[] _refused = new bool[plan.Owners.Count];
    private TimeSpan _startedAt;
    private TimeSpan _patience = late + plan.FarPatience;
    private TimerId _late;
    private TimerId _deadline;
    private int _sentTo = -1;
    private KvError? _refusal;
    private bool _awaitsRing;

    /// <summary>A second owner would run updates concurrently with the first, so a short pause of the first must not be enough.</summary>
    internal static TimeSpan UpdatePatienceOf(RequestPlan plan) => new(Math.Min(UpdatePatienceMax.Ticks, plan.Quorum.Timeout.Ticks / 4));

    public override void Start(IActorContext context)
    {
        _startedAt = context.Now;
        _deadline = context.StartTimer(plan.Quorum.Timeout, new CoordinatorTimeout(CoordinationPhase.Gathering));
        if (!TryOffer(context))
            Answer(context, NoOwnerAccepted(context));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case GatewayOfferResponse accepted: OnAccepted(context, accepted.Ticket); break;
            case PutResponse done: OnDone(context, done); break;
            case RingChanged: HandBack(context); break;
            case CoordinatorTimeout { Phase: CoordinationPhase.Speculating }: OnLate(context); break;
            case CoordinatorTimeout: OnDeadline(context); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void OnLate(IActorContext context)
    {
        if (_sentTo >= 0 || TryOffer(context))
            return;
        _patience *= 2;
        AskAgain();
        TryOffer(context);
    }

    // An offer may be lost, and repeating it is harmless. But the owners may be overloaded, so each round of offers waits twice
    // as long as the one before.
    private void AskAgain()
    {
        for (int rank = 0; rank < _asked.Length; rank++)
            _asked[rank] = _refused[rank];
    }

    private bool TryOffer(IActorContext context)
    {
        for (int turn = 0; turn < plan.Owners.Count; turn++)
        {
            // All nodes offer an update to the same owner first.
            int rank = write.IsStructured ? turn : plan.RankAt(turn);
            if (_asked[rank] || (plan.Owners[rank] == context.Self.Node && !write.IsStructured) || !plan.MayCoordinate(rank))
                continue;
            _asked[rank] = true;
            _offered[rank] = true;
            context.Send(GatewayOf(rank), new GatewayOfferRequest((ulong)rank, context.Self));
            _late = context.StartTimer(_patience, new CoordinatorTimeout(CoordinationPhase.Speculating));
            return true;
        }

        return false;
    }

    private void OnAccepted(IActorContext context, ulong ticket)
    {
        bool isAnswer = ticket < (ulong)_offered.Length && _offered[ticket] && !_refused[ticket];
        if (!isAnswer || _sentTo >= 0)
            return;
        int left = (int)(plan.Quorum.Timeout - (context.Now - _startedAt)).TotalMilliseconds;
        if (left < 1)
            return; // The deadline timer is due.
        _sentTo = (int)ticket;
        context.CancelTimer(_late);
        context.CancelTimer(_deadline);
        _deadline = context.StartTimer(TimeSpan.FromMilliseconds(left) + Grace, new CoordinatorTimeout(CoordinationPhase.Gathering));
        Quorum quorum = plan.Quorum;
        context.Send(GatewayOf(_sentTo), new GatewayForwardedPutRequest(
            plan.Key,
            write.Context,
            write.Value,
            write.LastWriteWins,
            quorum.N,
            quorum.R,
            quorum.W,
            quorum.Strict,
            left,
            ticket,
            context.Self,
            plan.Epoch)
        {
            CopiedAtMillis = write.CopiedAtMillis,
            Named = plan.Named,
        });
    }

    private void OnDone(IActorContext context, PutResponse done)
    {
        if (_awaitsRing || _sentTo < 0 || done.Ticket != (ulong)_sentTo)
            return; // The response of an owner that was skipped.
        KvResult<WriteReceipt> result = done.Result;
        if (done.NewerEpoch > plan.Epoch && result.Error is { Outcome: KvOutcome.NotAttempted } outdated)
        {
            AwaitRing(context, outdated);
            return;
        }

        // Retryable: the owner's own disk is full. Otherwise too many others are.
        if (result.Error is { Code: KvErrorCode.InsufficientStorage, Retryable: true })
            context.Send(plan.Gateway, new DiskWasFull(plan.Owners[_sentTo]));
        if (result.Error is { Outcome: KvOutcome.NotAttempted } refusal && IsOfThatOwner(refusal) && TryElsewhere(context, refusal))
            return;
        Answer(context, result);
    }

    // Another owner may accept what this one refused.
    private static bool IsOfThatOwner(KvError refusal) =>
        refusal.Retryable || refusal.Code is KvErrorCode.TooManyWriters or KvErrorCode.DataCorrupt or KvErrorCode.InsufficientStorage;

    private bool TryElsewhere(IActorContext context, KvError refusal)
    {
        _refusal = refusal;
        _refused[_sentTo] = true;
        AskAgain();
        if (!TryOffer(context))
            return false;
        _sentTo = -1;
        return true;
    }

    // The receiver refused because it is not an owner by its newer ring. Wait for that ring.
    private void AwaitRing(IActorContext context, KvError refusal)
    {
        _refusal = refusal;
        _awaitsRing = true;
        context.Send(plan.Gateway, new RingNewer(plan.Revision, plan.Owners[_sentTo], context.Self));
    }

    private void HandBack(IActorContext context)
    {
        if (!_awaitsRing)
            return;
        context.Send(plan.Gateway, new WriteHandBack(plan, write, context.Now - _startedAt, IsElsewhere: false));
        End(context);
    }

    private void OnDeadline(IActorContext context) =>
        Answer(context, _sentTo >= 0 && !_awaitsRing ? Lost() : _refusal ?? NoOwnerAccepted(context));

    private void Answer(IActorContext context, KvResult<WriteReceipt> result)
    {
        context.Send(plan.ReplyTo, new PutResponse(result));
        End(context);
    }

    private void End(IActorContext context)
    {
        context.CancelTimer(_late);
        context.CancelTimer(_deadline);
        context.Send(plan.Gateway, new RequestEnded(RequestKind.Forward, null, plan.Epoch));
        context.Stop();
    }

    private Address GatewayOf(int rank) => new(plan.Owners[rank], ActorRole.Gateway, 0);

    private KvError NoOwnerAccepted(IActorContext context)
    {
        context.Count(Counter.QuorumFailures);
        return QuorumErrors.NoOwnerAccepted(plan.Quorum.W, plan.Quorum.Timeout, plan.NamesWhere(rank => _offered[rank]));
    }

    private KvError Lost() => QuorumErrors.OwnerSilent(plan.Owners[_sentTo].Name, plan.Quorum.Timeout);
}
