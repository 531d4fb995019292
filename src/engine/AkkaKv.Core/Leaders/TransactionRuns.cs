using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Runs the steps of transactions on their copies, and puts the copies of a commit into the next entry.</summary>
/// <remarks>A task takes all its keys or none, so two tasks within one group never wait for each other in a circle.</remarks>
internal sealed class TransactionRuns(GroupKeys keys, TransactionLimits limits)
{
    // Larger changes take several entries.
    private const long EntryBytesMax = 4 << 20;

    // A commit encodes the changes of so many keys between two ticks. That takes up to 0.2 s.
    private const int SliceKeys = 4096;

    private readonly long _writtenBytesMax = limits.WrittenBytesMaxOf(keys.Registers.ValueBytesMax);

    // The change of one key is not divided, and must fit a message.
    private readonly long _keyBytesMax = ObjectBounds.MergedOf(keys.Registers.ValueBytesMax);

    // By step: the key; its version if the transaction must still read it; and for a register the number of its next write.
    private readonly List<(StoreKey Key, KeyVersion? Start, long FirstVersion)> _found = [];
    private readonly List<OperationResult> _results = [];
    private readonly List<(StoreKey Key, OperationResult Write)> _written = [];

    /// <summary>Those of the last steps that have run.</summary>
    public ReadOnlySpan<OperationResult> Results => CollectionsMarshal.AsSpan(_results);

    /// <returns>Null while the request must wait.</returns>
    public TaskEnd? Execute(IActorContext context, OpenRequest request, ExecuteTask task)
    {
        if (!TryFind(context, request, task, holder: null))
            return null;
        var transaction = new LeaderTransaction(default, keys.Clock.NowMillis(context));
        return (Run(context, transaction, task, task.AbortsAtError) ?? Finish(context, transaction)) is { } error
            ? Abort(transaction, error)
            : Commit(context, transaction);
    }

    /// <summary>Holds the keys of a task, and runs its steps.</summary>
    /// <param name="request">Null for a task that cannot wait.</param>
    /// <returns>Null while it must wait. After an error the transaction has ended.</returns>
    public KvResult<LeaderTransaction>? Continue(IActorContext context, OpenRequest? request, TransactionTask task)
    {
        // A wait that has crossed its release could wake the transaction later, and so revive holds that have ended.
        keys.Blocked.Remove(task.Transaction.Number);
        LeaderTransaction? transaction = keys.Holds.Find(task.Transaction.Number);
        if (transaction is { Stage: not HoldStage.Running } || (transaction is null && task.Continues))
            return (KvResult<LeaderTransaction>)TransactionErrors.Conflict;

        if (task is HoldTask { Steps: [var only] } && HeldRanges.IsRange(only.Operation))
            return request is null ? null : HoldRange(context, request, task, transaction);

        // Another leader may not know yet that the bucket was emptied. The changes there would be lost, and these kept.
        if (task is HoldTask && NamesEmptiedBucket(task.Steps))
        {
            keys.Holds.Release(task.Transaction.Number);
            return (KvResult<LeaderTransaction>)TransactionErrors.Conflict;
        }

        transaction?.LeaseEnd = context.Now + RenewTask.Lease;

        // A prepare must not wait, because the groups that have prepared would soon end its holds.
        if (task is CommitTask { Aborts: false, Participants: [] } && transaction is { Ahead: var ahead }
            && transaction.Copies.Count - ahead.Copies > SliceKeys)
        {
            if (ahead.IsResting || EncodeSlice(context, request!, transaction) is not { } refusal)
                return null;
            End(transaction);
            return (KvResult<LeaderTransaction>)refusal;
        }

        if (!TryFind(context, request, task, transaction))
            return null;
        transaction ??= new LeaderTransaction(task.Transaction, keys.Clock.NowMillis(context));
        transaction.IsSpanning |= task is HoldTask { IsSpanning: true };
        keys.Holds.Keep(transaction, context.Now);
        KvError? error = Run(context, transaction, task, abortsAtError: task is CommitTask)
            ?? (task is CommitTask { Aborts: false } ? Finish(context, transaction) : null);
        if (error is null && task is HoldTask && request is { WasBlocked: true } && _results is [var first, ..])
            _results[0] = first with { HasWaited = true };
        if (error is null)
            return (KvResult<LeaderTransaction>)transaction;
        Abort(transaction, error);
        return (KvResult<LeaderTransaction>)error;
    }

