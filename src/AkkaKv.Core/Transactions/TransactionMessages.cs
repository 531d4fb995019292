using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Transactions;

/// <summary>One attempt of a transaction, as its client names it.</summary>
/// <param name="Number">Random.</param>
/// <param name="BeganTicks">The wall clock at the first attempt, so that a transaction that has lost goes first.</param>
public sealed record TransactionAttempt(ulong Number, long BeganTicks, RequestOptions Options)
{
    /// <summary>It only reads, and holds no key. It fails if one changes before its end.</summary>
    public bool IsOptimistic { get; init; }

    /// <summary>It reads a majority for each key at once. Otherwise only its commit finds out that a primary's copy was old.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Bounds the replies of one request.</summary>
    public long ReplyBytesMax { get; init; } = long.MaxValue;
}

/// <param name="Command">Null only takes the key.</param>
public readonly record struct TransactionStep(EntryKey Key, CommandOperation? Command);

/// <summary>What a <see cref="TransactionRequest"/> does with its steps.</summary>
public enum TransactionAction
{
    /// <summary>Runs them: those of a key in their order. Only the commit shows that their replies are true.</summary>
    Run,

    /// <summary>Runs them and commits. They are on keys that it holds, and an error of one aborts.</summary>
    Commit,

    /// <summary>Runs and commits all steps of a transaction on one key or register, in one round.</summary>
    Execute,

    /// <summary>Takes a place among the blocked clients of their keys. A step without a command names the target of a move.</summary>
    Block,

    /// <summary>Has no steps. Waits until one of the blocked ones would have a reply that is not null, and holds its key.</summary>
    Await,
}

/// <summary>From a client on the same node, one at a time. Answered by <see cref="TransactionResponse"/>.</summary>
public sealed record TransactionRequest(
    TransactionAttempt Attempt, TransactionAction Action, IReadOnlyList<TransactionStep> Steps, bool IsFirst, Address ReplyTo) : Message
{
    /// <summary>For a commit: the keys on which the client's result depends; null for all.</summary>
    public IReadOnlyList<EntryKey>? Used { get; init; }

    /// <summary>For a block: how long its client has been blocked before.</summary>
    public TimeSpan Waited { get; init; }
}

/// <summary>Ends an attempt and its request, unless it commits already.</summary>
public sealed record TransactionAborted(ulong Number) : Message;

/// <summary>A key that a commit has changed, or may have changed.</summary>
/// <param name="Receipt">For an ordinary key, if its context is known.</param>
/// <param name="Version">For a strong key.</param>
public sealed record KeyChange(EntryKey Key, KeyEventKind Kind, WriteReceipt? Receipt, long Version);

/// <param name="Error">Ends the attempt. After <see cref="KvErrorCode.PreconditionFailed"/> another one may succeed.</param>
public sealed record TransactionResponse(KvError? Error) : Message
{
    /// <summary>One for each step.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Replies { get; init; } = [];

    public IReadOnlyList<KeyChange> Changes { get; init; } = [];

    /// <summary>Blocked clients wait for one of the keys that it holds.</summary>
    public bool HasBlockedClients { get; init; }

    /// <summary>After a wait: the position of the step that has a reply.</summary>
    public int Ready { get; init; }
}
