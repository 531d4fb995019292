using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Hints;

/// <summary>
/// Stores an object for a node that is down, merged with the hint of the key that exists already. Answered by
/// <see cref="ReplicaMergeResponse"/> when it is durable. Outcomes:
/// <see cref="ReplicaOutcome.Busy"/> when the bound is reached; nothing was stored.
/// <see cref="ReplicaOutcome.Corrupt"/> for an object that cannot be read or is empty, a key of another partition, or a target
/// that is the storing node itself.
/// <see cref="ReplicaOutcome.TooManyWriters"/> when the merge would have a version vector that is too long.
/// After any other outcome, or no reply, the hint may be stored and delivered all the same.
/// </summary>
/// <param name="Target">The owner that missed the object.</param>
public sealed record HintStoreRequest(NodeId Target, StoreKey Key, ReadOnlyMemory<byte> Object, ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>
    /// Sent by a node that leaves, which stored the hint so far. It passes the bound of bytes, because otherwise every member
    /// might refuse it; so the bound is exceeded by at most the bound of the node that leaves.
    /// </summary>
    public bool IsHandedOver { get; init; }

    /// <summary>As <see cref="HintTarget.LargerN"/>.</summary>
    public int LargerN { get; init; }

    /// <summary>This hint for one of the N owners of a write.</summary>
    internal HintStoreRequest Under(RingSnapshot ring, int n) =>
        ring.OwnsInEitherHalf(Target, ring.PartitionOf(Key)) ? this : this with { LargerN = n };
}

/// <summary>
/// Reads the hint of a key, for any target. Answered by <see cref="ReplicaReadResponse"/>; its object is empty when there is
/// none. <see cref="ReplicaOutcome.Corrupt"/> for a hint that cannot be read and for a key of another partition.
/// </summary>
public sealed record HintReadRequest(StoreKey Key, ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>As in <see cref="ReplicaReadRequest"/>.</summary>
    public long ObjectBytesMax { get; init; }

    /// <summary>As in <see cref="ReplicaReadRequest"/>.</summary>
    public bool WithoutValues { get; init; }
}

/// <summary>Asks for the backlog of each target in one partition. Answered by <see cref="HintsStatusResponse"/>.</summary>
public sealed record HintsStatusRequest(Address ReplyTo) : Message;

/// <param name="Backlogs">One for each target that has hints, by name.</param>
public sealed record HintsStatusResponse(int Partition, IReadOnlyList<HintBacklog> Backlogs) : Message;

/// <summary>The hints that wait for one target.</summary>
/// <param name="Keys">The number of keys.</param>
/// <param name="Bytes">The bytes of their objects.</param>
/// <param name="OldestAge">The time since the oldest hint was first stored.</param>
public sealed record HintBacklog(NodeId Target, long Keys, long Bytes, TimeSpan OldestAge);
