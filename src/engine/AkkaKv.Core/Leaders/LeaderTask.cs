using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Leaders;

/// <summary>An operation on one key of a group.</summary>
/// <param name="Key">
/// For a strong key: its register, in transactions only. The leader uses the newer of its own generation of the bucket and this one.
/// </param>
/// <param name="Operation">A command, or in a pipeline also a <see cref="WriteOperation"/>. Null only takes the key.</param>
public readonly record struct LogStep(StoreKey Key, OrderedOperation? Operation);

/// <summary>What an origin asks of a leader.</summary>
public abstract record LeaderTask
{
    /// <summary>The steps that it carries, if it is of a kind that has any.</summary>
    public static LogStep[] StepsOf(LeaderTask task) =>
        (task as StepsTask)?.Steps ?? (task as BlockTask)?.Steps ?? (task as ProgramTask)?.Steps ?? [];
}

/// <summary>Has no effect and an empty reply. Its response shows who leads.</summary>
/// <param name="Suspects">The leader is silent, so a follower checks it.</param>
public sealed record LocateTask(bool Suspects) : LeaderTask;

/// <summary>Runs operations on keys. Its reply is an encoded <see cref="StepResults"/>.</summary>
public abstract record StepsTask(LogStep[] Steps) : LeaderTask
{
    /// <summary>The results need no <see cref="OperationResult.Seen"/>.</summary>
    public bool WithoutContext { get; init; }

    /// <summary>A transaction is refused if the replies of these steps have more bytes.</summary>
    public long ReplyBytesMax { get; init; } = long.MaxValue;
}

/// <summary>Runs each step by itself, in their order, and holds no key.</summary>
/// <remarks>
/// The reply has results for the first steps, possibly none. The others have had no effect. If the response has an error, it is that of
/// the next step. A read with a reply above <see cref="CommandOperation.ReadBytesMax"/> has such an error.
/// </remarks>
public sealed record PipelineTask(LogStep[] Steps) : StepsTask(Steps)
{
    /// <summary>The version of the only key in the origin's complete replica, read after the request began; null for none.</summary>
    public ulong? OriginVersion { get; init; }
}

/// <summary>Runs a request on one register of a strong bucket. Its reply is the encoded <see cref="StrongResult"/>.</summary>
/// <remarks>A wait for a lock counts from the arrival, and must be a part of the request's time.</remarks>
/// <param name="NowMillis">The cluster's time at the client's node, in Unix milliseconds.</param>
/// <param name="IsClockAhead">That time is far ahead of all other clocks, so nothing expires by it.</param>
/// <param name="Command">Takes the place of the only step; null for none.</param>
public sealed record RegisterTask(StoreKey Key, StrongRequest Request, long NowMillis, bool IsClockAhead, CommandOperation? Command)
    : LeaderTask
{
    /// <summary>The client's bytes in it.</summary>
    public long Bytes => Request.Steps.Sum(static step => (long)step.Key.Length + step.Value.Length) + (Command?.Bytes ?? 0);
}

/// <summary>Runs a whole transaction in one request.</summary>
/// <param name="AbortsAtError">A command whose reply is an error refuses all.</param>
public sealed record ExecuteTask(LogStep[] Steps, bool AbortsAtError) : StepsTask(Steps);

/// <summary>Steps of a transaction that holds its keys at the leader. A refusal ends all its holds there.</summary>
public abstract record TransactionTask(TransactionId Transaction, LogStep[] Steps) : StepsTask(Steps)
{
    /// <summary>The transaction already has holds in this group. The task is refused as a conflict if they have ended.</summary>
    public bool Continues { get; init; }
}

/// <summary>
/// Waits for the keys, holds them, and runs the steps on the transaction's own copies. Only a commit shows that the replies are true.
/// </summary>
public sealed record HoldTask(TransactionId Transaction, LogStep[] Steps) : TransactionTask(Transaction, Steps)
{
    /// <summary>The transaction has several groups, so reads wait for the keys that it changes.</summary>
    public bool IsSpanning { get; init; }

    /// <summary>It takes nothing and runs nothing, and only waits until its keys are free.</summary>
    public bool OnlyWaits { get; init; }
}

