using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>A whole transaction, in a form that the host of another node can run. See ADR 103.</summary>
/// <param name="HasOneKey">As for a single command, the outcome may be unknown if its primary dies. That saves a round trip.</param>
public sealed record TransactionProgram(ReadOnlyMemory<byte> Body, bool HasOneKey);

/// <summary>From the origin of a program to its executor, delivered at most once. Answered by <see cref="ProgramResponse"/>.</summary>
/// <param name="Key">The receiver runs it only as the primary of this key in this term.</param>
public sealed record ProgramRequest(StoreKey Key, ulong Term, ReadOnlyMemory<byte> Body, ulong Ticket, Address ReplyTo) : Message
{
    /// <inheritdoc cref="TransactionId.BeganTicks"/>
    public long BeganTicks { get; init; }

    /// <inheritdoc cref="TransactionAttempt.IsRepeated"/>
    public bool IsRepeated { get; init; }

    /// <summary>Until this time of the executor's monotonic clock it may commit without a consent.</summary>
    public TimeSpan UnrecordedUntil { get; init; }
}

/// <summary>The numbers travel between nodes.</summary>
public enum ProgramState : byte
{
    /// <summary>A further response follows.</summary>
    Running = 0,

    /// <summary>The response has the result for the client.</summary>
    Done = 1,

    /// <summary>It has had no effect, and another attempt may succeed.</summary>
    Conflict = 2,

    /// <summary>It has had no effect, and the origin must run it.</summary>
    Declined = 3,

    /// <summary>The same, because the receiver is not the primary.</summary>
    Misrouted = 4,

    /// <summary>The executor does not know whether it has committed.</summary>
    Unknown = 5,
}

/// <param name="Now">The executor's monotonic clock.</param>
public sealed record ProgramResponse(ulong Ticket, ProgramState State, ReadOnlyMemory<byte> Result, TimeSpan Now) : Message;

/// <summary>Tells an origin the decision and the result of its program. Answered by <see cref="ConsentResponse"/>.</summary>
/// <param name="Group">The number of the transaction at the executor.</param>
public sealed record ConsentRequest(ulong Ticket, ulong Group, DecisionId Decision, ReadOnlyMemory<byte> Result, Address ReplyTo) : Message
{
    /// <summary>Its W asks for more than the majority that a read of the record proves.</summary>
    public bool HasWideQuorum { get; init; }
}

/// <param name="IsGiven">False when the origin has given the program up.</param>
public sealed record ConsentResponse(ulong Ticket, ulong Group, bool IsGiven) : Message;

/// <summary>The host asks for the next programs of an event loop. Without any such request, the node declines them.</summary>
public sealed record NextProgramsRequest(Address ReplyTo) : Message;

/// <param name="Programs">The host makes one attempt of each, and then sends <see cref="ProgramEnded"/>.</param>
public sealed record NextProgramsResponse(IReadOnlyList<ProgramRequest> Programs) : Message;

/// <summary>From the host to its own node.</summary>
public sealed record ProgramEnded(ulong Ticket, ProgramState State, ReadOnlyMemory<byte> Result) : Message;