    /// <inheritdoc cref="HoldTask.OnlyWaits"/>
    public bool AreFree(OpenRequest? request, HoldTask task)
    {
        _results.Clear();
        foreach ((StoreKey named, _) in task.Steps)
        {
            StoreKey key = keys.Current(named);
            LeaderTransaction? holder = keys.Holds.Find(key)?.Owner;
            request?.Blocker = holder;
            if (holder is not null || keys.State.IsDraining(key))
                return false;
            _results.Add(OperationResult.Nothing);
        }

        return true;
    }

    /// <summary>The reply to the last steps.</summary>
    /// <param name="finished">The transaction if it commits or prepares; else null.</param>
    public TaskEnd ReplyOf(LeaderTransaction? finished)
    {
        _written.Clear();
        foreach (KeyCopy copy in finished is { WithoutContext: false } ? CollectionsMarshal.AsSpan(finished.Copies) : [])
        {
            if (copy.Written is { } write)
                _written.Add((copy.Key, write));
        }

        return new TaskEnd(StepResults.Encode(Results, CollectionsMarshal.AsSpan(_written)));
    }

    /// <summary>Puts the copies of a finished transaction into the next entry, and ends its holds.</summary>
    public TaskEnd Commit(IActorContext context, LeaderTransaction transaction)
    {
        Publish(context, transaction);
        return ReplyOf(transaction);
    }

    /// <inheritdoc cref="Commit"/>
    public void Publish(IActorContext context, LeaderTransaction transaction)
    {
        if (transaction.LargeWrites is { } writes)
            keys.PublishInParts(context, writes);
        foreach (KeyCopy copy in transaction.Copies)
        {
            if (copy.Start is { } start && (transaction.LargeWrites is null || copy.Written is null))
                keys.Publish(context, copy.Key, start, copy.Version!, copy.EntryBytes);
        }

        End(transaction);
    }

    /// <summary>The changes of a finished transaction. Each is encoded when it is asked for.</summary>
    /// <exception cref="PageUnavailableException">The transaction must abort.</exception>
    public IEnumerable<KeyWrite> WritesOf(IActorContext context, LeaderTransaction transaction) => transaction.LargeWrites
        ?? transaction.Copies.Where(static copy => copy.Written is not null)
            .Select(copy => copy.Encoded is var (version, write) && version == copy.Version
                ? write
                : keys.State.Encode(context, copy.Key, copy.Start!, copy.Version!));

    /// <summary>Ends the holds. The reply waits for all that the transaction has read, because an error may show that too.</summary>
    public void End(LeaderTransaction transaction)
    {
        keys.State.SeenIndex = Math.Max(keys.State.SeenIndex, transaction.SeenIndex);
        keys.State.NeedsSync |= transaction.Copies.Exists(static copy => copy.Key.IsStrong);
        keys.Holds.End(transaction);
    }

    public TaskEnd Abort(LeaderTransaction transaction, KvError error)
    {
        End(transaction);
        return TaskEnd.Refusal(error);
    }

    private KvResult<LeaderTransaction>? HoldRange(
        IActorContext context, OpenRequest request, TransactionTask task, LeaderTransaction? holder)
    {
        holder ??= new LeaderTransaction(task.Transaction, keys.Clock.NowMillis(context));
        keys.Holds.Keep(holder, context.Now);
        if (!keys.Ranges.TryTake(request, holder, task.Steps[0]))
            return null;

        // Its listing reads keys that it has changed. A later hold stops the reads again before its commit.
        holder.IsSpanning = false;
        _results.Clear();
        _results.Add(OperationResult.Nothing);
        return (KvResult<LeaderTransaction>)holder;
    }

