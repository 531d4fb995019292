using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>The decision records that one actor has opened, and that no transaction uses now.</summary>
internal sealed class DecisionRecords(KeyCalls calls)
{
    // The latest comes first, so the records of a past peak stay unused and are removed.
    private readonly Stack<(DecisionId Last, TimeSpan Since)> _free = new();

    /// <param name="near">A new record has the owners of this key, so it needs no further nodes.</param>
    public void Take(IActorContext context, TransactionId id, StoreKey near, Action<IActorContext, DecisionId, KvError?> taken)
    {
        if (_free.TryPop(out var free) && context.Now - free.Since < DecisionRecord.Lifetime / 2)
        {
            taken(context, free.Last with { Sequence = free.Last.Sequence + 1 }, null);
            return;
        }

        _free.Clear();
        Open(context, new TransactionOperation(TransactionVerb.OpenRecord, id), near, taken);
    }

    /// <summary>Creates a record under a new name.</summary>
    public void Open(IActorContext context, TransactionOperation open, StoreKey near, Action<IActorContext, DecisionId, KvError?> taken)
    {
        ulong record = context.Random.NextUInt64();
        while (calls.PartitionOf(DecisionRecord.KeyOf(record)) != calls.PartitionOf(near))
            record++;
        open = open with { Decision = new DecisionId(record, Sequence: 1) };
        calls.SendToRecord(context, open, (then, _, error) => taken(then, open.Decision, error));
    }

    /// <param name="wideQuorum">Null for a majority.</param>
    public void Write(IActorContext context, TransactionOperation step, int? wideQuorum, RecordAnswer done)
    {
        RequestOptions options = wideQuorum is null ? KeyCalls.Majority : KeyCalls.Majority with { W = wideQuorum };
        calls.SendToRecord(context, step, options, (then, record, error) =>
        {
            // Only the owners of this record may be out of reach. The next attempt opens one among those of its own keys.
            if (error is not null)
                _free.Clear();
            done(then, record, error?.Outcome == KvOutcome.NotAttempted ? TransactionErrors.Conflict : error);
        });
    }

    /// <summary>The transaction has committed, and all its intents are applied.</summary>
    public void Return(IActorContext context, DecisionId used) => _free.Push((used, context.Now));
}
