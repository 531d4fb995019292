namespace AkkaKv.Core.Kernel;

/// <summary>The outcome of a request to the store.</summary>
public enum StoreOutcome : byte
{
    /// <summary>Done; for a write: as durable as the store's setting promises.</summary>
    Done = 0,

    /// <summary>Refused before anything was staged: the store takes no writes.</summary>
    ReadOnly = 1,

    /// <summary>The write was staged and its sync failed: after a restart the record may or may not be in the store.</summary>
    Failed = 2,

    /// <summary>The record that the index points at is corrupt.</summary>
    Corrupt = 3,

    /// <summary>Refused before anything was staged: too many bytes wait for the disk. Try again.</summary>
    Busy = 4,

    /// <summary>Not read: the object is larger than <see cref="StoreReadRequest.ObjectBytesMax"/>.</summary>
    ObjectTooLarge = 5,

    /// <summary>Refused, and never stored: the disk or the memory is nearly full. Writes that free space are still accepted.</summary>
    InsufficientStorage = 6,
}

/// <summary>A name space of keys: the same key in two spaces is two records. The numbers are on disks.</summary>
public enum StoreSpace : byte
{
    /// <summary>The objects of the node's replicas.</summary>
    Objects = 0,

    /// <summary>Hints for nodes that are down.</summary>
    Hints = 1,

    /// <summary>The pages of large values, under keys from <see cref="StoreKey.OfPage"/>.</summary>
    Pages = 2,

    /// <summary>The entries and heads of replicated logs, under keys from <see cref="StoreKey.OfPage"/>.</summary>
    Entries = 3,
}

/// <summary>Whether the response to a write waits for a sync.</summary>
public enum SyncNeed : byte
{
    /// <summary>The store's durability decides.</summary>
    Default = 0,

    /// <summary>It waits at every durability.</summary>
    Now = 1,

    /// <summary>
    /// It waits at no durability, and the store syncs within its interval. Reads see the write before that, so the sender must be able
    /// to repeat it after a power cut. It must have no dot of this store, because its loss does not renew the writer id. A removal
    /// without a <see cref="StoreWriteRequest.Number"/> trusts the index as a read does, so it must not follow such a removal of its key.
    /// </summary>
    Later = 2,
}

/// <summary>Reads the newest durable object of a key. Answered by <see cref="StoreReadResponse"/>.</summary>
/// <remarks>Later requests overtake a read that waits for the disk. The object is the newest at the time of the response.</remarks>
/// <param name="Ticket">Chosen by the sender, echoed in the response.</param>
public sealed record StoreReadRequest(StoreKey Key, ulong Ticket, Address ReplyTo, StoreSpace Space = StoreSpace.Objects) : Message
{
    /// <summary>The largest object that the sender takes; 0 for any.</summary>
    public long ObjectBytesMax { get; init; }

    /// <summary>True when the sender does not take an object of this size.</summary>
    public bool Refuses(long objectBytes) => ObjectBytesMax > 0 && objectBytes > ObjectBytesMax;
}

/// <param name="Object">The encoded object; empty when there is none or when the outcome is not <see cref="StoreOutcome.Done"/>.</param>
public sealed record StoreReadResponse(ulong Ticket, StoreOutcome Outcome, ReadOnlyMemory<byte> Object) : Message
{
    /// <summary>The size of an object that was not read because it is too large; else 0.</summary>
    public long ObjectBytes { get; init; }

    /// <summary>The response for an object that the sender of the request does not take.</summary>
    public static StoreReadResponse TooLarge(ulong ticket, long objectBytes) =>
        new(ticket, StoreOutcome.ObjectTooLarge, default) { ObjectBytes = objectBytes };
}

