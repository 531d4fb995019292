using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>The outcome of a read, sent to the address in the request.</summary>
public sealed record GetResponse(KvResult<EntrySnapshot> Result) : Message
{
    /// <summary>Null unless the read <see cref="RequestOptions.IsForHistory"/>.</summary>
    internal FoundState? Found { get; init; }
}

/// <summary>The outcome of a write or a delete, sent to the address in the request.</summary>
/// <param name="Ticket">The ticket of the request when several nodes are asked one after the other; else 0.</param>
/// <param name="NewerEpoch">
/// When a node refuses a forwarded write because it is no owner: the epoch of its ring, if that is newer than the ring by which
/// it was chosen; else 0.
/// </param>
public sealed record PutResponse(KvResult<WriteReceipt> Result, ulong Ticket = 0, long NewerEpoch = 0) : Message;

/// <summary>The phase of a coordinator.</summary>
public enum CoordinationPhase
{
    /// <summary>The client waits.</summary>
    Gathering = 0,

    /// <summary>The client has its reply; the coordinator waits for the other replicas and repairs those that are behind.</summary>
    Repairing = 1,

    /// <summary>The client waits, and some replicas were not asked yet.</summary>
    Speculating = 2,
}

/// <summary>A coordinator's timer. A timer of an earlier phase is ignored.</summary>
public sealed record CoordinatorTimeout(CoordinationPhase Phase) : Message;

/// <summary>The kind of request that a coordinator served.</summary>
public enum RequestKind
{
    Read = 0,
    Write = 1,
    Forward = 2,
}

/// <summary>Sent by every coordinator to the gateway that started it, as its last message.</summary>
/// <param name="Latency">The time to the reply; null when the request failed, or when another node did the work.</param>
/// <param name="Epoch">The epoch of the ring under which the request began.</param>
public sealed record RequestEnded(RequestKind Kind, TimeSpan? Latency, long Epoch) : Message;

/// <summary>An owner has refused a coordinator's write because its disk is nearly full. Sent to the gateway.</summary>
public sealed record DiskWasFull(NodeId Node) : Message;

/// <summary>A write was not staged: the gateway plans it again.</summary>
/// <param name="Spent">The part of the deadline that has passed.</param>
/// <param name="IsElsewhere">
/// The local replica cannot take the write, so another owner must. If false, the ring by which it was planned was too old.
/// </param>
public sealed record WriteHandBack(RequestPlan Plan, WriteContent Write, TimeSpan Spent, bool IsElsewhere) : Message;

/// <summary>
/// A node has refused a coordinator's request because it knows a newer ring. Answered by <see cref="RingChanged"/> as soon as the
/// gateway has a ring newer than <paramref name="OlderEpoch"/>; never if that takes longer than any request's deadline.
/// </summary>
/// <param name="SeenAt">The node that has the newer ring.</param>
public sealed record RingNewer(long OlderEpoch, NodeId SeenAt, Address ReplyTo) : Message;
