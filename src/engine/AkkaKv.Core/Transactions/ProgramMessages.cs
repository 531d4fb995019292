using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>A whole transaction of a client, which a leader hands to its node for one attempt.</summary>
/// <param name="Key">A key of that leader's group.</param>
/// <param name="Ticket">Names it at the leader.</param>
public sealed record ProgramRequest(StoreKey Key, ReadOnlyMemory<byte> Body, ulong Ticket)
{
    /// <inheritdoc cref="TransactionId.BeganTicks"/>
    public long BeganTicks { get; init; }

    /// <inheritdoc cref="TransactionAttempt.IsRepeated"/>
    public bool IsRepeated { get; init; }
}

/// <summary>The numbers travel between nodes.</summary>
public enum ProgramState : byte
{
    /// <summary>The response has the result for the client.</summary>
    Done = 1,

    /// <summary>It has had no effect, and another attempt may succeed.</summary>
    Conflict = 2,

    /// <summary>It has had no effect, and the origin must run it.</summary>
    Declined = 3,

    /// <summary>The leader's host does not know whether it has committed.</summary>
    Unknown = 5,
}

/// <summary>The host asks for the next programs. Without any such request, the node takes only pipelines.</summary>
public sealed record NextProgramsRequest(Address ReplyTo) : Message;

/// <param name="Programs">The host makes one attempt of each, and then sends <see cref="ProgramEnded"/>.</param>
public sealed record NextProgramsResponse(IReadOnlyList<ProgramRequest> Programs) : Message;

/// <summary>From the host, or from the origin that has run a pipeline, to its own node.</summary>
public sealed record ProgramEnded(ulong Ticket, ProgramState State, ReadOnlyMemory<byte> Result) : Message;
