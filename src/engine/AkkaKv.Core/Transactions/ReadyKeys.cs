using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Gives keys their <see cref="WaiterTurn"/>, one after the other.</summary>
/// <param name="done">Is called once: when all are served, or their time is over.</param>
internal sealed class ReadyKeys(KeyCalls calls, IEnumerable<StoreKey> keys, Action<IActorContext> done)
{
    private readonly Queue<StoreKey> _ready = new(keys);
    private TimerId? _deadline;
    private bool _isOver;

    public void Serve(IActorContext context)
    {
        if (_isOver || !_ready.TryDequeue(out StoreKey? key))
        {
            End(context);
            return;
        }

        // A call with such a short timeout would look for another primary too soon.
        _deadline ??= context.StartTimer(WaiterTurn.Patience, new Overdue(this));
        var serve = new TransactionOperation(TransactionVerb.Serve, new(context.Self, context.Random.NextUInt64(), BeganTicks: 0));
        calls.Send(context, KeyCall.Of(key, serve, KeyCalls.Majority), (then, call) =>
        {
            foreach (StoreKey target in call.Result.ValueOrDefault?.Targets ?? [])
                _ready.Enqueue(target);
            Serve(then);
        });
    }

    public void End(IActorContext context)
    {
        if (_isOver)
            return;
        _isOver = true;
        if (_deadline is { } timer)
            context.CancelTimer(timer);
        done(context);
    }

    internal sealed record Overdue(ReadyKeys Keys) : Message;
}
