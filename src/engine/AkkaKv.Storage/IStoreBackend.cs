using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>The storage behind one loop's port: reads objects and commits the batches of turns.</summary>
internal interface IStoreBackend
{
    /// <summary>True when the store refuses all writes until it is reopened.</summary>
    bool IsReadOnly { get; }

    /// <inheritdoc cref="IStoreReader.MayHaveLostWrites"/>
    bool MayHaveLostWrites => false;

    /// <inheritdoc cref="IStoreReader.RecordsWritten"/>
    long RecordsWritten => 0;

    /// <summary>It stores patches as they are: see <see cref="StoreWriteRequest.Whole"/>.</summary>
    bool TakesPatches => false;

    /// <summary>Null for a store without a log.</summary>
    ChangeRequests? Changes => null;

    /// <summary>Whether the disk has space for a write now.</summary>
    /// <param name="freesSpace">The key needs less space after it.</param>
    bool HasSpace(bool freesSpace);

    /// <summary>As <see cref="IStoreReader.IsReserveLow"/>, for the disk alone.</summary>
    bool IsReserveLow => false;

    /// <inheritdoc cref="IStoreReader.DiskBytesLeft"/>
    long DiskBytesLeft => long.MaxValue;

    /// <summary>The memory of the objects, and the part of it that dead keys and free places take.</summary>
    (long Bytes, long IdleBytes) ObjectMemory => default;

    /// <summary>The part of that memory which the entries of replicated logs take.</summary>
    long EntryMemory => 0;

    /// <summary>Whether a write needs more memory than the present object of its key.</summary>
    /// <param name="number">The key's entry in the index.</param>
    bool Enlarges(StoreWriteRequest write, int number) => false;

    /// <summary>Whether dead keys and hints may move to the backlog now.</summary>
    /// <remarks>On a nearly full disk they stay in memory. The backlog needs the remaining space for its removals.</remarks>
    bool MaySpill => HasSpace(freesSpace: false) && !IsReadOnly;

    /// <summary>The bytes that an operation counts against the limit of pending bytes.</summary>
    long SizeOf(StoreKey key, ReadOnlyMemory<byte> stored);

    /// <summary>About the size of an object that is in the index.</summary>
    long ObjectBytesOf(in EntryRead read);

    /// <summary>True when the read of an object with an entry in memory needs no file.</summary>
    bool IsInMemory(in EntryRead read) => true;

    /// <returns>Null when the read would have to wait for the disk, and may not.</returns>
    StoreOutcome? Read(in EntryRead read, out ReadOnlyMemory<byte> stored);

    /// <summary>Fetches the record of a read that may not wait, and calls back on another thread.</summary>
    void Fetch(in EntryRead read, Action<FetchedRecord> fetched) => throw new InvariantException("only a store with a disk waits");

    /// <summary>
    /// Commits a turn's batch; calls its <see cref="StoreCompletion.Completed"/> once the outcome is set.
    /// </summary>
    void Commit(StoreCompletion batch);

    /// <summary>Makes a completed write or removal visible to reads.</summary>
    void Apply(in StagedOperation operation);

    /// <summary>Creates the response to a dot reservation.</summary>
    StoreReserveDotsResponse Dots(StoreOutcome outcome, ulong first);
}

/// <summary>The read of a key that is in the index.</summary>
/// <param name="Number">The key's entry in memory; −1 for one in the backlog.</param>
internal readonly record struct EntryRead(StoreKey Key, StoreSpace Space, int Number, bool MayWait)
{
    public required (LogPosition At, int Bytes) Record { get; init; }

    /// <summary>A record of the key that was fetched for this read. A write or a compaction may have replaced it since.</summary>
    public FetchedRecord? Fetched { get; init; }

    /// <inheritdoc cref="Backlog.WaitingRecord.Object"/>
    public ReadOnlyMemory<byte> Spilled { get; init; }

    /// <summary>Only objects with an entry in memory are cached and patched.</summary>
    public bool IsObjectInMemory => Space == StoreSpace.Objects && Number >= 0;

    /// <returns>Null for a key that is not in the index.</returns>
    public static EntryRead? Of(LoopIndex index, StoreKey key, StoreSpace space, bool mayWait)
    {
        KeyIndex keys = index.Of(space);
        int number = keys.NumberOf(key.Span, key.Hash);
        return number >= 0 ? new(key, space, number, mayWait) { Record = keys.RecordOf(number) }
            : keys.Backlog?.Find(key.Span, key.Hash) is not { } one ? null
            : new(key, space, number, mayWait) { Record = (one.At, one.Bytes), Spilled = one.Object };
    }
}

/// <param name="Bytes">Null when they could not be read.</param>
internal sealed record FetchedRecord(LogPosition At, byte[]? Bytes);
