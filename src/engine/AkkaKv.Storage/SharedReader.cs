using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage;

/// <summary>One loop's reads of a store with several loops. A read of a key goes to the index that has it.</summary>
/// <remarks>
/// The leader of a log runs a transaction within one handler, whatever loops its keys are on.
/// Invariant: a thread uses an index only within its <see cref="StoreReader.Gate"/>, and holds one gate at a time.
/// </remarks>
/// <param name="all">By loop; null until that loop has opened its port.</param>
internal sealed class SharedReader(StoreReader own, StoreReader?[] all, Func<ulong, int> loopOfHash) : IStoreReader
{
    public bool HasPages => own.HasPages;

    public string? Shortage => own.Shortage;

    public bool IsFull => own.IsFull;

    public bool IsReserveLow => own.IsReserveLow;

    public long DiskBytesLeft => own.DiskBytesLeft;

    public bool IsFilling => Array.Exists(all, static loop => loop?.Eviction.Lag == EvictionLag.Space);

    public bool IsReadOnly => own.IsReadOnly;

    public bool MayHaveLostWrites => own.MayHaveLostWrites;

    public long RecordsWritten => own.RecordsWritten;

    /// <summary>It needs no gate, because reads change nothing that it uses.</summary>
    public IEvictionIndex Eviction => own.Eviction;

    public bool HasRoomFor(int bytes) => own.HasRoomFor(bytes);

    public bool Owns(StoreKey key) => Of(key.Hash) == own;

    public bool Slows(StoreKey key) => Of(key.Hash).Eviction.Slows(key);

    public StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.Read(key, space, out stored);
    }

    public StoreOutcome? ReadCachedPage(StoreKey page, out ReadOnlyMemory<byte> stored)
    {
        using (Enter(page.Hash, out StoreReader reader))
            return reader.ReadCachedPage(page, out stored);
    }

    public bool TryRead(StoreKey key, out ReadOnlyMemory<byte> stored)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.TryRead(key, out stored);
    }

    public bool TryReadCached(StoreKey key, out ReadOnlyMemory<byte> stored)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.TryReadCached(key, out stored);
    }

    public ReadOnlyMemory<byte>? ReadPatch(StoreKey key)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.ReadPatch(key);
    }

    public ulong? VersionOf(StoreKey key)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.VersionOf(key);
    }

    public long ObjectBytesOf(StoreKey key)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.ObjectBytesOf(key);
    }

    public ulong? ReplaceableVersionOf(StoreKey key)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.ReplaceableVersionOf(key);
    }

    public DeadRecord? DeadOf(StoreKey key)
    {
        using (Enter(key.Hash, out StoreReader reader))
            return reader.DeadOf(key);
    }

    public DeadCount CountDead(ulong hash)
    {
        using (Enter(hash, out StoreReader reader))
            return reader.CountDead(hash);
    }

    public ulong? ListDead(ulong firstHash, ulong lastHash, TimeSpan age, int keysMax, ICollection<DeadRecord> found)
    {
        using (Enter(firstHash, out StoreReader reader))
            return reader.ListDead(firstHash, lastHash, age, keysMax, found);
    }

    public IndexPart Query(string bucket, ulong firstHash, IndexQuery query)
    {
        using (Enter(firstHash, out StoreReader reader))
            return reader.Query(bucket, firstHash, query);
    }

    public bool CanQueryAt(long nowMillis) => own.CanQueryAt(nowMillis);

    // Only the own index, because a hint is not worth a wait for another loop.
    public void Prefetch(ReadOnlySpan<ulong> hashes, bool withObjects)
    {
        lock (own.Gate)
            own.Prefetch(hashes, withObjects);
    }

    private StoreReader Of(ulong hash) => all[loopOfHash(hash)] ?? own;

    private Lock.Scope Enter(ulong hash, out StoreReader reader) => (reader = Of(hash)).Gate.EnterScope();
}
