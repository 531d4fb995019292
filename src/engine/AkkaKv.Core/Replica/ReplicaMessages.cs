using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The outcome of a request to a replica. The numbers travel between nodes.</summary>
public enum ReplicaOutcome : byte
{
    Done = 0,

    /// <summary>Refused before anything was staged: the node's store takes no writes.</summary>
    ReadOnly = 1,

    /// <summary>The write was staged and its sync failed: it may or may not be in the store after a restart.</summary>
    StoreFailed = 2,

    /// <summary>The replica's object, or the one that it was sent, is corrupt.</summary>
    Corrupt = 3,

    /// <summary>Refused before anything was staged: too many requests wait already.</summary>
    Busy = 4,

    /// <summary>Refused: the key holds as many siblings as allowed. Only client writes get this outcome.</summary>
    TooManySiblings = 5,

    /// <summary>Refused: the context names writes of this replica that it never made.</summary>
    ContextAhead = 6,

    /// <summary>
    /// The store was busy or full and refused the write, but a later write of the key includes it and may become durable.
    /// </summary>
    BusyUnsure = 7,

    /// <summary>Refused before anything was staged: the request was planned by a ring older than the replica's.</summary>
    OlderRing = 8,

    /// <summary>
    /// Refused before anything was staged: the version vector would have more writers than a reader accepts, or, by a client's
    /// write, more than <see cref="VersionVector.WritersOfWritesMax"/>. A replica whose writer id is among them may take the write.
    /// </summary>
    TooManyWriters = 9,

    /// <summary>Not read: the object is larger than <see cref="ReplicaReadRequest.ObjectBytesMax"/>.</summary>
    ObjectTooLarge = 10,

    /// <summary>Refused, and never stored: the node's disk is nearly full. Deletes are still accepted.</summary>
    InsufficientStorage = 11,

    /// <summary>Refused, with the reason in <see cref="ReplicaPutResponse.Refusal"/>. Only client writes get this outcome.</summary>
    StructureRefused = 12,

    /// <summary>Not merged: neither the sender nor an owner has the pages of the object, or the base of the change.</summary>
    PagesMissing = 13,
}

/// <summary>Reads the durable object of a key. Answered by <see cref="ReplicaReadResponse"/>.</summary>
/// <param name="Ticket">Chosen by the sender, echoed in the response.</param>
/// <param name="Epoch">
/// The epoch of the ring by which the sender chose this replica. If it is older than the replica's, the outcome is
/// <see cref="ReplicaOutcome.OlderRing"/>. 0 skips the check.
/// </param>
public sealed record ReplicaReadRequest(StoreKey Key, ulong Ticket, Address ReplyTo, long Epoch = 0) : Message
{
    /// <summary>The largest object that the sender takes; 0 for any.</summary>
    public long ObjectBytesMax { get; init; }

    /// <summary>The sender takes a summary of the object.</summary>
    public bool WithoutValues { get; init; }

    /// <summary>The sender takes the digest of a larger object; 0 for none.</summary>
    public int DigestAboveBytes { get; init; }

    /// <summary>The sender takes the version that the index has.</summary>
    public bool TakesVersion { get; init; }

    /// <summary>Set by the replica: it has stopped waiting for an entry of its log that changes the key.</summary>
    internal bool MayBeOld { get; init; }
}

/// <param name="Object">The encoded <see cref="SiblingSet"/>, or its summary; empty when the key was never written here.</param>
public sealed record ReplicaReadResponse(ulong Ticket, ReplicaOutcome Outcome, ReadOnlyMemory<byte> Object) : Message
{
    /// <summary>The size of an object that was not read because it is too large; else 0.</summary>
    public long ObjectBytes { get; init; }

    /// <summary>The <see cref="StableHash"/> of an object that was left out; null when the response has the object.</summary>
    public ulong? Digest { get; init; }

    /// <summary>No record was read, and the digest is the object's <see cref="Trees.VersionHash"/>.</summary>
    public bool IsFromIndex { get; init; }

    /// <summary>Fallbacks always claim to be complete.</summary>
    public Completeness Completeness { get; init; }
}

/// <summary>
/// A client's write at the replica that makes its dot; sent only within a node, by the write coordinator. Answered by
/// <see cref="ReplicaPutResponse"/> when it is durable.
/// </summary>
/// <param name="Context">The version vector that the client had read; empty for none.</param>
/// <param name="LastWriteWins">The write replaces all values that this replica holds.</param>
/// <param name="Epoch">As in <see cref="ReplicaReadRequest"/>.</param>
public sealed record ReplicaPutRequest(
    StoreKey Key, VersionVector Context, ValueContent Content, bool LastWriteWins, ulong Ticket, Address ReplyTo, long Epoch = 0) : Message
{
    /// <summary>The node's wall clock is far ahead of every other member's: no value may be treated as expired.</summary>
    public bool IsClockAhead { get; init; }

    /// <summary>When the first node received a copy, in Unix milliseconds; 0 for other writes. See <see cref="CopyDots"/>.</summary>
    public long CopiedAtMillis { get; init; }

    /// <inheritdoc cref="Structures.StructuredWrite.PositionDot"/>
    internal Dot? PositionDot { get; init; }

    /// <summary>The sender takes a <see cref="ReplicaPutStaged"/>.</summary>
    internal bool MayLeaveEarly { get; init; }

    /// <summary>The changes of commands, in place of an update's JSON.</summary>
    internal IReadOnlyList<Change>? Changes { get; init; }

    /// <summary>For an update of a value that has no expiry, in Unix milliseconds; 0 for none.</summary>
    internal long DefaultExpiryMillis { get; private init; }

    /// <summary>The same write with the default lifetime of its bucket.</summary>
    internal ReplicaPutRequest In(BucketCatalog buckets) =>
        buckets.DefaultExpiryOf(Key, Content.WrittenAtMillis) is > 0 and long end ? this with { DefaultExpiryMillis = end } : this;
}