    private bool NamesEmptiedBucket(LogStep[] steps)
    {
        foreach (LogStep step in steps)
        {
            if (!ReferenceEquals(keys.Current(step.Key), step.Key))
                return true;
        }

        return false;
    }

    // It changes nothing but the reads that it begins, so a task that must wait holds no further key.
    private bool TryFind(IActorContext context, OpenRequest? request, StepsTask task, LeaderTransaction? holder)
    {
        if (keys.Ranges.BlockerOf(task.Steps, holder) is { } lister)
        {
            request?.Blocker = lister;
            return false;
        }

        // A transaction waits for evictions only before its first change, and never in its prepare.
        bool maySlow = holder is not { ChangeBytes: > 0 } && task is not CommitTask { Participants.Length: > 0 };
        (bool hasAll, bool needsMajority) = (true, false);
        _found.Clear();
        if (task.Steps.Length > 1)
            context.Store.Prefetch<LogStep>(task.Steps, static step => step.Key);
        foreach ((StoreKey named, OrderedOperation? operation) in task.Steps)
        {
            StoreKey key = keys.Current(named);
            KeyCopy? copy = keys.Holds.Find(key);
            if (copy is not null && copy.Owner != holder)
            {
                request?.Blocker = copy.Owner;
                return false;
            }

            if (copy is null && keys.Blocked.ComeFirst(key, holder))
                return false;
            bool needsStart = operation is not null && copy is not { NeedsStart: false };
            KeyVersion? start = needsStart ? keys.Find(context, request, key, operation!.Overwrites && !key.IsStrong) : null;
            long? version = start is not null && key.IsStrong ? keys.Registers.NextVersionOf(context, request, key, start) : 0;
            hasAll &= (!needsStart || start is not null) && version is not null
                && !(maySlow && operation is { MayAddData: true } && keys.IsSlowed(context, request, key));
            needsMajority |= needsStart && GroupKeys.NeedsMajority(request, key);
            _found.Add((key, start, version ?? 0));
        }

        return (!needsMajority || (request is not null && keys.HasReadMajorities(context, request, task.Steps))) && hasAll;
    }

    private KvError? Run(IActorContext context, LeaderTransaction transaction, StepsTask task, bool abortsAtError)
    {
        foreach ((StoreKey key, KeyVersion? start, _) in _found)
        {
            if (start is not null)
                keys.Clock.Cover(context, key, start, transaction.NowMillis);
        }

        (transaction.WithoutContext, transaction.SeenIndex) = (task.WithoutContext, Math.Max(transaction.SeenIndex, keys.State.SeenIndex));
        _results.Clear();
        int room = limits.Keys - transaction.Copies.Count;
        if (task.Steps.Length > room && _found.DistinctBy(static one => one.Key).Count(one => keys.Holds.Find(one.Key) is null) > room)
            return limits.TooManyKeys();
        if (keys.Holds.Count > 2 * limits.Keys)
            return TransactionErrors.TooManyHolds(context.Self.Node.Name, 2 * limits.Keys);
        long replyBytes = 0;
        transaction.Steps += task.Steps.Length;
        for (int at = 0; at < task.Steps.Length; at++)
        {
            KeyCopy copy = keys.Holds.Find(_found[at].Key) ?? keys.Holds.Take(transaction, _found[at].Key);
            if (!RunStep(context, copy, at, task.Steps[at].Operation).TryGetValue(out OperationResult? result, out KvError? error))
                return error;
            if (abortsAtError && task.Steps[at].Operation is CommandOperation { Command: not null } && result.IsErrorReply)
                return TransactionErrors.Refused(new Reply(result.Reply).Text);
            if ((replyBytes += result.Reply.Length) > task.ReplyBytesMax)
                return RequestErrors.ObjectTooLarge(replyBytes, task.ReplyBytesMax);
            if (transaction.ChangeBytes > _writtenBytesMax || transaction.FilledBytes > limits.Bytes)
                return TransactionErrors.TooManyWrites(transaction.FilledBytes > limits.Bytes ? limits.Bytes : _writtenBytesMax);
            _results.Add(task is HoldTask && copy.HasBlockedClients ? result with { HasBlockedClients = true } : result);
        }

        return null;
    }

