using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>One attempt of a transaction.</summary>
/// <param name="BeganTicks">The wall clock at its first attempt. It decides only which transaction waits.</param>
public readonly record struct TransactionId(Address Coordinator, ulong Number, long BeganTicks)
{
    public bool IsOlderThan(TransactionId other) => (BeganTicks, Number).CompareTo((other.BeganTicks, other.Number)) < 0;
}

/// <summary>Names the outcome of a transaction: its <see cref="DecisionRecord"/>, and its turn there.</summary>
public readonly record struct DecisionId(ulong Record, ulong Sequence);

/// <summary>What a transaction asks of a key's primary. The numbers travel between nodes.</summary>
public enum TransactionVerb : byte
{
    /// <summary>Runs commands and commits them, for a transaction with one key.</summary>
    Execute = 0,

    /// <summary>Runs reads on the primary's own copy, without a hold.</summary>
    Peek = 1,

    /// <summary>Succeeds if a majority has the version of a peek.</summary>
    Validate = 2,

    /// <summary>Waits for the key, holds it, and runs commands. A holder that repeats it lets the others go first.</summary>
    Hold = 3,

    /// <summary>Runs further commands on a held key.</summary>
    Run = 4,

    /// <summary>Succeeds if a majority has the version of the held key.</summary>
    Confirm = 5,

    /// <summary>Confirms, and ends the hold.</summary>
    ConfirmAndRelease = 6,

    /// <summary>Writes the changes of the only written key.</summary>
    Commit = 7,

    /// <summary>Stores the changes as an <see cref="Intent"/>.</summary>
    Prepare = 8,

    /// <summary>Turns an intent into the value.</summary>
    Apply = 9,

    /// <summary>Removes an intent.</summary>
    Discard = 10,

    /// <summary>Ends a hold or a wait.</summary>
    Release = 11,

    /// <summary>Tells that the holder is alive.</summary>
    Renew = 12,

    /// <summary>Begins or prolongs the wait of a blocked client, until one of the commands would have a reply.</summary>
    Await = 13,

    /// <summary>Lets a key serve its blocked clients, and ends when it has.</summary>
    Serve = 14,

    /// <summary>Creates a decision record. With keys, it is a part of another one.</summary>
    OpenRecord = 15,

    /// <summary>Records a commit, unless there is an outcome.</summary>
    DecideCommit = 16,

    /// <summary>Records an abort, unless there is an outcome or the transaction is staged.</summary>
    DecideAbort = 17,

    /// <summary>Removes a decision record whose last transaction is settled.</summary>
    RemoveRecord = 18,

    /// <summary>Records the keys whose intents commit the transaction.</summary>
    Stage = 19,

    /// <summary>Records an abort, unless there is an outcome. Its sender knows that the transaction is never acknowledged.</summary>
    AbortStaged = 20,

    /// <summary>Tells whether a key has an intent. If it has not, it never gets it.</summary>
    Fence = 21,
}

/// <summary>A step of a transaction on one key, or on one register. Its reply is an encoded <see cref="TransactionReply"/>.</summary>
public sealed record TransactionOperation(TransactionVerb Verb, TransactionId Id) : OrderedOperation
{
    public IReadOnlyList<CommandOperation> Commands { get; init; } = [];

    /// <summary>For a hold: it begins with a read of a majority, because the primary's own copy may be old.</summary>
    public bool ReadsMajority { get; init; }

    /// <summary>
    /// For a validation or a pinned prepare: that of the read. For a stage: the bucket's generation. For a fence: the holder's number.
    /// For the opening of a record: the number of its parts. For that of a part: the name of its root.
    /// </summary>
    public ulong Version { get; init; }

    /// <summary>For the prepare of a register: it succeeds only at the ballot that follows its hold. So any write fences it.</summary>
    public bool IsPinned { get; init; }

    /// <summary>For the record of a commit: see <see cref="DecisionRecord.IsWide"/>.</summary>
    public bool IsWide { get; init; }

    public DecisionId Decision { get; init; }

    /// <summary>For the record of a commit, or a part: the keys with intents. For a wait: the target of its move.</summary>
    public IReadOnlyList<StoreKey> Keys { get; init; } = [];

    /// <summary>For a wait: how long its client has been blocked. For an opening: how much longer the record lasts.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>For a wait: its command has further keys.</summary>
    public bool HasOtherKeys { get; init; }

    /// <summary>For a hold: its client was blocked, and a key has woken it.</summary>
    public bool IsWoken { get; init; }

    /// <summary>Its key is that of a <see cref="DecisionRecord"/>.</summary>
    public bool IsOnRecord => IsForRecords(Verb);

    internal bool Writes => Commands.Any(static command => command.Command is { Writes: true });

    internal override bool IsReadingStep => Verb is TransactionVerb.Execute
        ? !Writes
        : !IsOnRecord && Verb is not (>= TransactionVerb.Commit and <= TransactionVerb.Discard);

    public override long Bytes
    {
        get
        {
            long bytes = 0;
            for (int at = 0; at < Commands.Count; at++)
                bytes += Commands[at].Bytes;
            for (int at = 0; at < Keys.Count; at++)
                bytes += Keys[at].Bytes.Length;
            return bytes;
        }
    }

    public static bool IsForRecords(TransactionVerb verb) => verb is >= TransactionVerb.OpenRecord and <= TransactionVerb.AbortStaged;

    public override string ToString() => $"{Verb} {Id.Number:x} {Decision.Record:x}/{Decision.Sequence}, {Commands.Count} commands";
}

/// <param name="Change">The kind of its write; null when it has changed nothing.</param>
public readonly record struct CommandResult(ReadOnlyMemory<byte> Reply, KeyEventKind? Change = null);

/// <param name="Results">One for each command, but a hold or a run may leave out the last. For a decision record: its bytes.</param>
/// <param name="Version">
/// After a peek: the version to validate. After a write of strong keys: their version. After a fence: 0 if the intent is missing.
/// </param>
public sealed record TransactionReply(IReadOnlyList<CommandResult> Results, ulong Version = 0)
{
    public static TransactionReply Empty { get; } = new([]);

    /// <summary>After commands: the generation of the key's bucket.</summary>
    public long Generation { get; init; }

    /// <summary>After a hold: blocked clients wait for the key.</summary>
    public bool HasBlockedClients { get; init; }

    /// <summary>After a commit that changes it, the key waits for <see cref="TransactionVerb.Serve"/>.</summary>
    public bool DefersWaiters { get; init; }

    /// <summary>After a hold: the key's next write begins with a read of a majority.</summary>
    public bool NeedsRead { get; init; }

    /// <summary>After serving: the keys to which the woken clients have moved elements.</summary>
    public IReadOnlyList<StoreKey> Targets { get; init; } = [];

    /// <summary>Of all replies.</summary>
    internal long Bytes
    {
        get
        {
            long bytes = 0;
            for (int at = 0; at < Results.Count; at++)
                bytes += Results[at].Reply.Length;
            return bytes;
        }
    }
}
