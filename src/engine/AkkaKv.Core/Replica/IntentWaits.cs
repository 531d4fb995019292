using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The unordered writes of a key try again.</summary>
internal sealed record IntentWaitDue(StoreKey Key) : Message;

/// <summary>Lets an unordered write wait briefly for the intent of a transaction, which may be acknowledged.</summary>
/// <remarks>
/// Without the wait, a write that follows a transaction would be concurrent with it:
/// 1. A client gets the reply to its MSET, and deletes one of the keys without a context.
/// 2. The delete removes the old value.
/// 3. The intent is applied, and the key is back.
/// The wait has a limit, because an unordered write needs no leader.
/// </remarks>
internal sealed class IntentWaits(StagedRecords<SiblingSet, ReplicaChange> records)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    private readonly Dictionary<StoreKey, List<ReplicaChange.Put>> _waiting = [];

    public bool Postpones(IActorContext context, ReplicaChange.Put put, SiblingSet staged)
    {
        if (staged.Intent.IsEmpty && _waiting.Count == 0)
            return false;

        // A later intent belongs to a transaction that is concurrent with the write.
        DecisionId? present = Intent.DecisionOf(staged.Intent);
        (DecisionId? awaited, TimeSpan since) = put.AwaitedIntent ??= (present, context.Now);
        if (_waiting.TryGetValue(put.Request.Key, out List<ReplicaChange.Put>? earlier))
        {
            earlier.Add(put);
            return true;
        }

        if (!PutRules.UsesValue(put.Request) || present is null || present != awaited || context.Now - since >= Patience)
            return false;

        // The intent of an earlier release has no coordinator.
        if (since == context.Now)
            context.Send(new Address(context.Self.Node, ActorRole.Origin, 0), new IntentDue(put.Request.Key) { IsAwaited = true });
        _waiting.Add(put.Request.Key, [put]);
        context.StartTimer(Pause, new IntentWaitDue(put.Request.Key));
        return true;
    }

    public void OnDue(IActorContext context, IntentWaitDue due)
    {
        _waiting.Remove(due.Key, out List<ReplicaChange.Put>? puts);
        foreach (ReplicaChange.Put put in puts!)
            records.Change(context, due.Key, put);
    }
}