/// <summary>Runs the last steps, of which an error aborts. It then commits the changes in this group, and ends the holds.</summary>
/// <remarks>Without changes it confirms what the transaction has read.</remarks>
public sealed record CommitTask(TransactionId Transaction, LogStep[] Steps) : TransactionTask(Transaction, Steps)
{
    /// <summary>
    /// The written groups, if there are several; else empty. The changes are then only <em>prepared</em>, and the keys stay held.
    /// </summary>
    /// <remarks>
    /// A prepare must continue holds that were all taken before the first prepare was sent, if need be by a hold without steps. An
    /// inquiry ends these holds, and only so keeps a late prepare out.
    /// </remarks>
    public LogAddress[] Participants { get; init; } = [];

    /// <summary>The programs of the transaction that this group has handed to its host.</summary>
    public ProgramResult[] Programs { get; init; } = [];

    public long ResultBytes => Programs.Sum(static program => (long)program.Result.Length);

    /// <summary>It drops the changes, and only confirms what the transaction has read. So the error that has ended it is true.</summary>
    public bool Aborts { get; init; }
}

/// <summary>A program that commits.</summary>
/// <param name="Result">What its origin gets if it has to ask a later leader.</param>
/// <param name="HasEffects">It must not run twice even if it has changed nothing.</param>
public readonly record struct ProgramResult(ulong Ticket, ReadOnlyMemory<byte> Result, bool HasEffects);

/// <summary>The state of a transaction in one of its written groups. The numbers are stored, and travel between nodes.</summary>
public enum PrepareState : byte
{
    /// <summary>The group has no prepare, and will get none. That is also so after it has forgotten a commit.</summary>
    None = 0,

    /// <summary>The group has the changes, and holds their keys. The transaction has committed if all its groups have prepared.</summary>
    Prepared = 1,

    /// <summary>The group has applied the changes, and remembers that until all groups have.</summary>
    Committed = 2,
}

/// <summary>Ends the holds of a transaction that has not prepared here. Its reply is one byte, the <see cref="PrepareState"/>.</summary>
public sealed record InquireTask(ulong Transaction) : LeaderTask;

/// <summary>Applies or drops a prepare. Without one it does nothing. Its reply is empty.</summary>
/// <param name="MayWait">Its origin will soon send further prepares, so it may share the entry of one.</param>
public sealed record DecideTask(ulong Transaction, bool Commits, bool MayWait = false) : LeaderTask;

/// <summary>All groups have applied a commit, so this one need not remember it. It has no response.</summary>
public sealed record ForgetTask(ulong Transaction) : LeaderTask;

/// <summary>Ends the holds and the waits of a transaction, but not its prepare. It has no response.</summary>
public sealed record ReleaseTask(ulong Transaction) : LeaderTask;

/// <summary>Prolongs the holds of a transaction by <see cref="Lease"/>. It has no response.</summary>
public sealed record RenewTask(ulong Transaction) : LeaderTask
{
    /// <summary>A hold, and the wait of a blocked client, end after this time without a task of their transaction.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);
}

/// <summary>Begins or prolongs the wait of a blocked client, until one of the commands would have a reply. Its reply is empty.</summary>
/// <remarks>The leader then ends the wait, holds that key for the transaction, and sends <see cref="ClientWoken"/>.</remarks>
/// <param name="Waited">How long the client has been blocked. The longest wait is served first.</param>
public sealed record BlockTask(TransactionId Transaction, LogStep[] Steps, TimeSpan Waited) : LeaderTask;

/// <summary>Has the leader's host make one attempt of a whole transaction.</summary>
/// <remarks>Its reply is one byte, the <see cref="Transactions.ProgramState"/>, and then the result for the client.</remarks>
/// <param name="Key">A key of this group: its first one, unless it is a pipeline.</param>
public sealed record ProgramTask(StoreKey Key, ReadOnlyMemory<byte> Body, long BeganTicks, bool IsRepeated) : LeaderTask
{
    /// <summary>The commands of a pipeline, in the place of a body. Their result is an encoded <see cref="StepResults"/>.</summary>
    public LogStep[] Steps { get; init; } = [];

    /// <summary>One of these commands whose reply is an error declines all.</summary>
    public bool AbortsAtError { get; init; }
}
