using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>The objects of one loop, in memory.</summary>
internal sealed class MemoryBackend(
    LoopIndex index, CommitQueue pending, Func<ulong> takeDots, ulong writerId, int dotsPerBlock, MemorySpace memory) : IStoreBackend
{
    // About what a key takes beside its name and its object.
    private const int KeyOverheadBytes = 104;

    private readonly MemoryObjects _objects = new();
    private readonly MemoryObjects _hints = new();
    private readonly MemoryObjects _pages = new();
    private long _batches;

    // What the writes and evictions of this turn will add to the memory.
    private long _turnBytes;

    // The size of a paged value is not known here, so a turn evicts only one.
    private bool _hasEvictedPages;

    /// <summary>The replica that evicts the key with a hash; null when nothing is evicted.</summary>
    public Func<ulong, Address>? EvictorOfHash { get; init; }

    public (long Bytes, long IdleBytes) ObjectMemory =>
        (_objects.Bytes + _hints.Bytes + _pages.Bytes, _objects.IdleBytes + _hints.IdleBytes + _pages.IdleBytes);

    public bool IsReadOnly => false;

    public bool HasSpace(bool freesSpace) => true;

    /// <summary>Safe to read from any thread.</summary>
    public long Batches => Volatile.Read(ref _batches);

    public long SizeOf(StoreKey key, ReadOnlyMemory<byte> stored) => key.Bytes.Length + (long)stored.Length;

    public long ObjectBytesOf(in EntryRead read) => read.Record.Bytes;

    public StoreOutcome? Read(in EntryRead read, out ReadOnlyMemory<byte> stored)
    {
        if (read.IsUse && MayEvict(read.Space, read.Key))
            _objects.Link(read.Number);
        stored = ObjectsOf(read.Space)[read.Number];
        return StoreOutcome.Done;
    }

    public bool Enlarges(StoreWriteRequest write, int number) => write.Object.Length > ObjectsOf(write.Space)[number]!.Length;

    // A write evicts at most twice its size, because the evictions of other writes may still be under way. The replica may keep a key,
    // so the key stays in the order.
    public void MakeSpace(StoreWriteRequest write, Action<Address, Message> send)
    {
        if (EvictorOfHash is null)
            return;
        byte[]? before = ObjectsOf(write.Space)[NumberOf(write.Space, write.Key)];
        long growth = write.Object.Length + (before is null ? write.Key.Bytes.Length + KeyOverheadBytes : -before.Length);
        _turnBytes = memory.IsFull ? 0 : _turnBytes + growth;
        long wanted = Math.Min(2 * growth, memory.ExcessBytes + _turnBytes);
        for (int first = MemoryObjects.None; wanted > 0 && !_hasEvictedPages && _objects.Oldest != first;)
        {
            int number = _objects.Oldest;
            StoreKey key = index.Of(StoreSpace.Objects).KeyOf(number);
            long bytes = SizeOf(key, _objects[number]) + KeyOverheadBytes;
            (first, wanted, _turnBytes) = (first == MemoryObjects.None ? number : first, wanted - bytes, _turnBytes - bytes);
            _objects.Link(number);
            _hasEvictedPages = PageStore.NamesPages(_objects[number]);
            send(EvictorOfHash(key.Hash), new StoreEvictionDue(key));
        }
    }

    // A commit completes immediately, but the completion still passes through the host: responses within the same turn
    // would hide errors that the durable store shows.
    public void Commit(StoreCompletion batch)
    {
        foreach (ref StagedOperation operation in batch.Operations)
        {
            if (operation.Kind == StagedKind.Dots)
                operation.FirstDot = takeDots();
        }

        batch.Outcome = StoreOutcome.Done;
        (_turnBytes, _hasEvictedPages) = (0, false);
        pending.Release(batch.Bytes);
        Volatile.Write(ref _batches, _batches + 1);
        batch.Completed(batch);
    }

    public void Apply(in StagedOperation operation)
    {
        KeyIndex keys = index.Of(operation.Space);
        StoreKey key = operation.Key!;
        if (operation.Kind == StagedKind.Remove)
        {
            if (NumberOf(operation.Space, key) is >= 0 and var removed)
                ObjectsOf(operation.Space).Set(removed, null, isDead: true);
            keys.Remove(key.Span, key.Hash);
            return;
        }

        int number = keys.Put(key.Span, key.Hash, default, operation.Object.Length, operation.Life.State);
        keys.SetLife(number, operation.Life);
        ObjectsOf(operation.Space).Set(number, ArrayOf(operation.Object), operation.Life.IsDead);
        if (MayEvict(operation.Space, key))
            _objects.Link(number, asOldest: operation.Life.IsDead);
    }

    public StoreReserveDotsResponse Dots(StoreOutcome outcome, ulong first) => new(outcome, writerId, first, dotsPerBlock);

    // A view of a larger buffer is copied, because the rest would stay alive uncounted.
    private static byte[] ArrayOf(ReadOnlyMemory<byte> stored) =>
        MemoryMarshal.TryGetArray(stored, out ArraySegment<byte> view) && view.Array?.Length == view.Count ? view.Array : stored.ToArray();

    private bool MayEvict(StoreSpace space, StoreKey key) => EvictorOfHash is not null && space == StoreSpace.Objects && !key.IsStrong;

    private int NumberOf(StoreSpace space, StoreKey key) => index.Of(space).NumberOf(key.Span, key.Hash);

    private MemoryObjects ObjectsOf(StoreSpace space) =>
        space == StoreSpace.Objects ? _objects : space == StoreSpace.Hints ? _hints : _pages;
}
