using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>The objects of one loop, in memory.</summary>
internal sealed class MemoryBackend(LoopIndex index, CommitQueue pending, Func<ulong> takeDots, ulong writerId, int dotsPerBlock)
    : IStoreBackend
{
    // A larger hint stays in memory until the eviction of its value replaces it.
    private const int SpilledBytesMax = 2048;

    private readonly MemoryObjects _objects = new();
    private readonly MemoryObjects _hints = new();
    private readonly MemoryObjects _pages = new();
    private readonly MemoryObjects _entries = new();

    // Such a hint mostly ends with the object that this node has itself. It then keeps only its head, and finds that object here by
    // its number. Otherwise a cache would take twice its size while a member is away.
    private readonly Dictionary<int, byte[]> _hintedObjects = [];
    private long _batches;

    public (long Bytes, long IdleBytes) ObjectMemory => (
        _objects.Bytes + _hints.Bytes + _pages.Bytes + _entries.Bytes,
        _objects.IdleBytes + _hints.IdleBytes + _pages.IdleBytes + _entries.IdleBytes);

    public long EntryMemory => _entries.Bytes - _entries.IdleBytes;

    public bool IsReadOnly => false;

    public bool HasSpace(bool freesSpace) => true;

    public bool MaySpill => index.Eviction.IsTracking;

    /// <summary>Safe to read from any thread.</summary>
    public long Batches => Volatile.Read(ref _batches);

    public long SizeOf(StoreKey key, ReadOnlyMemory<byte> stored) => key.Bytes.Length + (long)stored.Length;

    public long ObjectBytesOf(in EntryRead read) => read.Record.Bytes - read.Key.Bytes.Length;

    public StoreOutcome? Read(in EntryRead read, out ReadOnlyMemory<byte> stored)
    {
        stored = read.Number < 0 ? read.Spilled
            : read.Space == StoreSpace.Hints ? WholeHintOf(read.Number)
            : ObjectsOf(read.Space)[read.Number];
        return StoreOutcome.Done;
    }

    public bool Enlarges(StoreWriteRequest write, int number) => write.Object.Length > ObjectsOf(write.Space)[number]!.Length;

    /// <summary>Moves a dead key or a hint to the backlog, with its object. Only the buckets that evict may use the disk.</summary>
    public void Spill(StoreSpace space, int number)
    {
        KeyIndex keys = index.Of(space);
        ReadOnlySpan<byte> key = keys.KeyBytesOf(number);
        if (keys.RecordOf(number).Bytes - key.Length <= SpilledBytesMax && ObjectsOf(space)[number] is { Length: > 0 } stored
            && index.Eviction.Tracks(key) && keys.TrySpill(number, stored))
            ObjectsOf(space).Set(number, null, isDead: true);
    }

    // A commit completes immediately, but the completion still passes through the host: responses within the same turn
    // would hide errors that the durable store shows.
    public void Commit(StoreCompletion batch)
    {
        foreach (ref StagedOperation operation in batch.Operations)
        {
            if (operation.Kind == StagedKind.Dots)
                operation.FirstDot = takeDots();
            else if (operation.Number != 0 && batch.Sequence!.Admits(ref operation))
                batch.Sequence.OnWritten(operation);
        }

        batch.Sequence?.OnSyncEnded(isDone: true);
        batch.Outcome = StoreOutcome.Done;
        pending.Release(batch.Bytes);
        Volatile.Write(ref _batches, _batches + 1);
        batch.Completed(batch);
    }

    public void Apply(in StagedOperation operation)
    {
        KeyIndex keys = index.Of(operation.Space);
        StoreKey key = operation.Key!;
        EndSharing(operation.Space, key);
        if (operation.Kind == StagedKind.Remove)
        {
            if (NumberOf(operation.Space, key) is >= 0 and var removed)
                ObjectsOf(operation.Space).Set(removed, null, isDead: true);
            keys.Remove(key.Span, key.Hash);
            return;
        }

        int number = keys.Put(key.Span, key.Hash, default, key.Bytes.Length + operation.Object.Length, operation.Life.State);
        keys.SetLife(number, operation.Life);
        ReadOnlyMemory<byte> kept = operation.Space == StoreSpace.Hints ? Share(number, key, operation.Object) : operation.Object;
        ObjectsOf(operation.Space).Set(number, ArrayOf(kept), operation.Life.IsDead);
    }

    public StoreReserveDotsResponse Dots(StoreOutcome outcome, ulong first) => new(outcome, writerId, first, dotsPerBlock);

    // A view of a larger buffer is copied, because the rest would stay alive uncounted.
    private static byte[] ArrayOf(ReadOnlyMemory<byte> stored) =>
        MemoryMarshal.TryGetArray(stored, out ArraySegment<byte> view) && view.Array?.Length == view.Count ? view.Array : stored.ToArray();

    /// <returns>The part of the hint that it must keep itself.</returns>
    private ReadOnlyMemory<byte> Share(int number, StoreKey key, ReadOnlyMemory<byte> hint)
    {
        if (hint.Length <= SpilledBytesMax || NumberOf(StoreSpace.Objects, key) is not (>= 0 and var held)
            || _objects[held] is not { } own || !hint.Span.EndsWith(own))
            return hint;
        _hintedObjects.Add(number, own);
        return hint[..^own.Length];
    }

    // A hint that outlives the shared object must count that memory.
    private void EndSharing(StoreSpace changed, StoreKey key)
    {
        if (_hintedObjects.Count == 0 || NumberOf(StoreSpace.Hints, key) is not (>= 0 and var number))
            return;
        if (changed == StoreSpace.Objects)
            _hints.Set(number, WholeHintOf(number), isDead: false);
        _hintedObjects.Remove(number);
    }

    private byte[] WholeHintOf(int number) =>
        _hintedObjects.TryGetValue(number, out byte[]? shared) ? [.. _hints[number]!, .. shared] : _hints[number]!;

    private int NumberOf(StoreSpace space, StoreKey key) => index.Of(space).NumberOf(key.Span, key.Hash);

    private MemoryObjects ObjectsOf(StoreSpace space) => space switch
    {
        StoreSpace.Objects => _objects,
        StoreSpace.Hints => _hints,
        StoreSpace.Pages => _pages,
        _ => _entries,
    };
}
