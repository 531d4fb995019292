namespace AkkaKv.Core.Kernel;

/// <summary>Reads durable records without a message, for the thread of one event loop.</summary>
/// <remarks>A call that names a key or a hash reaches the index of any loop. Another loop's keys may change between two calls.</remarks>
public interface IStoreReader : IRecordReader
{
    /// <summary>True when the event loop has any record in <see cref="StoreSpace.Pages"/>.</summary>
    bool HasPages { get; }

    /// <summary>For people: which space the node lacks, and what fills it. Null while it has enough.</summary>
    string? Shortage => null;

    /// <summary>The disk or the memory is at its limit, so the store refuses writes that need space.</summary>
    bool IsFull => false;

    /// <summary>The store is full, and half of its reserve for deletes is used too.</summary>
    bool IsReserveLow => false;

    /// <summary>The bytes that may still be written before the disk refuses even deletes.</summary>
    long DiskBytesLeft => long.MaxValue;

    /// <summary>A write has failed, so the next opening may find records that the index lacks.</summary>
    bool IsReadOnly => false;

    /// <summary>The opening has found that the directory may lack writes of the last process, as after a crash without syncs.</summary>
    bool MayHaveLostWrites => false;

    /// <summary>The records that this process has appended to the log, for all event loops; 0 without a log.</summary>
    long RecordsWritten => 0;

    /// <summary>Null for a store that keeps no order of use.</summary>
    IEvictionIndex? Eviction => null;

    /// <summary>The writes use space faster than the evictions make it.</summary>
    bool IsFilling => Eviction?.Lag == EvictionLag.Space;

    /// <inheritdoc cref="IEvictionIndex.Slows"/>
    bool Slows(StoreKey key) => Eviction?.Slows(key) is true;

    /// <summary>Reads a small object of a replica if that needs no wait.</summary>
    /// <param name="stored">Empty when there is none.</param>
    /// <returns>False when it takes a <see cref="StoreReadRequest"/>: the record is large, damaged, or only on the disk.</returns>
    bool TryRead(StoreKey key, out ReadOnlyMemory<byte> stored);

    /// <summary>Reads an object of any size that is in memory. One that is asked for often enters the cache.</summary>
    bool TryReadCached(StoreKey key, out ReadOnlyMemory<byte> stored) => TryRead(key, out stored);

    /// <summary>Reads the patch of an object. The object must have been read since the opening, which drops an outdated one.</summary>
    /// <returns>Null without a patch; empty when it cannot be read.</returns>
    ReadOnlyMemory<byte>? ReadPatch(StoreKey key) => null;

    /// <summary>The <see cref="IndexState.Version"/> of an object; 0 for none, and null when the index does not know it.</summary>
    ulong? VersionOf(StoreKey key);

    /// <summary>The size of an object, which is not read for that; 0 for none.</summary>
    long ObjectBytesOf(StoreKey key) => 0;

    /// <summary>The version of an object that <see cref="RecordLife.IsReplaceable"/>; null for any other.</summary>
    ulong? ReplaceableVersionOf(StoreKey key) => null;

    /// <summary>What the index knows of an object that <see cref="RecordLife.IsDead"/>; null for any other.</summary>
    DeadRecord? DeadOf(StoreKey key) => null;

    /// <summary>The dead objects of the partition with this hash.</summary>
    DeadCount CountDead(ulong hash) => default;

    /// <summary>Adds the dead objects of the next part of a range that have this age, or precede the start.</summary>
    /// <param name="keysMax">The memory and the disk each add about so many.</param>
    /// <returns>The first hash after the part; null at the end of the range.</returns>
    ulong? ListDead(ulong firstHash, ulong lastHash, TimeSpan age, int keysMax, ICollection<DeadRecord> found) => null;

    /// <summary>Lets the processor load the index entries of these hashes at once, which lookups would load one by one.</summary>
    void Prefetch(ReadOnlySpan<ulong> hashes, bool withObjects)
    {
    }

    /// <summary>True while the store is so far from its limits that only a fault of the disk would fail a write of this size.</summary>
    bool HasRoomFor(int bytes) => false;

    /// <summary>False when <see cref="Query"/> may miss a value at this time, because the store has seen it expire later.</summary>
    bool CanQueryAt(long nowMillis) => true;

    /// <summary>Lists or counts the objects of one partition. It reads no record.</summary>
    /// <param name="bucket">As the keys have it; empty for all buckets.</param>
    /// <param name="firstHash">A hash of the partition. <see cref="IndexView.ByHash"/> begins there.</param>
    IndexPart Query(string bucket, ulong firstHash, IndexQuery query);
}

/// <summary>Reads the records of a store, or of its copy.</summary>
public interface IRecordReader
{
    /// <summary>False for a key whose replica is on another event loop.</summary>
    bool Owns(StoreKey key) => true;

    /// <summary>Reads an object, and waits for the disk if it must.</summary>
    /// <param name="stored">Empty when there is none, or when the outcome is not <see cref="StoreOutcome.Done"/>.</param>
    StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored);

    /// <summary>Reads a page, unless that would wait for the disk.</summary>
    /// <returns>Null when it would.</returns>
    StoreOutcome? ReadCachedPage(StoreKey page, out ReadOnlyMemory<byte> stored) => Read(page, StoreSpace.Pages, out stored);
}
