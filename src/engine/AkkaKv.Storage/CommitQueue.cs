using System.Runtime.InteropServices;
using AkkaKv.Core.Backups;

namespace AkkaKv.Storage;

/// <summary>
/// Batches waiting for the writer. Loops enqueue; the writer takes the waiting batches at once, so batches that arrive during one sync
/// share the next. Large batches are taken a few at a time, so that a small one never waits for all of them.
/// </summary>
/// <remarks>
/// Invariant: the writes of a key are taken in the order they were sent. So a small batch with a key of a waiting large one waits behind
/// it. The same holds for the writes of a <see cref="PortSequence"/>.
/// </remarks>
/// <param name="bytesMax">The limit of pending bytes. A 256th of it makes a batch large; a commit ends past a 16th of it.</param>
internal sealed class CommitQueue(long bytesMax)
{
    // All facts keep their order, as if they were one key.
    private const ulong FactsHash = 0;

    private readonly object _gate = new();
    private List<StoreCompletion> _waiting = [];
    private readonly Queue<StoreCompletion> _large = new();

    // By the hash of its key, how often a key occurs in the large batches.
    private readonly Dictionary<ulong, int> _largeKeys = [];

    // The number of large batches that have a part of a sequence.
    private int _largeSequenced;
    private (WritePause State, Func<TimeSpan> Clock)? _pause;
    private bool _stopping;
    private long _pendingBytes;
    private long _bytesLeft = long.MaxValue;

    public long PendingBytes => Interlocked.Read(ref _pendingBytes);

    /// <summary>A write was refused before it was staged.</summary>
    public bool HasRefused { get; set; }

    /// <summary>The <see cref="BatchScheduling"/> of the thread that has enqueued the last batch.</summary>
    public bool IsSenderBatching { get; private set; }

    public bool HasBatches
    {
        get
        {
            lock (_gate)
                return _waiting.Count + _large.Count > 0;
        }
    }

    /// <summary>The bytes that the disk has space for. They limit the pending bytes too, so that an accepted write has its space.</summary>
    public long BytesLeft { set => Volatile.Write(ref _bytesLeft, value); }

    /// <summary>Counts bytes against the limit.</summary>
    /// <remarks>A queue that is half empty takes a write of any size. Otherwise a few small writes could starve a large one.</remarks>
    /// <returns>False when the write must wait; nothing is counted then.</returns>
    public bool TryReserve(long bytes)
    {
        long before = Interlocked.Add(ref _pendingBytes, bytes) - bytes;
        bool hasRoom = before <= bytesMax / 2 || before + bytes <= bytesMax;
        if (before == 0 || (hasRoom && before + bytes <= Volatile.Read(ref _bytesLeft)))
            return true;
        Release(bytes);
        return false;
    }

    public bool IsHalfEmptyWith(long bytes) => PendingBytes + bytes <= Math.Min(bytesMax, Volatile.Read(ref _bytesLeft)) / 2;

    public void Release(long bytes) => Interlocked.Add(ref _pendingBytes, -bytes);

    public void Enqueue(StoreCompletion batch)
    {
        lock (_gate)
        {
            if (batch.Bytes >= bytesMax / 256 || FollowsLarge(batch))
                AddLarge(batch);
            else
                _waiting.Add(batch);
            IsSenderBatching = BatchScheduling.IsOn;
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Hands out no batch until the pause ends. To the loops that is a slow sync. Call it on the writer's thread.</summary>
    /// <returns>Ends the pause from any thread, as <see cref="WritePause.Resume"/>.</returns>
    public Func<bool> Pause(TimeProvider time)
    {
        (long began, var pause) = (time.GetTimestamp(), new WritePause(TimeSpan.Zero));
        lock (_gate)
        {
            _pause?.State.Break();
            _pause = (pause, () => time.GetElapsedTime(began));
        }

        return () =>
        {
            lock (_gate)
            {
                Monitor.Pulse(_gate);
                return pause.Resume();
            }
        };
    }

    /// <summary>Swaps the given empty list with the batches of the next commit; all that wait when the store is closing.</summary>
    /// <returns>False when no batch was waiting.</returns>
    public bool TakeAll(ref List<StoreCompletion> batches)
    {
        lock (_gate)
        {
            if (PauseLeft() > TimeSpan.Zero)
                return false;
            (_waiting, batches) = (batches, _waiting);
            for (long bytes = 0; _large.Count > 0 && (bytes <= bytesMax / 16 || _stopping); bytes += batches[^1].Bytes)
                batches.Add(TakeLarge());
            return batches.Count > 0;
        }
    }

    /// <summary>Waits for work, at most for the given time; null waits without a limit.</summary>
    /// <returns>False when there is no more work and the store is closing.</returns>
    public bool Wait(TimeSpan? atMost)
    {
        lock (_gate)
        {
            while (PauseLeft() is { Ticks: > 0 } left)
                Monitor.Wait(_gate, (int)Math.Ceiling(left.TotalMilliseconds));
            if (!HasBatches && !_stopping)
                Monitor.Wait(_gate, atMost is { } delay ? (int)Math.Ceiling(delay.TotalMilliseconds) : Timeout.Infinite);
            return HasBatches || !_stopping;
        }
    }

    public void Stop()
    {
        lock (_gate)
        {
            _stopping = true;
            Monitor.PulseAll(_gate);
        }
    }

    private TimeSpan PauseLeft()
    {
        if (_pause is not var (pause, clock))
            return TimeSpan.Zero;
        if (_stopping)
            pause.Break();
        TimeSpan left = pause.WaitAt(clock());
        _pause = left > TimeSpan.Zero ? _pause : null;
        return left;
    }

    private bool FollowsLarge(StoreCompletion batch)
    {
        if (_large.Count == 0)
            return false;
        if (batch.Sequence is not null && _largeSequenced > 0)
            return true;
        foreach (ref StagedOperation operation in batch.Operations)
        {
            if (TryHash(operation, out ulong hash) && _largeKeys.ContainsKey(hash))
                return true;
        }

        return false;
    }

    private void AddLarge(StoreCompletion batch)
    {
        _large.Enqueue(batch);
        _largeSequenced += batch.Sequence is null ? 0 : 1;
        foreach (ref StagedOperation operation in batch.Operations)
        {
            if (TryHash(operation, out ulong hash))
                CollectionsMarshal.GetValueRefOrAddDefault(_largeKeys, hash, out _)++;
        }
    }

    private StoreCompletion TakeLarge()
    {
        StoreCompletion batch = _large.Dequeue();
        _largeSequenced -= batch.Sequence is null ? 0 : 1;
        foreach (ref StagedOperation operation in batch.Operations)
        {
            if (TryHash(operation, out ulong hash) && --CollectionsMarshal.GetValueRefOrAddDefault(_largeKeys, hash, out _) == 0)
                _largeKeys.Remove(hash);
        }

        return batch;
    }

    // A reservation of dots depends on no other operation.
    private static bool TryHash(in StagedOperation operation, out ulong hash)
    {
        hash = operation.Key?.Hash ?? FactsHash;
        return operation.Kind != StagedKind.Dots;
    }
}
