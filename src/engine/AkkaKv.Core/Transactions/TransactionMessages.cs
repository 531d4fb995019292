using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Transactions;

/// <summary>One attempt of a transaction, as its client names it.</summary>
/// <param name="Number">Random.</param>
/// <param name="BeganTicks">The wall clock at the first attempt, so that a transaction that has lost goes first.</param>
public sealed record TransactionAttempt(ulong Number, long BeganTicks, RequestOptions Options)
{
    /// <summary>An earlier attempt has failed.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Bounds the replies of one request.</summary>
    public long ReplyBytesMax { get; init; } = long.MaxValue;

    /// <summary>The keys that it will probably use. Its first round takes all of them.</summary>
    public IReadOnlyList<EntryKey> Keys { get; init; } = [];

    /// <inheritdoc cref="AttemptOptions.IsInteractive"/>
    public bool IsInteractive { get; init; }

    /// <summary>It may share its commit, so a refusal may be due to another transaction. All such attempts have the same quorums.</summary>
    public bool MayShare { get; init; }

    /// <summary>Its client makes a <see cref="DraftCall"/> for the keys that this event loop leads.</summary>
    public bool CallsDrafts { get; init; }

    /// <summary>The whole transaction, in a form that the host of another node can run; empty when it must run here.</summary>
    public ReadOnlyMemory<byte> Program { get; init; }

    /// <summary>The request of the node for which it runs; null for a client of this one.</summary>
    public ProgramRequest? Origin { get; init; }
}

/// <param name="Command">Null only takes the key.</param>
public readonly record struct TransactionStep(EntryKey Key, CommandOperation? Command)
{
    /// <summary>See <see cref="Workspace.Part"/>.</summary>
    internal int Part { get; init; }

    /// <summary>It takes a key or its copy ahead of a use, and no client gets its reply.</summary>
    internal bool IsAhead { get; init; }

    internal static TransactionStep Taking(EntryKey key) => new(key, Command: null) { IsAhead = true };
}

/// <summary>What a <see cref="TransactionRequest"/> does with its steps.</summary>
public enum TransactionAction
{
    /// <summary>Runs them: those of a key in their order. Only the commit shows that their replies are true.</summary>
    Run,

    /// <summary>Runs them and commits. An error of one aborts. As the first request, it also does what <see cref="Begin"/> does.</summary>
    Commit,

    /// <summary>Runs and commits all steps of a transaction on one key or register, in one round.</summary>
    Execute,

    /// <summary>Takes a place among the blocked clients of their keys. A step without a command names the target of a move.</summary>
    Block,

    /// <summary>Has no steps. Waits until one of the blocked ones would have a reply that is not null, and holds its key.</summary>
    Await,

    /// <summary>Has no steps. Takes its declared keys, or waits for the result of its program at another node.</summary>
    Begin,
}

/// <summary>From a client on the same node, one at a time. Answered by <see cref="TransactionResponse"/>.</summary>
public sealed record TransactionRequest(
    TransactionAttempt Attempt, TransactionAction Action, IReadOnlyList<TransactionStep> Steps, bool IsFirst, Address ReplyTo) : Message
{
    /// <summary>For the commit of another node's program: what its client gets if this node dies after the commit.</summary>
    public ReadOnlyMemory<byte> Result { get; init; }

    /// <summary>For such a commit: the host then does something that must not happen twice, such as a PUBLISH.</summary>
    public bool HasEffects { get; init; }

    /// <summary>For a block: how long its client has been blocked before.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>The keys that its client has used since the last request, also in deferred writes and calls; null for none.</summary>
    public IReadOnlyList<EntryKey>? Used { get; init; }
}

/// <summary>Runs steps on keys whose leader is on the coordinator's event loop. The host calls the handler directly.</summary>
/// <param name="Number">That of an attempt that has its turn, and no open request.</param>
/// <param name="DropsReplies">As for deferred writes, an error among them fails the attempt later.</param>
/// <param name="Ran">Is called within the handler, unless no step has run. After an error the attempt cannot commit.</param>
public sealed record DraftCall(
    ulong Number, IReadOnlyList<TransactionStep> Steps, bool DropsReplies, Action<KvResult<ReadOnlyMemory<byte>[]>> Ran) : Message;

/// <summary>Ends an attempt and its request, unless it commits already.</summary>
public sealed record TransactionAborted(ulong Number) : Message;

/// <summary>A key that a commit has changed, or may have changed.</summary>
/// <param name="Receipt">For an ordinary key, if its context is known.</param>
/// <param name="Version">For a strong key.</param>
public sealed record KeyChange(EntryKey Key, KeyEventKind Kind, WriteReceipt? Receipt, long Version)
{
    /// <inheritdoc cref="KeyEvent.Expiry"/>
    internal ExpiryChange Expiry { get; init; }
}

/// <param name="Error">Ends the attempt. After <see cref="KvErrorCode.PreconditionFailed"/> another one may succeed.</param>
public sealed record TransactionResponse(KvError? Error) : Message
{
    /// <summary>One for each step.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Replies { get; init; } = [];

    public IReadOnlyList<KeyChange> Changes { get; init; } = [];

    /// <summary>The client may use it until its next request.</summary>
    public Workspace? Workspace { get; init; }

    /// <summary>Ends the attempt: another node has run its program.</summary>
    public ReadOnlyMemory<byte>? Result { get; init; }

    /// <summary>After a wait: the position of the step that has a reply.</summary>
    public int Ready { get; init; }
}
