using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Legacy;

/// <summary>
/// Runs the operations that change a key one after the other. Those that have waited together share one read and one write, so a hot key
/// gets cheaper as its load grows. The callers bound the queues: each operation has a place in the node's <see cref="RequestGate"/>.
/// </summary>
/// <remarks>
/// Invariant: a key has a queue exactly while an operation holds it. An operation runs when it holds all its keys. It enters all their
/// queues at once, so it waits only for older operations, and there is no deadlock.
/// </remarks>
internal sealed class KeyQueues(KeyStore store, KeyWriter writer, RequestGate gate, TimeProvider clock)
{
    private const int BatchOperationsMax = 256;

    // A command may add two operations to the update. A longer one would be written as a whole value, which does not merge.
    private const int StructuredBatchOperationsMax = 63;

    // The bytes of values that the commands of a batch go through. It bounds their time and their replies.
    private const int BatchBytesMax = 1 << 20;

    private const int RunsAloneMax = 3;

    private readonly Lock _lock = new();
    private readonly Dictionary<EntryKey, Queue<Pending>> _queues = [];
    private volatile TaskCompletionSource? _closed;

    /// <returns>After <see cref="CloseAsync"/>: no reply, once the earlier operations on its keys have ended.</returns>
    public Task<Reply> RunAsync(KeyOperation operation)
    {
        var pending = new Pending(operation, clock.GetTimestamp());
        lock (_lock)
        {
            foreach ((EntryKey key, _) in operation.Keys)
            {
                if (_queues.TryAdd(key, []))
                    continue;
                _queues[key].Enqueue(pending);
                pending.KeysMissing++;
            }

            if (pending.KeysMissing > 0)
                return pending.Task;
        }

        _ = DrainAsync(pending);
        return pending.Task;
    }

