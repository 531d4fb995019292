using System.Buffers.Binary;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Finishes transactions without their coordinators. Each step may be repeated, and by several nodes at once.</summary>
/// <remarks>It repeats nothing itself: the next request that meets the intent, or the next sweep, asks again.</remarks>
internal sealed class Settlements(KeyCalls calls)
{
    private readonly HashSet<StoreKey> _running = [];

    /// <summary>Aborts the transaction unless it has committed, and brings the outcome to the key.</summary>
    public void Settle(IActorContext context, StoreKey key, DecisionId decision)
    {
        if (!_running.Add(key))
            return;
        context.Count(Counter.IntentsSettled);
        Decide(context, key, decision, (then, record) => Send(
            then, key, record?.Commits(decision) is true ? TransactionVerb.Apply : TransactionVerb.Discard, decision, End(key)));
    }

    /// <summary>Settles an old intent, or removes an unused decision record.</summary>
    public void Sweep(IActorContext context, StoreKey key)
    {
        if (!key.IsDecision)
        {
            // It waits at the primary like any request, so it does not abort a living transaction.
            Send(context, key, TransactionVerb.Execute, decision: default, static (_, _) => { });
        }
        else if (BinaryPrimitives.TryReadUInt64LittleEndian(key.Name.Span, out ulong name) && _running.Add(key))
        {
            // Sequence 0 is decided from the start, so this only reads.
            Decide(context, key, new DecisionId(name, Sequence: 0), (then, record) =>
                Remove(then, key, new DecisionId(name, record?.Sequence ?? 0), record?.Keys ?? []));
        }
    }

    private void Decide(IActorContext context, StoreKey key, DecisionId decision, Action<IActorContext, DecisionRecord?> decided) =>
        Send(context, DecisionRecord.KeyOf(decision.Record), TransactionVerb.DecideAbort, decision, (then, call) =>
        {
            if (call.Result.ValueOrDefault is { } reply)
                decided(then, DecisionRecord.Decode(reply.Results[0].Reply));
            else
                _running.Remove(key);
        });

    private void Remove(IActorContext context, StoreKey record, DecisionId last, IReadOnlyList<StoreKey> committed)
    {
        bool areApplied = true;
        KeyCalls.ForEach(context, committed, Apply, then =>
        {
            if (areApplied)
                Send(then, record, TransactionVerb.RemoveRecord, last, End(record));
            else
                _running.Remove(record);
        });

        bool Apply(IActorContext now, StoreKey key, Action<IActorContext> next)
        {
            Send(now, key, TransactionVerb.Apply, last, (then, call) =>
            {
                areApplied &= call.Result.IsSuccess;
                next(then);
            });
            return true;
        }
    }

    private Action<IActorContext, KeyCallEnded> End(StoreKey key) => (_, _) => _running.Remove(key);

    private void Send(
        IActorContext context, StoreKey key, TransactionVerb verb, DecisionId decision, Action<IActorContext, KeyCallEnded> ended)
    {
        var id = new TransactionId(context.Self, context.Random.NextUInt64(), BeganTicks: 0);
        calls.Send(context, key, new TransactionOperation(verb, id) { Decision = decision }, KeyCalls.Majority, ended);
    }
}