    private KvResult<OperationResult> RunStep(IActorContext context, KeyCopy copy, int step, OrderedOperation? operation)
    {
        try
        {
            if (_found[step].Start is { } start && copy.NeedsStart)
                copy.Begin(context, start, _found[step].FirstVersion);
            return operation is CommandOperation command ? copy.Run(context, keys.Runner, command) : OperationResult.Nothing;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TransactionErrors.Conflict;
        }
    }

    // All keys within one handler would silence the node for so long that the others take it for dead.
    private KvError? EncodeSlice(IActorContext context, OpenRequest request, LeaderTransaction transaction)
    {
        int first = transaction.Ahead.Copies;
        transaction.Ahead = (first + SliceKeys, IsResting: true);
        if (request.Deadline < transaction.LeaseEnd)
            request.Deadline = transaction.LeaseEnd;
        try
        {
            foreach (KeyCopy copy in CollectionsMarshal.AsSpan(transaction.Copies).Slice(first, SliceKeys))
            {
                if (copy.Flush(context, keys.Runner) is { } refusal)
                    return refusal;

                // Whether a long string may travel as an edit depends on the time.
                if (copy.Written is not null && keys.State.Encode(context, copy.Key, copy.Start!, copy.Version!) is var write
                    && write.Object.Span is not [KeptPayload.Format, ..])
                    copy.Encoded = (copy.Version!, write);
            }

            return null;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TransactionErrors.Conflict;
        }
    }

    // Every refusal comes here, before any copy enters an entry.
    private KvError? Finish(IActorContext context, LeaderTransaction transaction)
    {
        long bytes = 0;
        try
        {
            foreach (KeyCopy copy in transaction.Copies)
            {
                // The bucket was emptied since the transaction has read the key.
                if (!ReferenceEquals(keys.Current(copy.Key), copy.Key))
                    return TransactionErrors.Conflict;
                if (copy.Start is { } start && keys.Clock.HasPassed(copy.Key, start, transaction.NowMillis))
                    return TransactionErrors.Conflict;
                if (copy.Flush(context, keys.Runner) is { } refusal)
                    return refusal;
                bytes += copy.EntryBytes;
                if (copy.Written is not null && keys.State.RefusalOf(context, copy.Key, copy.Start!, copy.Version!, bytes) is { } full)
                    return full;
            }

            return bytes > EntryBytesMax || transaction.Copies.Count > keys.PartWritesMax ? EncodeIfLarge(context, transaction) : null;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TransactionErrors.Conflict;
        }
    }

    // Only the encoding shows whether a long string is an edit.
    private KvError? EncodeIfLarge(IActorContext context, LeaderTransaction transaction)
    {
        (List<KeyWrite> writes, long bytes) = ([], 0);
        foreach (KeyWrite write in WritesOf(context, transaction))
        {
            if (write.Object.Length > _keyBytesMax)
                return TransactionErrors.TooLarge(_keyBytesMax);

            // The objects have metadata beside the bytes of their commands.
            if ((bytes += write.Object.Length) > 2 * _writtenBytesMax)
                return TransactionErrors.TooManyWrites(_writtenBytesMax);
            writes.Add(write);
        }

        transaction.LargeWrites = bytes > EntryBytesMax || writes.Count > keys.PartWritesMax ? [.. writes] : null;
        return null;
    }
}