    /// <summary>Declines the operations that have not begun, so that another node runs them. Completes when none is left.</summary>
    public Task CloseAsync()
    {
        lock (_lock)
        {
            _closed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_queues.Count == 0)
                _closed.TrySetResult();
            return _closed.Task;
        }
    }

    private async Task DrainAsync(Pending? first)
    {
        for (; first is not null; first = Release(first.Operation))
        {
            List<Pending> batch = [first];
            try
            {
                RequireTime(first, gate.Limits.RequestTimeout);
                if (_closed is null)
                    await RunAsync(batch, BatchOperationsMax);
                batch.ForEach(static pending => pending.SetResult(pending.Reply));
            }
            catch (RedisException error) when (MayPassAlone(error, batch.Count))
            {
                foreach (Pending pending in batch)
                    await RunAloneAsync(pending);
            }
            catch (Exception failure)
            {
                batch.ForEach(pending => pending.TrySetException(failure));
            }
        }
    }

    // The owner has refused the write: another client has changed what it relies on, or one operation has made it too large for all.
    private static bool MayPassAlone(RedisException error, int operations) =>
        error.Refusal is KvErrorCode.UpdateFailed or KvErrorCode.PreconditionFailed
        || (error.Refusal == KvErrorCode.ValueTooLarge && operations > 1);

    // It replaces the value of its key without looking at it.
    private static bool Overwrites(KeyOperation operation) =>
        operation is { IsTransaction: false, Requests: [var request] } && KeyCommand.ByName[request.Name].Overwrites(request);

    private ValueTask RunAsync(List<Pending> batch, int operationsMax) =>
        batch[0].Operation.Keys.Length == 1 ? RunBatchAsync(batch, operationsMax) : RunOnSeveralKeysAsync(batch[0]);

    private async ValueTask RunAloneAsync(Pending pending)
    {
        for (int runs = 1; !pending.Task.IsCompleted; runs++)
        {
            try
            {
                RequireTimeToWrite(pending);
                await RunAsync([pending], operationsMax: 1);
                pending.SetResult(pending.Reply);
            }
            catch (RedisException conflict) when (conflict.Refusal == KvErrorCode.PreconditionFailed)
            {
                // Another client has written the strong key since the read. Only the time limits these runs.
            }
            catch (Exception failure)
            {
                if (runs >= RunsAloneMax || failure is not RedisException error || !MayPassAlone(error, operations: 1))
                    pending.TrySetException(failure);
            }
        }
    }

    /// <summary>Passes the keys on. Returns one of the operations that can run now, and starts the others.</summary>
    private Pending? Release(KeyOperation ended)
    {
        Pending? ready = null;
        lock (_lock)
        {
            foreach ((EntryKey key, _) in ended.Keys)
            {
                if (!_queues[key].TryDequeue(out Pending? next))
                    _queues.Remove(key);
                else if (--next.KeysMissing == 0 && (ready ??= next) != next)
                    ThreadPool.UnsafeQueueUserWorkItem(other => _ = DrainAsync(other), next, preferLocal: false);
            }

            if (_queues.Count == 0)
                _closed?.TrySetResult();
        }

        return ready;
    }

    private async ValueTask RunBatchAsync(List<Pending> batch, int operationsMax)
    {
        KeyOperation first = batch[0].Operation;
        using ResponseLease lease = gate.Responses.Open();
        (bool isUnread, long readAt) = (Overwrites(first), clock.GetTimestamp());
        KeyReading reading = isUnread ? store.Unread() : await store.ReadAsync(first.Key, first.Options, lease);
        long bytes = 0;
        do
        {
            Pending pending = batch[^1];
            if (pending.Operation.MayTakeLong)
                await Task.Yield();
            pending.Reply = pending.Operation.ApplyAtSlot(reading);
            // The command was refused, so later ones need the stored value.
            if (isUnread && !reading.State.IsChanged)
                return;
            if (reading.State.Value is { IsStructured: true })
                operationsMax = Math.Min(operationsMax, StructuredBatchOperationsMax);
            bytes += pending.Reply.Bytes.Length + (reading.State.Value?.Size ?? 0);
        }
        while (bytes < BatchBytesMax && batch.Count < operationsMax && TryExtend(batch, reading, readAt));

        RequireTimeToWrite(batch[0]);
        if (!isUnread && !reading.State.IsChanged)
            return;
        long valueBytes = reading.State.Value?.Size ?? 0;
        if (!store.LargeWrites.TryEnter(valueBytes, out long began))
            throw RedisException.Of(gate.Shed(WriteWindow.Limit));
        try
        {
            if (!isUnread)
                await writer.WriteAsync(first.Key, first.Options, reading);
            else if (await writer.OverwriteAsync(first.Key, first.Options, reading.State.Value)
                is var written and not { ReplacedAll: true })
                await ReplaceOthersAsync(batch[0], reading, written, lease);
        }
        finally
        {
            // A write that misses its deadline is slow, which narrows the window too.
            store.LargeWrites.Leave(valueBytes, began, isDone: true);
        }
    }

    // An owner may hold a value that the coordinating one has missed. It would win by a later time, or appear when the new value expires.
    private async ValueTask ReplaceOthersAsync(Pending oldest, KeyReading unread, WriteReceipt? written, ResponseLease lease)
    {
        (EntryKey key, RequestOptions options) = (oldest.Operation.Key, oldest.Operation.Options);
        try
        {
            RequireTimeToWrite(oldest);
            EntrySnapshot found = await writer.ReadBackAsync(key, options, lease);
            if (written is not null && KeyWriter.IsSettledIn(unread.State, found.Siblings, written.Tag, store.Now))
                return;
            RequireTimeToWrite(oldest);
            await writer.WriteAsync(key, options, unread with { Entry = found });
        }
        catch (RedisException) when (written is not null)
        {
            throw new RedisException("INDETERMINATE The value was written, but an older one may remain beside it. Read the key.")
                { IsIndeterminate = true };
        }
    }

    private async ValueTask RunOnSeveralKeysAsync(Pending pending) =>
        pending.Reply = await new ReadAndWrite(store, writer, gate).RunAsync(pending.Operation, () => RequireTimeToWrite(pending));

    // The node that relayed the operation stops waiting after three timeouts, and the write may take one.
    private void RequireTimeToWrite(Pending oldest) => RequireTime(oldest, 2 * gate.Limits.RequestTimeout);

    private void RequireTime(Pending oldest, TimeSpan ageMax)
    {
        if (clock.GetElapsedTime(oldest.QueuedAt) > ageMax)
            throw new RedisException("TRYAGAIN The command waited too long for other commands of its key, and was not executed.");
    }

    private bool TryExtend(List<Pending> batch, KeyReading reading, long readAt)
    {
        KeyOperation first = batch[0].Operation;
        lock (_lock)
        {
            Queue<Pending> queue = _queues[first.Key];
            if (!queue.TryPeek(out Pending? next) || next.Operation.Options != first.Options || next.Operation.Keys.Length > 1)
                return false;

            // Only a write, by its condition, shows that a strong key was still unchanged when a later command arrived.
            if (next.QueuedAt >= readAt && !reading.State.IsChanged && StrongNames.IsStrong(first.Key.Bucket))
                return false;
            batch.Add(queue.Dequeue());
            return true;
        }
    }

    private sealed class Pending(KeyOperation operation, long queuedAt) : TaskCompletionSource<Reply>
    {
        public KeyOperation Operation => operation;

        public long QueuedAt => queuedAt;

        /// <summary>The number of its keys that other operations hold.</summary>
        public int KeysMissing { get; set; }

        /// <summary>The client gets it when the write is acknowledged.</summary>
        public Reply Reply { get; set; }
    }
}
