using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Registers;

/// <summary>A checked request of a client, with all that its leader needs to run it on a register.</summary>
/// <param name="Key">The register.</param>
/// <param name="NowMillis">The wall clock of the client's node, Unix milliseconds.</param>
/// <param name="IsClockAhead">That clock is far ahead of all others, so nothing expires by it.</param>
public sealed record RegisterRequest(StoreKey Key, StrongRequest Request, long NowMillis, bool IsClockAhead)
{
    /// <summary>The expiry that the bucket gives to updates and commands, in Unix milliseconds; 0 for none.</summary>
    internal long DefaultExpiryMillis { get; init; }

    /// <summary>Set by the leader.</summary>
    internal NameRetention Retention { get; init; }

    /// <summary>Set by the leader.</summary>
    internal WorkLimits Work { get; init; } = WorkLimits.OfValues;

    /// <summary>Null for a plain request. For a transaction, the only step names the register.</summary>
    /// <remarks>
    /// A command replaces the only step, which names its key. Its result succeeds if it has written. The result's value is the reply, and
    /// its version is that of the write, or 0 for a delete.
    /// </remarks>
    public OrderedOperation? Operation { get; init; }

    /// <summary>For the work of a transaction: the ballot of its dots. All its keys get one version, which may be older.</summary>
    internal long? TransactionBallot { get; init; }

    /// <summary>The kind of the step that a command replaces.</summary>
    public static StepKind StepOf(CommandOperation command) =>
        command.Command is { Writes: false } ? StepKind.Get : command.Deletes ? StepKind.Delete : StepKind.Put;
}

/// <summary>Reads a page of a snapshot at the replica that keeps it. Answered by <see cref="RegisterResponse"/>.</summary>
/// <param name="Request">Its only step names the snapshot.</param>
public sealed record RegisterSnapshotRequest(StoreKey Key, StrongRequest Request, Address ReplyTo) : Message;

public sealed record RegisterResponse(KvResult<StrongResult> Result) : Message
{
}
