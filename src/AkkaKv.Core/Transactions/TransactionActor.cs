using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Coordinates the transactions and the waits of this node's clients, and settles abandoned intents. See ADR 99.</summary>
public sealed class TransactionActor : Actor
{
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(20);

    private readonly SortedDictionary<ulong, TransactionCoordinator> _running = [];
    private readonly KeyCalls _calls;
    private readonly DecisionRecords _records;
    private readonly Settlements _settlements;
    private bool _isTicking;

    public TransactionActor(GatewayOptions gateway, int partitions)
    {
        _calls = new KeyCalls(gateway, partitions);
        _records = new DecisionRecords(_calls);
        _settlements = new Settlements(_calls);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case TransactionRequest request: OnRequest(context, request); break;
            case KeyCallEnded call: _calls.OnEnded(context, call); break;
            case TransactionAborted aborted: _running.GetValueOrDefault(aborted.Number)?.OnAborted(context); break;
            case HoldNotice notice when notice.Holder.Coordinator != context.Self: context.Send(notice.Holder.Coordinator, notice); break;
            case HoldNotice notice: OnNotice(context, notice); break;
            case IntentAbandoned intent: _settlements.Settle(context, intent.Key, intent.Decision); break;
            case KeysReady ready: OnReady(context, ready); break;
            case ReadyKeys.Overdue late: late.Keys.End(context); break;
            case IntentDue due: _settlements.Sweep(context, due.Key); break;
            case SettleRequest read: OnSettle(context, read); break;
            case Tick: OnTick(context); break;
            default: throw new InvariantException($"a transaction actor does not handle {message.GetType().Name}");
        }

        if (!_isTicking && _running.Count > 0)
        {
            _isTicking = true;
            context.StartTimer(TickPeriod, new Tick());
        }
    }

    private void OnRequest(IActorContext context, TransactionRequest request)
    {
        TransactionAttempt attempt = request.Attempt;
        if (request.IsFirst)
        {
            var id = new TransactionId(context.Self, attempt.Number, attempt.BeganTicks);
            _running.Add(attempt.Number, new TransactionCoordinator(id, attempt, _calls, _records, number => _running.Remove(number)));
        }

        if (_running.TryGetValue(attempt.Number, out TransactionCoordinator? coordinator))
            coordinator.OnRequest(context, request);
        else
            context.Send(request.ReplyTo, new TransactionResponse(TransactionErrors.Conflict));
    }

    private void OnNotice(IActorContext context, HoldNotice notice)
    {
        if (_running.GetValueOrDefault(notice.Holder.Number)?.OnNotice(context, notice) is not true)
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
        _calls.Send(context, read.Key, barrier, KeyCalls.Majority, (then, call) =>
            then.Send(read.ReplyTo, new SettleResponse(call.Result.Error)));
    }

    private void OnTick(IActorContext context)
    {
        _isTicking = false;
        foreach (TransactionCoordinator coordinator in _running.Values.ToArray())
            coordinator.OnTick(context);
    }

    private sealed record Tick : Message;
}
