using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>The blocked clients of one key, from all nodes. The one that has waited longest is first.</summary>
internal sealed class KeyWaiters
{
    /// <summary>A coordinator repeats its wait this often, so a new primary learns of it.</summary>
    public static readonly TimeSpan RenewalPeriod = TimeSpan.FromSeconds(1);

    private readonly List<Waiter> _waiters = [];

    public int Count => _waiters.Count;

    /// <summary>A client waits for another key too, or moves its element to one. So the order of the keys matters.</summary>
    public bool UseOtherKeys => _waiters.Exists(static waiter => waiter.Wait.HasOtherKeys);

    /// <returns>False for a renewal.</returns>
    public bool Add(KeyRequest request, TimeSpan now)
    {
        TransactionOperation wait = request.Step!;
        int known = _waiters.FindIndex(waiter => waiter.Wait.Id == wait.Id);
        var added = new Waiter(wait, request.Via, known < 0 ? now - wait.Waited : _waiters[known].Since, now + (3 * RenewalPeriod));
        if (known < 0)
            _waiters.Insert(_waiters.FindLastIndex(waiter => waiter.Since <= added.Since) + 1, added);
        else
            _waiters[known] = added;
        return known < 0;
    }

    public void RemoveAll(Predicate<TransactionId> isMeant) => _waiters.RemoveAll(waiter => isMeant(waiter.Wait.Id));

    public void Expire(TimeSpan now) => _waiters.RemoveAll(waiter => now >= waiter.Until);

    /// <summary>Holds the key for the first client that would get a reply, and tells its coordinator.</summary>
    /// <remarks>The client takes its element itself, so none is lost to a client that has left.</remarks>
    public KeyHold? Wake(IActorContext context, StoreKey key, HeldValue value, WaiterTurn turn)
    {
        CommandOperation? tried = null;
        foreach ((TransactionOperation wait, NodeId? via, _, _) in _waiters)
        {
            foreach ((int index, CommandOperation command) in wait.Commands.Index())
            {
                // The workers of a queue all send the same command.
                if (tried?.Parts.SequenceEqual(command.Parts, BytesComparer.Instance) is true || !HasReply(context, value, tried = command))
                    continue;
                RemoveAll(id => id == wait.Id);
                turn.AddTargets(wait.Keys);
                var hold = new KeyHold(context, wait.Id, via) { IsWakeUp = true };
                hold.Notify(context, key, HoldEvent.Woken, index);
                return hold;
            }
        }

        return null;
    }

    // As in Redis, a value of another type wakes only the consumers of a group, which is gone. A refusal is a reply too.
    private static bool HasReply(IActorContext context, HeldValue value, CommandOperation command) =>
        AccessRules.Run(context, value, [command], long.MaxValue) is var run && run.ValueOrDefault is { Reply.Results: [var result] }
            ? !new Reply(result.Reply).IsNull
                && (!new Reply(result.Reply).IsWrongType || command.Request.Name == StreamRead.GroupReadName)
            : run.Error?.Code == KvErrorCode.ValueTooLarge;

    private sealed record Waiter(TransactionOperation Wait, NodeId? Via, TimeSpan Since, TimeSpan Until);
}