/// <summary>The object of a put may go to the other owners although it is not durable yet. Sent only within a node.</summary>
/// <param name="Includes">The version from which it was made.</param>
internal sealed record ReplicaPutStaged(ulong Ticket, ReadOnlyMemory<byte> Object, ulong Includes) : Message;

/// <param name="Dot">The dot of the write; default when it was refused.</param>
/// <param name="Object">The encoded set after the write, to be sent to the other replicas; empty when refused.</param>
/// <param name="Context">The version vector of that set.</param>
/// <param name="Siblings">The number of values in the set; when it was refused for too many, their number without the write.</param>
public sealed record ReplicaPutResponse(
    ulong Ticket,
    ReplicaOutcome Outcome,
    Dot Dot,
    ReadOnlyMemory<byte> Object,
    VersionVector Context,
    int Siblings) : Message
{
    /// <summary>As in <see cref="WriteReceipt"/>.</summary>
    public ReadOnlyMemory<byte> Results { get; init; }

    /// <summary>The error of <see cref="ReplicaOutcome.StructureRefused"/>.</summary>
    public KvError? Refusal { get; init; }

    /// <summary>Only within a node: a read or a scan may have missed the write, because it was not durable yet.</summary>
    internal bool WasMissed { get; init; }

    /// <summary>A step of an upload has left the key as it was, so the other owners get nothing.</summary>
    internal bool IsUploadStep { get; init; }

    /// <summary>The response to a write that was refused before a dot was made.</summary>
    public static ReplicaPutResponse Refused(ulong ticket, ReplicaOutcome outcome, int siblings = 0) =>
        new(ticket, outcome, default, default, VersionVector.Empty, siblings);
}

/// <summary>
/// Merges an object into the replica's object: for replication, read repair, hints and anti-entropy alike. Answered by
/// <see cref="ReplicaMergeResponse"/> when the merge is durable, or at once when it changes nothing.
/// </summary>
/// <param name="Epoch">As in <see cref="ReplicaReadRequest"/>; 0 for merges that are right under any ring, as transfers are.</param>
public sealed record ReplicaMergeRequest(StoreKey Key, ReadOnlyMemory<byte> Object, ulong Ticket, Address ReplyTo, long Epoch = 0) : Message
{
    /// <summary>
    /// Merges only when the replica holds the key: a node that is no owner gets updates of its copy, but no new copy. Otherwise
    /// nothing is merged, and the outcome is Done.
    /// </summary>
    public bool IfHeld { get; init; }

    /// <summary>The version of an object without pages that this one includes; 0 for none. A replica with it reads nothing.</summary>
    public ulong Includes { get; init; }

    /// <summary>The node that has the pages of a paged object; null for the sender.</summary>
    public NodeId? Source { get; init; }

    /// <summary>Only within a node: a leader needs the object to serve its key, so a full store takes it.</summary>
    internal bool UsesReserve { get; init; }

    /// <summary>The replica does not catch up for this object.</summary>
    internal bool IsOptional { get; init; }

    /// <summary>The sender passes it on for a hint, and is no client's request.</summary>
    internal bool IsRelayed { get; init; }

    /// <summary>It comes from a hint or a comparison, so no client waits for it.</summary>
    internal bool IsRepair { get => field || ReplyTo.Role is ActorRole.Hints or ActorRole.AntiEntropy; init; }
}

public sealed record ReplicaMergeResponse(ulong Ticket, ReplicaOutcome Outcome) : Message
{
    /// <summary>The replica has a prolonged value that the sender lacks.</summary>
    public bool KeepsRenewal { get; init; }
}

/// <summary>
/// Removes a key whose object is still the one that the members agreed to remove; sent only within a node. Answered by
/// <see cref="ReplicaForgetResponse"/>.
/// </summary>
/// <param name="Version">Its <see cref="Trees.VersionHash"/>.</param>
public sealed record ReplicaForgetRequest(StoreKey Key, ulong Version, Address ReplyTo) : Message
{
    /// <summary>
    /// The stamp of <see cref="ReplicaClearBeginResponse"/>: the node owns the partition no longer, and the key is removed whatever
    /// it holds, unless it was written or a newer ring became known since. Null when the members agreed on a version.
    /// </summary>
    public long? ClearStamp { get; init; }

    internal bool NamesDead(SiblingSet set, long nowMillis) =>
        set is { Count: > 0, Intent.IsEmpty: true } && !Structures.StructuredValue.HasAnyValue(set, nowMillis)
        && Version == Trees.VersionHash.Of(set);
}

/// <summary>Removes the ordered writes of a key, and keeps its plain ones. Sent only within a late node.</summary>
/// <remarks>Answered by <see cref="ReplicaMergeResponse"/>.</remarks>
/// <param name="KeptVersion">A key with this <see cref="Trees.VersionHash"/> stays as it is.</param>
internal sealed record ReplicaRevertRequest(StoreKey Key, ulong KeptVersion, ulong Ticket, Address ReplyTo) : Message;

/// <param name="IsForgotten">
/// False when the replica holds another version, a write of the key is under way, or the store refused.
/// </param>
public sealed record ReplicaForgetResponse(bool IsForgotten) : Message
{
    /// <summary>The key is not to be cleared: requests with a larger N have written it since the clearing began.</summary>
    public bool Stays { get; init; }
}
