using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>The reads of one loop, with and without messages.</summary>
/// <param name="post">Hands work to the loop, from any thread.</param>
internal sealed class StoreReader(
    LoopIndex index, IStoreBackend backend, Action<StoreKey> requireOwned, Action<Action<Action<Address, Message>>> post) : IStoreReader
{
    // A larger object is read by a request, which may refuse it for its size.
    private const int SmallBytesMax = 16 << 10;

    // Reads of large objects pause for a turn of the loop after so many bytes. Otherwise a burst of them would delay all other work,
    // and have all its objects in memory at once.
    private const int TurnBytesMax = 8 << 20;

    // Each miss of the cache pays for reading so many bytes into it. So a value that never stays there costs each miss little.
    private const int LoadedBytesPerMiss = 16 << 10;

    // Invariant: while reads are postponed, the loaded bytes are at their limit, and Resume is posted.
    private readonly Queue<StoreReadRequest> _postponed = new();
    private long _loadedBytes;
    private long _paidBytes;

    /// <inheritdoc cref="SharedReader"/>
    public Lock Gate { get; } = new();

    public required Func<int, bool> HasRoom { get; init; }

    public required Func<string?> DescribeShortage { get; init; }

    public required MemorySpace Memory { get; init; }

    public string? Shortage => DescribeShortage();

    public bool IsFull => Memory.IsFull || !backend.HasSpace(freesSpace: false);

    public bool IsReserveLow => Memory.IsReserveLow || backend.IsReserveLow;

    public long DiskBytesLeft => backend.DiskBytesLeft;

    /// <summary>Keeps the compiler from removing the loads of a prefetch.</summary>
    public int Loaded { get; private set; }

    public bool HasRoomFor(int bytes) => HasRoom(bytes);

    public bool IsReadOnly => backend.IsReadOnly;

    public bool MayHaveLostWrites => backend.MayHaveLostWrites;

    public long RecordsWritten => backend.RecordsWritten;

    public bool HasPages => index.Of(StoreSpace.Pages).Count > 0;

    public IEvictionIndex Eviction => index.Eviction;

    public StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        return Find(key, space, mayWait: true) is { } read ? backend.Read(read, out stored)!.Value : StoreOutcome.Done;
    }

    public StoreOutcome? ReadCachedPage(StoreKey page, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        return Find(page, StoreSpace.Pages, mayWait: false) is { } read ? backend.Read(read, out stored) : StoreOutcome.Done;
    }

    public bool TryRead(StoreKey key, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        return Find(key, StoreSpace.Objects, mayWait: false) is not { } read
            || (backend.ObjectBytesOf(read) <= SmallBytesMax && backend.Read(read, out stored) == StoreOutcome.Done);
    }

    public bool TryReadCached(StoreKey key, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        return Find(key, StoreSpace.Objects, mayWait: false) is { IsObjectInMemory: true } read
            && (backend.IsInMemory(read) || TryPayForLoad(read.Record.Bytes)) && backend.Read(read, out stored) == StoreOutcome.Done;
    }

    public ReadOnlyMemory<byte>? ReadPatch(StoreKey key)
    {
        if (!index.Patches.Has(NumberOf(key, StoreSpace.Objects)))
            return null;
        Read(ObjectPatches.KeyOf(key), StoreSpace.Pages, out ReadOnlyMemory<byte> patch);
        return patch;
    }

    public ulong? VersionOf(StoreKey key) => NumberOf(key, StoreSpace.Objects) is >= 0 and var number
        ? index.Of(StoreSpace.Objects).VersionOf(number)
        : index.Of(StoreSpace.Objects).Backlog?.Find(key.Span, key.Hash)?.Version ?? 0;

    public long ObjectBytesOf(StoreKey key) =>
        Find(key, StoreSpace.Objects, mayWait: false) is { } read ? backend.ObjectBytesOf(read) : 0;

    public DeadRecord? DeadOf(StoreKey key)
    {
        requireOwned(key);
        return index.Of(StoreSpace.Objects).Find(key.Span, key.Hash) is { Since: > 0 } found ? DeadOf(key, found) : null;
    }

    public DeadCount CountDead(ulong hash) => index.Counts.DeadIn(hash);

    public ulong? ListDead(ulong firstHash, ulong lastHash, TimeSpan age, int keysMax, ICollection<DeadRecord> found) =>
        index.Of(StoreSpace.Objects).Scan(firstHash, lastHash, index.Clock.Before(age), keysMax, (key, one) => found.Add(DeadOf(key, one)));

    public ulong? ReplaceableVersionOf(StoreKey key) =>
        NumberOf(key, StoreSpace.Objects) is >= 0 and var number ? index.Of(StoreSpace.Objects).ReplaceableVersionOf(number) : null;

    public void Prefetch(ReadOnlySpan<ulong> hashes, bool withObjects)
    {
        Span<int> numbers = stackalloc int[hashes.Length];
        Loaded = index.Of(StoreSpace.Objects).Prefetch(hashes, numbers) + (withObjects ? index.Cache.Prefetch(numbers) : 0);
    }

    public bool CanQueryAt(long nowMillis) => index.Of(StoreSpace.Objects).Backlog?.MayHaveValueAt(nowMillis) is not true;

    public IndexPart Query(string bucket, ulong firstHash, IndexQuery query) =>
        index.Of(StoreSpace.Objects).Query(bucket, firstHash, query);

    public void Answer(StoreReadRequest request, Action<Address, Message> send, FetchedRecord? fetched = null)
    {
        if (ResponseOf(request, fetched) is { } response)
            send(request.ReplyTo, response);
    }

    /// <returns>Null while the record is being fetched, or the read is postponed.</returns>
    private StoreReadResponse? ResponseOf(StoreReadRequest request, FetchedRecord? fetched)
    {
        // A record that has replaced the fetched one was just written, so the page cache has it.
        if (Find(request.Key, request.Space, mayWait: fetched is not null) is not { } read)
            return new StoreReadResponse(request.Ticket, StoreOutcome.Done, default);
        long objectBytes = backend.ObjectBytesOf(read);

        // A patch changes the size, which only a read then shows. A large object is not read for that, and is refused by its record.
        bool isMeasuredByRead = objectBytes <= ObjectCache.SmallBytesMax && read.IsObjectInMemory && index.Patches.Has(read.Number);
        if (!isMeasuredByRead && request.Refuses(objectBytes))
            return StoreReadResponse.TooLarge(request.Ticket, objectBytes);
        if (objectBytes > ObjectCache.SmallBytesMax && fetched is null && !(read.IsObjectInMemory && index.LargeCache.Has(read.Number))
            && TryPostpone(request, objectBytes))
            return null;
        try
        {
            if (backend.Read(read with { Fetched = fetched }, out ReadOnlyMemory<byte> stored) is { } outcome)
            {
                return request.Refuses(stored.Length)
                    ? StoreReadResponse.TooLarge(request.Ticket, stored.Length)
                    : new StoreReadResponse(request.Ticket, outcome, stored);
            }

            Fetch(request, read);
            return null;
        }
        catch (OutOfMemoryException) when (request.ObjectBytesMax > 0)
        {
            // Another replica may answer a client's read. Everything else must not continue without the object.
            return new StoreReadResponse(request.Ticket, StoreOutcome.Busy, default);
        }
    }

    private bool TryPayForLoad(int recordBytes)
    {
        if (!index.CacheFor(recordBytes).Takes(recordBytes) || (_paidBytes += LoadedBytesPerMiss) < recordBytes)
            return false;
        _paidBytes = 0;
        return true;
    }

    private bool TryPostpone(StoreReadRequest request, long objectBytes)
    {
        if (_loadedBytes < TurnBytesMax)
        {
            _loadedBytes += objectBytes;
            return false;
        }

        _postponed.Enqueue(request);
        if (_postponed.Count == 1)
            post(Resume);
        return true;
    }

    private void Resume(Action<Address, Message> send)
    {
        _loadedBytes = 0;
        while (_loadedBytes < TurnBytesMax && _postponed.TryDequeue(out StoreReadRequest? request))
            Answer(request, send);
        if (_postponed.Count > 0)
            post(Resume);
    }

    private void Fetch(StoreReadRequest request, in EntryRead read) =>
        backend.Fetch(read, fetched => post(send => Answer(request, send, fetched)));

    private DeadRecord DeadOf(StoreKey key, in WaitingRecord record) =>
        new(key, record.Version, index.Clock.AgeOf(record.Since)) { PrecedesStart = record.Since <= IndexClock.Opening };

    private EntryRead? Find(StoreKey key, StoreSpace space, bool mayWait)
    {
        requireOwned(key);
        return EntryRead.Of(index, key, space, mayWait);
    }

    private int NumberOf(StoreKey key, StoreSpace space)
    {
        requireOwned(key);
        return index.Of(space).NumberOf(key.Span, key.Hash);
    }
}
