using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>A linearizable read of any size: a quorum reads the value, and the leader confirms its ballot. See ADR 102.</summary>
/// <remarks>
/// A quorum alone may miss a committed write, or find one that is later undone. A barrier at the leader names a committed ballot. The
/// value counts if it is no older than a barrier before the read, and if a barrier names its ballot or a later one of the same term:
/// each write of a term follows from the one before it. So a key that changes all the time is confirmed too.
/// </remarks>
internal sealed class ConfirmedRead(GatewayGetRequest get, RequestPlan plan) : Actor
{
    // An attempt fails when the leader changes during it.
    private const int AttemptsMax = 3;

    private Stage _stage;
    private int _attempts;
    private TimeSpan _startedAt;
    private ulong _committed;
    private (GetResponse? Response, ulong Ballot) _found;

    private enum Stage
    {
        FirstBarrier,
        Reading,

        /// <summary>The quorum has found a later ballot than the first barrier.</summary>
        SecondBarrier,
    }

    private int Majority => (plan.Quorum.N / 2) + 1;

    public override void Start(IActorContext context)
    {
        _startedAt = context.Now;
        Attempt(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case GatewayOperationResponse { Result.Error.Code: KvErrorCode.QuorumNotReached }: Attempt(context); break;
            case GatewayOperationResponse { Result.Error.Code: KvErrorCode.NotEnoughReplicas }: Refuse(context); break;
            case GatewayOperationResponse { Result.Error: { } error }: End(context, new GetResponse(error)); break;
            case GatewayOperationResponse barrier: OnBarrier(context, barrier.Result.Value.Seen.CounterOf(OrderBallot.Writer)); break;
            case GetResponse { Result.IsSuccess: true } read: OnRead(context, read); break;
            case GetResponse read: End(context, read); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void Attempt(IActorContext context)
    {
        if (++_attempts > AttemptsMax || context.Now - _startedAt >= get.Options.Timeout)
            Refuse(context);
        else
            SendBarrier(context, Stage.FirstBarrier);
    }

    private void SendBarrier(IActorContext context, Stage stage)
    {
        _stage = stage;
        var majority = new RequestOptions(R: Majority, W: Majority, Timeout: get.Options.Timeout);
        var barrier = CommandOperation.BarrierOf(get.Key.Name);
        context.Send(plan.Gateway, new GatewayOperationRequest(get.Key, barrier, majority, context.Self, get.Hashed));
    }

    private void OnBarrier(IActorContext context, ulong ballot)
    {
        Invariant.Require(_stage != Stage.Reading, "a barrier is answered once", ballot);
        if (_stage == Stage.FirstBarrier)
            Read(context, ballot);
        else if (OrderBallot.TermOf(ballot) == OrderBallot.TermOf(_found.Ballot) && ballot >= _found.Ballot)
            End(context, _found.Response!);
        else
            Attempt(context);
    }

    // A fallback may count for a larger R, but never in place of the majority.
    private void Read(IActorContext context, ulong committed)
    {
        (_stage, _committed) = (Stage.Reading, committed);
        RequestOptions options = plan.Quorum.R > Majority ? get.Options : get.Options with { R = Majority, Mode = QuorumMode.Strict };
        options = options with { WithoutContext = false, IsCommand = true };
        context.Send(plan.Gateway, get with { Options = options, ReplyTo = context.Self, IsCommand = false });
    }

    private void OnRead(IActorContext context, GetResponse read)
    {
        Invariant.Require(_stage == Stage.Reading, "a read is answered once", _committed);
        bool isOpen = plan.Seal.TryOpen(plan.Key, read.Result.Value.Context, out VersionVector seen, out _);
        _found = (read, isOpen ? seen.CounterOf(OrderBallot.Writer) : 0);
        if (!isOpen || _found.Ballot < _committed)
            Attempt(context);
        else if (_found.Ballot == _committed)
            End(context, read);
        else
            SendBarrier(context, Stage.SecondBarrier);
    }

    private void Refuse(IActorContext context) => End(context, new GetResponse(OrderErrors.ReadUnconfirmed()));

    private void End(IActorContext context, GetResponse response)
    {
        context.Send(get.ReplyTo, response);
        context.Stop();
    }
}