/// <summary>
/// Replaces a key's object. Answered by <see cref="StoreWriteResponse"/> once it is as durable as the store's setting
/// promises; reads see it only from then on. Writes of one key complete in the order they were sent.
/// </summary>
public sealed record StoreWriteRequest(
    StoreKey Key, ReadOnlyMemory<byte> Object, ulong Ticket, Address ReplyTo, StoreSpace Space = StoreSpace.Objects) : Message
{
    /// <summary>The key needs less space afterwards, so the write is also accepted while the disk is nearly full.</summary>
    public bool FreesSpace { get; init; }

    /// <summary>It belongs to a replicated log, which cannot continue without it.</summary>
    public bool IsLogged { get; init; }

    /// <summary>Another node has stored it already, so it may take a part of the memory's reserve.</summary>
    public bool IsCopy { get; init; }

    public RecordLife Life { get; init; }

    public SyncNeed Sync { get; init; }

    /// <summary>
    /// The place in the <em>sequence</em> of its port, from 1 in each process; 0 for a write that keeps only the order of its key.
    /// A crash keeps a prefix of the sequence. So after a refused write, later numbers are <see cref="StoreOutcome.Busy"/> until the
    /// sender repeats that write. <see cref="StoreSyncEnded"/> follows within the store's interval, at every durability.
    /// </summary>
    public ulong Number { get; init; }

    /// <summary>
    /// Set for a patch: the object then lacks a payload that the stored one and all writes under way have. It encodes the whole object.
    /// </summary>
    public Func<ReadOnlyMemory<byte>>? Whole { get; init; }

    /// <summary>The same write for a store that takes no patches.</summary>
    public StoreWriteRequest WithoutPatch() => Whole is null ? this : this with { Object = Whole(), Whole = null };
}

public sealed record StoreWriteResponse(ulong Ticket, StoreOutcome Outcome) : Message;

/// <summary>A sync has covered a port's sequence up to a number. This message may overtake the responses of these writes.</summary>
/// <param name="IsDone">False when the store has become read-only instead.</param>
public sealed record StoreSyncEnded(ulong Number, bool IsDone) : Message;

/// <summary>
/// Removes a key, in order with the writes of that key. Answered by <see cref="StoreWriteResponse"/> once it is durable; removing
/// a key that does not exist succeeds.
/// </summary>
public sealed record StoreRemoveRequest(StoreKey Key, ulong Ticket, Address ReplyTo, StoreSpace Space = StoreSpace.Objects) : Message
{
    public SyncNeed Sync { get; init; }

    /// <inheritdoc cref="StoreWriteRequest.Number"/>
    public ulong Number { get; init; }
}

/// <summary>
/// Lists the keys of a range of hashes, a bounded part at a time. Answered by <see cref="StoreScanResponse"/>. A key that exists
/// from the first part to the last is listed exactly once; a key that is created or removed meanwhile, at most once.
/// </summary>
/// <param name="Cursor">0 at first, then the cursor of the last response.</param>
public sealed record StoreScanRequest(
    ulong FirstHash, ulong LastHash, long Cursor, ulong Ticket, Address ReplyTo, StoreSpace Space = StoreSpace.Objects) : Message;

/// <param name="Keys">Some keys of the range, in no order; none of them has a larger hash than one of a later response.</param>
/// <param name="NextCursor">Where to continue; −1 at the end.</param>
public sealed record StoreScanResponse(ulong Ticket, IReadOnlyList<StoreKey> Keys, long NextCursor) : Message;

/// <summary>
/// Reserves a block of dot counters, which this store never hands out again. Answered by <see cref="StoreReserveDotsResponse"/>.
/// </summary>
public sealed record StoreReserveDotsRequest(Address ReplyTo) : Message;

/// <param name="WriterId">The store's identity, the writer id of every dot made from the block.</param>
/// <param name="First">The first counter of the block; greater than every counter handed out before.</param>
/// <param name="Count">The number of counters; 0 when the outcome is not <see cref="StoreOutcome.Done"/>.</param>
public sealed record StoreReserveDotsResponse(StoreOutcome Outcome, ulong WriterId, ulong First, int Count) : Message
{
    /// <summary>
    /// A number that changes at the next opening unless all writes of this process have become durable; 0 for a store whose writes wait
    /// for no sync.
    /// </summary>
    public ulong Session { get; init; }
}

/// <summary>
/// The store has found the newest record of a key damaged. It sends this to the first gateway, which passes it to the actor of the key, and
/// repeats it until the record is replaced.
/// </summary>
public sealed record StoreRecordDamaged(StoreKey Key, StoreSpace Space) : Message;
