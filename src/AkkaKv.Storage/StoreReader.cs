using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>The reads of one loop, with and without messages.</summary>
internal sealed class StoreReader(LoopIndex index, IStoreBackend backend, Action<StoreKey> requireOwned) : IStoreReader
{
    // A larger object is read by a request, which may refuse it for its size.
    private const int SmallBytesMax = 16 << 10;

    public StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        int number = NumberOf(key, space);
        return number < 0 ? StoreOutcome.Done : backend.Read(new(key, space, number, IsUse: false, MayWait: true), out stored)!.Value;
    }

    public bool TryRead(StoreKey key, bool isUse, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        int number = NumberOf(key, StoreSpace.Objects);
        return number < 0 || (backend.ObjectBytesOf(StoreSpace.Objects, number, key) <= SmallBytesMax
            && backend.Read(new(key, StoreSpace.Objects, number, isUse, MayWait: false), out stored) == StoreOutcome.Done);
    }

    public ulong? VersionOf(StoreKey key) => NumberOf(key, StoreSpace.Objects) < 0 ? 0 : null;

    public void Answer(StoreReadRequest request, Action<Address, Message> send) => send(request.ReplyTo, ResponseOf(request));

    private StoreReadResponse ResponseOf(StoreReadRequest request)
    {
        int number = NumberOf(request.Key, request.Space);
        if (number < 0)
            return new StoreReadResponse(request.Ticket, StoreOutcome.Done, default);
        long objectBytes = backend.ObjectBytesOf(request.Space, number, request.Key);
        if (request.Refuses(objectBytes))
            return StoreReadResponse.TooLarge(request.Ticket, objectBytes);
        try
        {
            var read = new EntryRead(request.Key, request.Space, number, request.IsUse, MayWait: true);
            return new StoreReadResponse(request.Ticket, backend.Read(read, out ReadOnlyMemory<byte> stored)!.Value, stored);
        }
        catch (OutOfMemoryException) when (request.ObjectBytesMax > 0)
        {
            // Another replica may answer a client's read. Everything else must not continue without the object.
            return new StoreReadResponse(request.Ticket, StoreOutcome.Busy, default);
        }
    }

    private int NumberOf(StoreKey key, StoreSpace space)
    {
        requireOwned(key);
        return index.Of(space).NumberOf(key.Bytes.Span, key.Hash);
    }
}
