using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;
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

    /// <summary>Runs a read that waits for the disk.</summary>
    public required Action<Action> ScheduleRead { get; init; }

    public required ChangeRequests Changes { get; init; }

    public bool IsReadOnly => committer.Fault is not null;

    public bool MayHaveLostWrites => log.Identity.RenewedBecause is not null;

    public long RecordsWritten => committer.Records;

    public bool TakesPatches => true;

    public bool HasSpace(bool freesSpace) => space.Accepts(freesSpace);

    public bool IsReserveLow => space.IsReserveLow;

    public long DiskBytesLeft => space.BytesLeft;

    /// <summary>As <see cref="IEvictionIndex.ExcessShare"/>, for the disk alone.</summary>
    public double ExcessShare => space.ExcessShareOf(
        liveBytes: log.Indexes.Sum(static loop => loop.AllLiveBytes),
        evictableBytes: index.Eviction.BytesOfNode);

    public long SizeOf(StoreKey key, ReadOnlyMemory<byte> stored) =>
        RecordFormat.SizeOf(key.Bytes.Length, stored.Length + (_decryptor is null || stored.IsEmpty ? 0 : EnvelopeFormat.HeaderBytes));

    public long ObjectBytesOf(in EntryRead read) => read.Record.Bytes - RecordFormat.HeaderBytes - read.Key.Bytes.Length;

    public bool IsInMemory(in EntryRead read) => index.CacheFor(read.Record.Bytes).Has(read.Number);

    public StoreOutcome? Read(in EntryRead read, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        if (read.IsObjectInMemory && index.CacheFor(read.Record.Bytes).TryGet(read.Number, out stored))
            return StoreOutcome.Done;
        (LogPosition at, int recordBytes) = read.Record;
        bool isFetched = read.Fetched?.At == at;
        byte[]? bytes = isFetched ? read.Fetched!.Bytes : GC.AllocateUninitializedArray<byte>(recordBytes);
        if ((isFetched ? true : TryReadRecord(at, bytes!, read.MayWait)) is not { } isRead)
            return null;
        if (!isRead || bytes is null
            || !RecordFormat.TryRead(bytes, _seed, at, out RecordView record)
            || RecordTypes.PlainOf(record.Type) != RecordTypes.PutIn(read.Space)
            || !record.Key.SequenceEqual(read.Key.Span)
            || !RecordDecryptor.TryTakeObject(_decryptor, record, bytes, out Memory<byte> value))
        {
            damaged.Add(at, read.Key);
            return StoreOutcome.Corrupt;
        }

        ReadOnlyMemory<byte> patch = default;
        if (PatchOf(read) is { } ofPatch && Read(ofPatch, out patch) is not StoreOutcome.Done and var outcome)
            return outcome;
        stored = value;

        // A crash has prevented the removal of this patch. The next edit must not extend it, because its record is gone.
        if (!patch.IsEmpty && !KeptPayload.TryPatch(value, patch, bytes, out stored))
            index.Patches.OnReplaced(read.Key);
        if (read.IsObjectInMemory)
            index.CacheFor(recordBytes).Offer(read.Number, stored, Math.Max(recordBytes, stored.Length));
        return StoreOutcome.Done;
    }

    public void Fetch(in EntryRead read, Action<FetchedRecord> fetched)
    {
        (LogPosition at, int recordBytes) = read.Record;
        byte[] bytes = GC.AllocateUninitializedArray<byte>(recordBytes);
        (LogPosition At, int Bytes) patch = PatchOf(read)?.Record ?? default;
        ScheduleRead(() =>
        {
            // The loop then finds it in the page cache.
            if (patch.Bytes > 0)
                TryReadRecord(patch.At, new byte[patch.Bytes], mayWait: true);
            fetched(new FetchedRecord(at, TryReadRecord(at, bytes, mayWait: true) == true ? bytes : null));
        });
    }

    public void Commit(StoreCompletion batch) => queue.Enqueue(batch);

    public void Apply(in StagedOperation operation)
    {
        StoreKey key = operation.Key!;
        KeyIndex keys = index.Of(operation.Space);
        if (operation.Space == StoreSpace.Objects)
            index.Patches.OnReplaced(key);
        if (operation.Kind == StagedKind.Remove)
        {
            index.Uncache(key);
            keys.Remove(key.Span, key.Hash);
            return;
        }

        int number = keys.Put(key.Span, key.Hash, operation.At, operation.RecordBytes, operation.Life.State);
        keys.SetLife(number, operation.Life);
        if (operation.Space != StoreSpace.Objects)
            return;
        index.Cache.Replace(number, operation.RecordBytes > ObjectCache.SmallBytesMax ? default : operation.Object);
        index.LargeCache.Replace(number, default);
    }

    public StoreReserveDotsResponse Dots(StoreOutcome outcome, ulong first) => outcome == StoreOutcome.Done
        ? new StoreReserveDotsResponse(outcome, log.Identity.WriterId, first, committer.DotsPerBlock) { Session = log.SinceCrash }
        : new StoreReserveDotsResponse(outcome, log.Identity.WriterId, 0, 0);

    private EntryRead? PatchOf(in EntryRead read) =>
        read.IsObjectInMemory && index.Patches.Has(read.Number) && ObjectPatches.KeyOf(read.Key) is var key
            ? EntryRead.Of(index, key, StoreSpace.Pages, read.MayWait)
            : null;

    // A record that cannot be read and one that does not match have the same outcome. A compaction may close the file during a fetch.
    private bool? TryReadRecord(LogPosition at, byte[] bytes, bool mayWait)
    {
        try
        {
            return mayWait ? log.Engine.Segments.TryRead(at, bytes) : log.Engine.Segments.TryReadCached(at, bytes);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            return false;
        }
    }
}
