using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Index;

/// <summary>
/// Fills the indexes of all loops at an opening. It collects up to a million changes and applies them in the order of their hashes:
/// changes of one bucket then follow each other while the bucket is in the processor's cache. Changes of one key keep their order. Large
/// batches are applied by one thread for each loop.
/// </summary>
/// <param name="batchBytesMax">Bounds the part of the buffers that is touched, and so takes memory.</param>
internal sealed class IndexLoader(LoopIndex[] indexes, long batchBytesMax = long.MaxValue) : IDisposable
{
    private const int ChangesMax = 1 << 20;
    private const int ChangeBytes = 56;
    private const int KeyBytesMax = 64 << 20;

    // Fewer changes than this are applied before another thread has started.
    private const int ParallelMin = 1 << 14;

    // The leading bits of the hash by which changes are ordered: about a bucket each in an index with millions of keys.
    private const int GroupBits = 12;

    private readonly NativeArray<Change> _changes = new(ChangesMax);
    private readonly NativeArray<byte> _keys = new(KeyBytesMax);
    private readonly NativeArray<Change> _sorted = new(ChangesMax);
    private readonly NativeArray<byte> _sortedKeys = new(KeyBytesMax);
    private int _count;
    private int _keyBytes;

    /// <summary>The memory of all indexes after the last batch.</summary>
    public long IndexBytes { get; private set; }

    public void Put(
        int loop, StoreSpace space, ReadOnlySpan<byte> key, ulong hash, LogPosition at, int bytes, (IndexState State, bool IsDead) known)
    {
        if (_count == ChangesMax || _keyBytes + key.Length > KeyBytesMax || _keyBytes + ((long)_count * ChangeBytes) > batchBytesMax)
            Apply();
        key.CopyTo(_keys.Span[_keyBytes..]);
        _changes.Span[_count++] =
            new Change(hash, at, bytes, _keyBytes, (ushort)key.Length, (ushort)loop, space, known.IsDead, known.State);
        _keyBytes += key.Length;
    }

    public void Remove(int loop, StoreSpace space, ReadOnlySpan<byte> key, ulong hash) => Put(loop, space, key, hash, default, 0, default);

    /// <summary>Applies the remaining changes, and orders the keys of the objects.</summary>
    public void Finish(int partitions)
    {
        Apply();
        long keys = indexes.Sum(static index => index.Of(StoreSpace.Objects).Count);
        ForEachLoop(keys, loop => indexes[loop].Of(StoreSpace.Objects).Order(partitions));
    }

    public void Dispose()
    {
        _changes.Dispose();
        _keys.Dispose();
        _sorted.Dispose();
        _sortedKeys.Dispose();
    }

    private void Apply()
    {
        SortByHash();
        ForEachLoop(_count, Apply);
        IndexBytes = indexes.Sum(static index => index.Bytes);
        _count = 0;
        _keyBytes = 0;
    }

    private void ForEachLoop(long keys, Action<int> work)
    {
        if (keys >= ParallelMin && indexes.Length > 1)
        {
            Parallel.For(0, indexes.Length, work);
            return;
        }

        for (int loop = 0; loop < indexes.Length; loop++)
            work(loop);
    }

    private void Apply(int loop)
    {
        foreach (ref readonly Change change in _sorted.Span[.._count])
        {
            if (change.Loop != loop)
                continue;
            KeyIndex index = indexes[loop].Of(change.Space);
            ReadOnlySpan<byte> key = _sortedKeys.Span.Slice(change.KeyStart, change.KeyBytes);
            if (change.RecordBytes > 0)
                indexes[loop].Load(change.Space, index.Put(key, change.Hash, change.At, change.RecordBytes, change.State), change.IsDead);
            else
                index.Remove(key, change.Hash);
        }
    }

    // A counting sort, which keeps the order of equal ones. It moves the changes and their keys, so that applying them reads memory in
    // order.
    private void SortByHash()
    {
        var next = new (int Change, int Key)[1 << GroupBits];
        foreach (ref readonly Change change in _changes.Span[.._count])
        {
            ref (int Change, int Key) group = ref next[GroupOf(change)];
            group = (group.Change + 1, group.Key + change.KeyBytes);
        }

        (int Change, int Key) sum = default;
        foreach (ref (int Change, int Key) start in next.AsSpan())
            (start, sum) = (sum, (sum.Change + start.Change, sum.Key + start.Key));
        foreach (ref readonly Change change in _changes.Span[.._count])
        {
            ref (int Change, int Key) place = ref next[GroupOf(change)];
            _keys.Span.Slice(change.KeyStart, change.KeyBytes).CopyTo(_sortedKeys.Span[place.Key..]);
            _sorted.Span[place.Change] = change with { KeyStart = place.Key };
            place = (place.Change + 1, place.Key + change.KeyBytes);
        }
    }

    private static int GroupOf(in Change change) => (int)(change.Hash >> (64 - GroupBits));

    /// <param name="RecordBytes">0 for a removal.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Change(
        ulong Hash, LogPosition At, int RecordBytes, int KeyStart, ushort KeyBytes, ushort Loop, StoreSpace Space, bool IsDead,
        IndexState State);
}
