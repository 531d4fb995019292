using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>A checked request of a client, for the replica of an owner. Answered by <see cref="RegisterResponse"/>.</summary>
/// <param name="Key">The register.</param>
/// <param name="Request">Its timeout is the time that is left.</param>
/// <param name="NowMillis">The wall clock of the client's node, Unix milliseconds.</param>
/// <param name="IsClockAhead">That clock is far ahead of all others, so nothing expires by it.</param>
public sealed record RegisterRequest(StoreKey Key, StrongRequest Request, long NowMillis, bool IsClockAhead, ulong Ticket, Address ReplyTo)
    : Message
{
    /// <summary>The expiry that the bucket gives to updates and commands, in Unix milliseconds; 0 for none.</summary>
    internal long DefaultExpiryMillis { get; init; }

    /// <summary>Set by the proposer.</summary>
    internal NameRetention Retention { get; init; }

    /// <summary>Set by the proposer.</summary>
    internal WorkLimits Work { get; init; } = WorkLimits.OfValues;

    /// <summary>Null for a plain request. For a transaction, the only step names the register.</summary>
    /// <remarks>
    /// A command replaces the only step, which names its key. Its result succeeds if it has written. The result's value is the reply, and
    /// its version is that of the write, or 0 for a delete.
    /// </remarks>
    public OrderedOperation? Operation { get; init; }

    /// <summary>On the proposer's monotonic clock; zero for any time.</summary>
    /// <remarks>A node that wakes from a pause must not run a write that another has run, and whose id is forgotten by then.</remarks>
    public TimeSpan StartBy { get; init; }

    /// <summary>For a read of this node: it is refused where it would disturb another proposer.</summary>
    internal bool Yields { get; init; }

    /// <summary>For a hold: the proposer does not know the ballot of the register's next write.</summary>
    internal bool NeedsRound { get; init; }

    /// <summary>For the work of a transaction: the ballot of its dots. All its keys get one version, which may be older.</summary>
    internal long? TransactionBallot { get; init; }

    /// <summary>The kind of the step that a command replaces.</summary>
    public static StepKind StepOf(CommandOperation command) =>
        command.Command is { Writes: false } ? StepKind.Get : command.Deletes ? StepKind.Delete : StepKind.Put;

    /// <summary>The request of a transaction's step. It only names the register. As a write, it is delivered at most once.</summary>
    internal static StrongRequest Naming(StoreKey register, TimeSpan? timeout) =>
        new(register.Bucket, [new StrongStep(StepKind.Delete, register.Name)]) { Timeout = timeout };
}

public sealed record RegisterResponse(KvResult<StrongResult> Result, ulong Ticket = 0) : Message
{
    /// <summary>True for a refusal that concerns only its owner.</summary>
    internal static bool LetsOthersTry(KvError? error) =>
        error is { Outcome: KvOutcome.NotAttempted, Retryable: true, Code: not KvErrorCode.QuorumNotReached };

    /// <summary>The reply to a step of a transaction is the value of the request's only step.</summary>
    internal KvResult<OperationResult> ToStepResult() =>
        Result.Error ?? (KvResult<OperationResult>)new OperationResult(Result.Value.Steps is [var one] ? one.Value : default);
}

/// <summary>The numbers travel between nodes.</summary>
public enum VoteKind : byte
{
    /// <summary>Reads the durable state.</summary>
    Read = 0,

    /// <summary>Phase 1 of Paxos.</summary>
    Prepare = 1,

    /// <summary>Phase 2 of Paxos.</summary>
    Accept = 2,
}

/// <summary>A proposer's request to an acceptor. Answered by <see cref="RegisterVoteResponse"/> when the vote is durable.</summary>
/// <param name="Known">
/// The response has the value only if its ballot is later than this. An accept is refused if the acceptor's value is later.
/// </param>
/// <param name="Value">Only for an accept.</param>
/// <param name="Epoch">The epoch of the proposer's ring.</param>
public sealed record RegisterVoteRequest(
    StoreKey Key, VoteKind Kind, ulong Ballot, ulong Known, ValueContent? Value, ulong Ticket, Address ReplyTo, long Epoch) : Message
{
    /// <summary>Takes the place of the value of a content with a tree: the encoded <see cref="RegisterState"/>, or its change.</summary>
    public ReadOnlyMemory<byte> Object { get; init; }
}

/// <summary>The numbers travel between nodes.</summary>
public enum RegisterOutcome : byte
{
    Granted = 0,

    /// <summary>The acceptor has promised this round already, or a later one.</summary>
    Outbid = 1,

    /// <summary>Nothing was stored: the acceptor has not caught up, has a newer ring, or cannot use its disk.</summary>
    Unable = 2,

    /// <summary>The vote does not count, but may have been stored.</summary>
    Unsure = 3,

    /// <summary>Nothing was stored: too many requests wait.</summary>
    Busy = 4,

    /// <summary>Nothing was stored: the disk is nearly full.</summary>
    DiskFull = 5,
}

/// <summary>A vote, with the acceptor's <see cref="RegisterState"/>.</summary>
public sealed record RegisterVoteResponse(
    ulong Ticket, RegisterOutcome Outcome, ulong Promised = 0, ulong Accepted = 0, ValueContent? Value = null) : Message
{
    /// <summary>Takes the place of the value of a content with a tree: the encoded state.</summary>
    public ReadOnlyMemory<byte> Object { get; init; }
}

/// <summary>The replica has caught up with all that an earlier data directory of its node may have voted for.</summary>
/// <param name="LacksOrderedKeys">It has the registers and the term, but may still lack ordered writes of other keys.</param>
public sealed record VotingAllowed(bool LacksOrderedKeys = false) : Message;

/// <summary>Timer: a proposal's pause, or its wait for votes, is over.</summary>
internal sealed record ProposalDue(StoreKey Key) : Message;

/// <summary>Timer: a request's time is over.</summary>
internal sealed record RegisterDeadline(RegisterRequest Request) : Message;

/// <summary>Timer: a request has waited long enough for a lock. Without a request: a lease has ended.</summary>
internal sealed record LockWaitDue(StoreKey Key, RegisterRequest? Request) : Message;
