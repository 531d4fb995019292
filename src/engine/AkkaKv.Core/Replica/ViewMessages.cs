using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>What a client wants of a value. The properties are those of <see cref="RequestOptions"/>.</summary>
public readonly record struct ValueQuery(long ObjectBytesMax, bool WithoutValues, bool ForCommands, PartQuery? Part);

/// <summary>Has an owner answer a read of a paged value. Answered by <see cref="ReplicaViewResponse"/>.</summary>
/// <param name="Owners">The owners of the quorum that may have more. Their objects are merged first.</param>
/// <param name="Fallbacks">The same for fallbacks. Their changes are merged if the owner has their base.</param>
public sealed record ReplicaViewRequest(
    StoreKey Key, ValueQuery Query, IReadOnlyList<NodeId> Owners, IReadOnlyList<NodeId> Fallbacks,
    ulong Ticket, Address ReplyTo, long Epoch) : Message;

/// <param name="Object">The version that was read. For commands it is whole; else it is as the owner has it.</param>
public sealed record ReplicaViewResponse(ulong Ticket, ReplicaOutcome Outcome, ReadOnlyMemory<byte> Object) : Message
{
    public IReadOnlyList<Sibling> Siblings { get; init; } = [];

    public ValuePart? Part { get; init; }

    /// <summary>The client's error, which every owner would find.</summary>
    public KvError? Error { get; init; }
}
