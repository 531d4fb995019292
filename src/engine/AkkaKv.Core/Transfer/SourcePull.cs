using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Transfer;

/// <summary>One pull at its source: reads one object after the other, so that requests are served in between.</summary>
/// <remarks>
/// The parts of a scan arrive in the order of the hashes, and this class sorts the keys of a part. So a batch may end anywhere
/// in a part, and all keys before its end are in it or in an earlier batch.
/// </remarks>
internal sealed class SourcePull(TransferPullRequest pull, PartitionRange range, ulong ticket)
{
    // The bytes of an object in a batch besides its key and content.
    private const int KeyOverheadBytes = 32;

    private readonly List<TransferredObject> _objects = [];
    private readonly List<StoreKey> _damaged = [];
    private readonly Queue<StoreKey> _part = new();
    private long _scanCursor;
    private long _bytes;
    private int _leftOut;

    public Address Puller => pull.ReplyTo;

    /// <summary>The ticket of its requests to the store.</summary>
    public ulong Ticket => ticket;

    public void Begin(IActorContext context) => Scan(context);

    /// <returns>True when it has sent its response.</returns>
    public bool OnScanned(IActorContext context, StoreScanResponse done)
    {
        List<StoreKey> keys = [.. done.Keys];
        keys.Sort(StoreKey.CompareByHash);
        foreach (StoreKey key in keys)
            _part.Enqueue(key);
        _scanCursor = done.NextCursor;
        return GoOn(context);
    }

    /// <returns>True when it has sent its response.</returns>
    public bool OnRead(IActorContext context, StoreReadResponse done)
    {
        done = done with { Object = ObjectHead.Shared(done.Object) };
        StoreKey key = _part.Peek();
        int bytes = key.Bytes.Length + done.Object.Length + KeyOverheadBytes;
        if (done.Outcome != StoreOutcome.Done)
            _damaged.Add(key);
        else if (_objects.Count > 0 && _bytes + bytes > pull.BytesMax && !IsStuckAt(key))
            return End(context, range.CursorOf(key));
        else if (_objects.Count > 0 && _bytes + bytes > pull.BytesMax)
            _leftOut++;
        else if (!done.Object.IsEmpty)
            Add(key, done.Object, bytes);
        _part.Dequeue();
        return GoOn(context);
    }

    private int Keys => _objects.Count + _damaged.Count + _leftOut;

    // All objects of the batch have this hash: a batch that ended here would begin here again. So objects that do not fit are left
    // out.
    private bool IsStuckAt(StoreKey key) => range.CursorOf(key) == pull.Cursor;

    private bool GoOn(IActorContext context)
    {
        if (_part.TryPeek(out StoreKey? key))
        {
            if (Keys >= TransferBatch.KeysMax && !IsStuckAt(key))
                return End(context, range.CursorOf(key));
            if (Keys >= TransferBatch.KeysMax)
                return SkipHash(context);
            context.SendToStore(new StoreReadRequest(key, ticket, context.Self));
            return false;
        }

        if (_scanCursor < 0)
            return End(context, -1);
        Scan(context);
        return false;
    }

    // A batch full of keys with one hash: an attacker must have chosen them.
    private bool SkipHash(IActorContext context)
    {
        for (; _part.TryPeek(out StoreKey? key) && IsStuckAt(key); _leftOut++)
            _part.Dequeue();
        return GoOn(context);
    }

    private void Add(StoreKey key, ReadOnlyMemory<byte> value, int bytes)
    {
        _objects.Add(new TransferredObject(key, value));
        _bytes += bytes;
    }

    private void Scan(IActorContext context) => context.SendToStore(
        new StoreScanRequest(range.HashAt(pull.Cursor), range.Last, _scanCursor, ticket, context.Self));

    private bool End(IActorContext context, long next)
    {
        context.Send(pull.ReplyTo, new TransferBatch(pull.Ticket, TransferOutcome.Done, next, _objects, _damaged, _leftOut));
        return true;
    }
}
