using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>The objects of one loop, in the log.</summary>
internal sealed class LogBackend(
    LoopIndex index, OpenedLog log, CommitQueue queue, Committer committer, DiskSpace space, DamagedFiles damaged) : IStoreBackend
{
    private readonly uint _seed = RecordFormat.StoreSeed(log.Identity.StoreId);
    private readonly RecordDecryptor? _decryptor = log.Encryption?.NewDecryptor();

    public bool IsReadOnly => committer.Fault is not null;

    public bool HasSpace(bool freesSpace) => space.Accepts(freesSpace);

    public long SizeOf(StoreKey key, ReadOnlyMemory<byte> stored) =>
        RecordFormat.SizeOf(key.Bytes.Length, stored.Length + (_decryptor is null || stored.IsEmpty ? 0 : EnvelopeFormat.HeaderBytes));

    public StoreReadResponse Read(StoreReadRequest read)
    {
        ReadOnlySpan<byte> key = read.Key.Bytes.Span;
        if (!index.Of(read.Space).TryFind(key, read.Key.Hash, out LogPosition at, out int recordBytes))
            return new StoreReadResponse(read.Ticket, StoreOutcome.Done, default);
        long objectBytes = recordBytes - RecordFormat.HeaderBytes - key.Length;
        if (read.Refuses(objectBytes))
            return StoreReadResponse.TooLarge(read.Ticket, objectBytes);
        if (!TryAllocate(read, recordBytes, out byte[] bytes))
            return new StoreReadResponse(read.Ticket, StoreOutcome.Busy, default);
        if (!TryReadRecord(at, bytes)
            || !RecordFormat.TryRead(bytes, _seed, at, out RecordView record)
            || RecordTypes.PlainOf(record.Type) != RecordTypes.PutIn(read.Space)
            || !record.Key.SequenceEqual(key)
            || !RecordDecryptor.TryTakeObject(_decryptor, record, bytes, out Memory<byte> value))
        {
            damaged.Add(at, read.Key);
            return new StoreReadResponse(read.Ticket, StoreOutcome.Corrupt, default);
        }

        return new StoreReadResponse(read.Ticket, StoreOutcome.Done, value);
    }

    public void Commit(StoreCompletion batch) => queue.Enqueue(batch);

    public void Apply(in StagedOperation operation)
    {
        StoreKey key = operation.Key!;
        KeyIndex keys = index.Of(operation.Space);
        if (operation.Kind == StagedKind.Put)
            keys.SetLife(keys.Put(key.Bytes.Span, key.Hash, operation.At, operation.RecordBytes), operation.Life);
        else
            keys.Remove(key.Bytes.Span, key.Hash);
    }

    public StoreReserveDotsResponse Dots(StoreOutcome outcome, ulong first) => outcome == StoreOutcome.Done
        ? new StoreReserveDotsResponse(outcome, log.Identity.WriterId, first, committer.DotsPerBlock)
        : new StoreReserveDotsResponse(outcome, log.Identity.WriterId, 0, 0);

    // A client's read may find the memory used up by others, and another replica may answer it. Everything else must not go on without
    // the object.
    private static bool TryAllocate(StoreReadRequest read, int count, out byte[] bytes)
    {
        try
        {
            bytes = GC.AllocateUninitializedArray<byte>(count);
            return true;
        }
        catch (OutOfMemoryException) when (read.ObjectBytesMax > 0)
        {
            bytes = [];
            return false;
        }
    }

    // A record that cannot be read and one that does not match have the same outcome.
    private bool TryReadRecord(LogPosition at, byte[] bytes)
    {
        try
        {
            return log.Engine.Segments.TryRead(at, bytes);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
