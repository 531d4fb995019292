using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Transfer;

/// <summary>
/// One step of clearing a partition: finds the next keys and asks the replica to remove them. It then reads the keys that were
/// not removed to count the damaged ones: they cannot be compared, and the clearing does not wait for them.
/// </summary>
internal sealed class ClearingStep(ClearStepRequest step, PartitionRange range, ulong ticket)
{
    private readonly List<StoreKey> _keys = [];
    private long _next = -1;
    private int _underWay;
    private int _removed;
    private int _stay;
    private int _damaged;
    private int _read;

    /// <summary>The ticket of its requests to the store.</summary>
    public ulong Ticket => ticket;

    public void Begin(IActorContext context) => Scan(context, 0);

    /// <returns>True when it has sent its response.</returns>
    public bool OnScanned(IActorContext context, StoreScanResponse done)
    {
        if (done.Keys.Count == 0 && done.NextCursor >= 0)
        {
            Scan(context, done.NextCursor);
            return false;
        }

        if (step.KeysMax == 0)
        {
            _keys.AddRange(done.Keys);
            return End(context);
        }

        Take(done);
        foreach (StoreKey key in _keys)
            Remove(context, key);
        return _keys.Count == 0 && End(context);
    }

    /// <returns>True when it has sent its response.</returns>
    public bool OnForgotten(IActorContext context, ReplicaForgetResponse done)
    {
        _removed += done.IsForgotten ? 1 : 0;
        _stay += done.Stays ? 1 : 0;
        context.Count(Counter.KeysCleared, done.IsForgotten ? 1 : 0);
        if (--_underWay > 0)
            return false;
        return _removed + _stay == _keys.Count ? End(context) : ReadNext(context);
    }

    /// <returns>True when it has sent its response.</returns>
    public bool OnRead(IActorContext context, StoreReadResponse done)
    {
        bool isRead = done.Outcome == StoreOutcome.Done && ObjectHead.TryDecode(done.Object, out _);
        _damaged += isRead || done.Outcome is not (StoreOutcome.Done or StoreOutcome.Corrupt) ? 0 : 1;
        return ReadNext(context);
    }

    // Ends between two places; otherwise the next step would begin with keys of this one.
    private void Take(StoreScanResponse done)
    {
        List<StoreKey> part = [.. done.Keys];
        part.Sort(StoreKey.CompareByHash);
        foreach (StoreKey key in part)
        {
            if (_keys.Count >= step.KeysMax && range.CursorOf(key) != range.CursorOf(_keys[^1]))
            {
                _next = range.CursorOf(key);
                return;
            }

            _keys.Add(key);
        }

        // The store chose the end of the part: keys at the same place as its last key wait for the next pass.
        if (done.NextCursor >= 0)
            _next = range.CursorOf(_keys[^1]) + 1;
    }

    private void Remove(IActorContext context, StoreKey key)
    {
        _underWay++;
        context.Send(
            context.Self with { Role = ActorRole.Replica }, new ReplicaForgetRequest(key, 0, context.Self) { ClearStamp = step.Stamp });
    }

    private bool ReadNext(IActorContext context)
    {
        if (_read == _keys.Count)
            return End(context);
        context.SendToStore(new StoreReadRequest(_keys[_read++], ticket, context.Self));
        return false;
    }

    private void Scan(IActorContext context, long scanCursor) => context.SendToStore(
        new StoreScanRequest(range.HashAt(step.Cursor), range.Last, scanCursor, ticket, context.Self));

    private bool End(IActorContext context)
    {
        long next = range.Has(_next) ? _next : -1;
        context.Send(step.ReplyTo, new ClearStepResponse(step.Ticket, _keys.Count, _removed, _damaged, next) { Stay = _stay });
        return true;
    }
}
