using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Runs;

namespace AkkaKv.Core.Transactions;

/// <summary>Coordinates the transactions and the waits of one event loop, and settles abandoned intents. See ADR 103.</summary>
internal sealed class TransactionActor(GatewayOptions gateway, LoopPartitions loop) : Actor
{
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(20);

    private readonly ProgramExecutor _executor = new(loop, gateway.RequestsMax);
    private KeyCalls _calls = null!;
    private GroupQueues _groups = null!;
    private Settlements _settlements = null!;
    private ProgramOrigin _origin = null!;
    private bool _isTicking;

    public override void Start(IActorContext context)
    {
        Invariant.Require(context.Shared.Find<RouteTable>() is not null, "the run actor of a loop starts first");
        Invariant.Require(context.Shared.Find<RingAdoption>() is not null, "the gateway of a loop starts first");
        _calls = new KeyCalls(
            gateway, loop, context.Shared.Find<RouteTable>()!, context.Shared.Find<RingAdoption>()!, context.Shared.Find<GatewaySeal>()!);
        (_groups, _settlements) = (new GroupQueues(_calls, new DecisionRecords(_calls)), new Settlements(_calls));
        _origin = new ProgramOrigin(_calls, _settlements, _groups.OnRequest);
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is TransactionRequest { Used: { } used })
            KeyUses.Of(context).Note(context, used);
        switch (message)
        {
            case DraftCall call: _groups.OnCall(context, call); break;
            case StepsResponse done: _calls.OnResponse(context, done); break;
            case GatewayOperationResponse done: _calls.OnResponse(context, done); break;
            case RouteResponse found: _calls.OnRoute(context, found); break;
            case TransactionRequest { IsFirst: true, Action: TransactionAction.Begin or TransactionAction.Commit } request:
                _origin.Begin(context, request);
                break;
            case TransactionRequest request: _groups.OnRequest(context, request); break;
            case TransactionAborted aborted: _origin.OnAborted(aborted.Number); _groups.OnAborted(context, aborted.Number); break;
            case ProgramRequest program: _executor.OnRequest(context, program); break;
            case NextProgramsRequest next: _executor.OnHost(context, next); break;
            case OutboxDue: _executor.Flush(context); break;
            case ConsentRequest consent: _origin.OnConsent(context, consent); break;
            case ConsentResponse consent: _groups.Find(consent.Group)?.Consents?.OnResponse(context, consent); break;
            case ProgramEnded ended: _executor.OnEnded(context, ended); break;
            case ProgramResponse response: _origin.OnResponse(context, response); break;
            case RetryDue due: due.Step(context); break;
            case HoldNotice notice when notice.Holder.Coordinator != context.Self: context.Send(notice.Holder.Coordinator, notice); break;
            case HoldNotice notice: OnNotice(context, notice); break;
            case IntentAbandoned intent: _settlements.Settle(context, intent.Key, intent.Decision); break;
            case KeysReady ready: OnReady(context, ready); break;
            case ReadyKeys.Overdue late: late.Keys.End(context); break;
            case IntentDue due: _settlements.Sweep(context, due.Key); break;
            case SettleRequest read: OnSettle(context, read); break;
            case GatewayDrainRequest ask: context.Send(ask.ReplyTo, new GatewayDrainResponse(_groups.Committing + _executor.Count)); break;
            case Tick: OnTick(context); break;
            default: throw new InvariantException($"a transaction actor does not handle {message.GetType().Name}");
        }

        _calls.Sender.Flush(context);
        if (!_isTicking && (_groups.Count + _origin.Count + _executor.Count > 0 || _calls.NeedsTicks))
        {
            _isTicking = true;
            context.StartTimer(TickPeriod, new Tick());
        }
    }

    /// <summary>For the host's traces; empty for a group that has ended.</summary>
    public IReadOnlyList<GroupMember> MembersOf(ulong group) => _groups.Find(group)?.Members ?? [];

    private void OnNotice(IActorContext context, HoldNotice notice)
    {
        if (_groups.Find(notice.Holder.Number)?.Coordinator.OnNotice(context, notice) is not true)
            _calls.Tell(context, notice.Key, TransactionVerb.Release, notice.Holder);
    }

    private void OnReady(IActorContext context, KeysReady ready) => new ReadyKeys(_calls, ready.Keys, then =>
    {
        foreach ((Address to, Message response) in ready.Responses)
            then.Send(to, response);
    }).Serve(context);

    // An operation without commands ends when the key has no intent.
    private void OnSettle(IActorContext context, SettleRequest read)
    {
        var barrier = new TransactionOperation(TransactionVerb.Execute, new TransactionId(context.Self, context.Random.NextUInt64(), 0));
        _calls.Send(context, KeyCall.Of(read.Key, barrier, KeyCalls.Majority), (then, call) =>
            then.Send(read.ReplyTo, new SettleResponse(call.Result.Error)));
    }

    private void OnTick(IActorContext context)
    {
        _isTicking = false;
        _calls.OnTick(context);
        _groups.OnTick(context);
        _origin.OnTick(context);
        _executor.OnTick(context);
    }

    private sealed record Tick : Message;
}
