using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>The reads of one loop, with and without messages.</summary>
/// <param name="post">Hands work to the loop, from any thread.</param>
internal sealed class StoreReader(
    LoopIndex index, IStoreBackend backend, Action<StoreKey> requireOwned, Action<Action<Action<Address, Message>>> post) : IStoreReader
{
    // A larger object is read by a request, which may refuse it for its size.
    private const int SmallBytesMax = 16 << 10;

    public required Func<int, bool> HasRoom { get; init; }

    /// <summary>Keeps the compiler from removing the loads of a prefetch.</summary>
    public int Loaded { get; private set; }

    public bool HasRoomFor(int bytes) => HasRoom(bytes);

    public bool HasPages => index.Of(StoreSpace.Pages).Count > 0;

    public StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        int number = NumberOf(key, space);
        return number < 0 ? StoreOutcome.Done : backend.Read(new(key, space, number, IsUse: false, MayWait: true), out stored)!.Value;
    }

    public StoreOutcome? ReadCachedPage(StoreKey page, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        int number = NumberOf(page, StoreSpace.Pages);
        return number < 0 ? StoreOutcome.Done : backend.Read(new(page, StoreSpace.Pages, number, IsUse: false, MayWait: false), out stored);
    }

    public bool TryRead(StoreKey key, bool isUse, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        int number = NumberOf(key, StoreSpace.Objects);
        return number < 0 || (backend.ObjectBytesOf(StoreSpace.Objects, number, key) <= SmallBytesMax
            && backend.Read(new(key, StoreSpace.Objects, number, isUse, MayWait: false), out stored) == StoreOutcome.Done);
    }

    public ReadOnlyMemory<byte>? ReadPatch(StoreKey key)
    {
        if (!index.Patches.Has(NumberOf(key, StoreSpace.Objects)))
            return null;
        Read(ObjectPatches.KeyOf(key), StoreSpace.Pages, out ReadOnlyMemory<byte> patch);
        return patch;
    }

    public ulong? VersionOf(StoreKey key) => NumberOf(key, StoreSpace.Objects) is not (>= 0 and var number) ? 0
        : index.Of(StoreSpace.Objects).VersionOf(number);

    public ulong? ReplaceableVersionOf(StoreKey key) =>
        NumberOf(key, StoreSpace.Objects) is >= 0 and var number ? index.Of(StoreSpace.Objects).ReplaceableVersionOf(number) : null;

    public void Prefetch(ReadOnlySpan<ulong> hashes, bool withObjects)
    {
        Span<int> numbers = stackalloc int[hashes.Length];
        Loaded = index.Of(StoreSpace.Objects).Prefetch(hashes, numbers) + (withObjects ? index.Cache.Prefetch(numbers) : 0);
    }

    public IndexPart Query(string bucket, ulong firstHash, IndexQuery query) =>
        index.Of(StoreSpace.Objects).Query(bucket, firstHash, query);

    public void Answer(StoreReadRequest request, Action<Address, Message> send, FetchedRecord? fetched = null)
    {
        if (ResponseOf(request, fetched) is { } response)
            send(request.ReplyTo, response);
    }

    /// <returns>Null while the record is being fetched.</returns>
    private StoreReadResponse? ResponseOf(StoreReadRequest request, FetchedRecord? fetched)
    {
        int number = NumberOf(request.Key, request.Space);
        if (number < 0)
            return new StoreReadResponse(request.Ticket, StoreOutcome.Done, default);
        long objectBytes = backend.ObjectBytesOf(request.Space, number, request.Key);
        if (request.Refuses(objectBytes))
            return StoreReadResponse.TooLarge(request.Ticket, objectBytes);
        try
        {
            // A record that has replaced the fetched one was just written, so the page cache has it.
            var read = new EntryRead(request.Key, request.Space, number, request.IsUse, MayWait: fetched is not null) { Fetched = fetched };
            if (backend.Read(read, out ReadOnlyMemory<byte> stored) is { } outcome)
                return new StoreReadResponse(request.Ticket, outcome, stored);
            Fetch(request, read);
            return null;
        }
        catch (OutOfMemoryException) when (request.ObjectBytesMax > 0)
        {
            // Another replica may answer a client's read. Everything else must not continue without the object.
            return new StoreReadResponse(request.Ticket, StoreOutcome.Busy, default);
        }
    }

    private void Fetch(StoreReadRequest request, in EntryRead read) =>
        backend.Fetch(read, fetched => post(send => Answer(request, send, fetched)));

    private int NumberOf(StoreKey key, StoreSpace space)
    {
        requireOwned(key);
        return index.Of(space).NumberOf(key.Span, key.Hash);
    }
}
