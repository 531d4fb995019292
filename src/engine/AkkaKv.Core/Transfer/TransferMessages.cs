using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transfer;

/// <summary>The outcome of a pull. The numbers travel between nodes.</summary>
public enum TransferOutcome : byte
{
    Done = 0,

    /// <summary>Too many nodes pull the partition: try later.</summary>
    Busy = 1,

    /// <summary>The partition has no such place: the two nodes have different numbers of partitions.</summary>
    Refused = 2,
}

/// <summary>
/// Asks a node for the next objects of a partition; all earlier ones are durable at the sender. Answered by
/// <see cref="TransferBatch"/>. A source answers only the newest pull of each sender.
/// </summary>
/// <param name="Cursor">
/// 0 at first, then the cursor of the last batch. It is a place in the order of hashes, so it is valid at a restarted source, too.
/// </param>
/// <param name="BytesMax">The batch ends before it has more bytes; a single object may be larger.</param>
/// <param name="Ticket">Chosen by the sender, echoed in the response.</param>
public sealed record TransferPullRequest(int Partition, long Cursor, int BytesMax, ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>The largest batch that a pull may request: with one more object it still fits a frame.</summary>
    public const int BytesMaxMost = 8 << 20;
}

/// <summary>The durable objects in a part of the source's partition.</summary>
/// <param name="NextCursor">Where to continue, greater than the cursor of the pull; −1 for the last batch.</param>
/// <param name="Objects">
/// At most <see cref="KeysMax"/>, including the number of <paramref name="Damaged"/> and <paramref name="LeftOut"/>.
/// </param>
/// <param name="Damaged">Keys of the part whose objects the source cannot read.</param>
/// <param name="LeftOut">Objects left out because too many keys have one hash; the comparison fetches them.</param>
public sealed record TransferBatch(
    ulong Ticket,
    TransferOutcome Outcome,
    long NextCursor,
    IReadOnlyList<TransferredObject> Objects,
    IReadOnlyList<StoreKey> Damaged,
    int LeftOut) : Message
{
    public const int KeysMax = 1024;
}

/// <summary>A key and its encoded object.</summary>
public readonly record struct TransferredObject(StoreKey Key, ReadOnlyMemory<byte> Object);

/// <summary>
/// Removes the next few keys of a partition that this node owns no longer; sent only within a node. Answered by
/// <see cref="ClearStepResponse"/>.
/// </summary>
/// <param name="Cursor">0 at first, then the cursor of the last response.</param>
/// <param name="KeysMax">0 only checks whether there are keys.</param>
/// <param name="Stamp">The stamp of the <see cref="Replica.ReplicaClearBeginResponse"/> before the comparison.</param>
/// <param name="Ticket">Chosen by the sender, echoed in the response.</param>
public sealed record ClearStepRequest(long Cursor, int KeysMax, long Stamp, ulong Ticket, Address ReplyTo) : Message;

/// <param name="Met">Keys that were found.</param>
/// <param name="Removed">Found keys that were durably removed.</param>
/// <param name="Damaged">Found keys that cannot be read: they stay.</param>
/// <param name="NextCursor">−1 at the end of the partition.</param>
public sealed record ClearStepResponse(ulong Ticket, int Met, int Removed, int Damaged, long NextCursor) : Message
{
    /// <summary>Found keys that are not to be cleared: <see cref="Replica.ReplicaForgetResponse.Stays"/>.</summary>
    public int Stay { get; init; }
}

/// <summary>Timer: a step of an epoch's work is due.</summary>
internal sealed record WorkDue(uint Work, ulong Number) : Message;
