using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Execution;

/// <summary>
/// Runs the operations that change a key one after the other. Those that have waited together share one read and one write, so a hot key
/// gets cheaper as its load grows. The callers bound the queues: each operation has a place in the node's <see cref="RequestGate"/>.
/// </summary>
/// <remarks>Invariant: a key has a queue exactly while one <see cref="DrainAsync"/> runs for it.</remarks>
internal sealed class KeyQueues(KeyStore store, RequestGate gate, TimeProvider clock)
{
    private const int BatchOperationsMax = 256;

    // The bytes of values that the commands of a batch go through. It bounds their time and their replies.
    private const int BatchBytesMax = 1 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<EntryKey, Queue<Pending>> _queues = [];

    public Task<Reply> RunAsync(KeyOperation operation)
    {
        var pending = new Pending(operation, clock.GetTimestamp());
        Queue<Pending>? queue;
        lock (_lock)
        {
            if (_queues.TryGetValue(operation.Key, out queue))
            {
                queue.Enqueue(pending);
                return pending.Task;
            }

            _queues[operation.Key] = queue = new Queue<Pending>();
        }

        _ = DrainAsync(queue, pending);
        return pending.Task;
    }

    private async Task DrainAsync(Queue<Pending> queue, Pending? first)
    {
        while (first is not null)
        {
            List<Pending> batch = [first];
            try
            {
                await RunBatchAsync(queue, batch);
                batch.ForEach(static pending => pending.SetResult(pending.Reply));
            }
            catch (Exception failure)
            {
                batch.ForEach(pending => pending.TrySetException(failure));
            }

            EntryKey key = first.Operation.Key;
            lock (_lock)
            {
                if (!queue.TryDequeue(out first))
                    _queues.Remove(key);
            }
        }
    }

    private async ValueTask RunBatchAsync(Queue<Pending> queue, List<Pending> batch)
    {
        KeyOperation first = batch[0].Operation;
        RequireTime(batch[0], gate.Limits.RequestTimeout);
        using ResponseLease lease = gate.Responses.Open();
        KeyReading reading = await store.ReadAsync(first.Key, first.Options, lease);
        long bytes = 0;
        do
        {
            Pending pending = batch[^1];
            if (pending.Operation.MayTakeLong)
                await Task.Yield();
            pending.Reply = pending.Operation.Apply(reading);
            bytes += pending.Reply.Bytes.Length + (reading.State.Value?.Bytes.Length ?? 0);
        }
        while (bytes < BatchBytesMax && batch.Count < BatchOperationsMax && TryExtend(batch, queue));

        // The node that relayed the first operation stops waiting after three timeouts, and the write may take one.
        RequireTime(batch[0], 2 * gate.Limits.RequestTimeout);
        if (reading.State.IsChanged)
            await store.WriteAsync(first.Key, first.Options, reading);
    }

    private void RequireTime(Pending oldest, TimeSpan ageMax)
    {
        if (clock.GetElapsedTime(oldest.QueuedAt) > ageMax)
            throw new RedisException("TRYAGAIN The command waited too long at the owner of its key, and was not executed.");
    }

    private bool TryExtend(List<Pending> batch, Queue<Pending> queue)
    {
        KeyOperation first = batch[0].Operation;
        lock (_lock)
        {
            if (!queue.TryPeek(out Pending? next) || next.Operation.Options != first.Options)
                return false;
            batch.Add(queue.Dequeue());
            return true;
        }
    }

    private sealed class Pending(KeyOperation operation, long queuedAt) : TaskCompletionSource<Reply>
    {
        public KeyOperation Operation => operation;

        public long QueuedAt => queuedAt;

        /// <summary>The client gets it when the write is acknowledged.</summary>
        public Reply Reply { get; set; }
    }
}
