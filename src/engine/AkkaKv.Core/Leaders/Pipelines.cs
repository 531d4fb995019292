using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Runs the steps of a <see cref="PipelineTask"/> one after the other, on the newest state.</summary>
/// <remarks>A pipeline waits only before its first step. Later it ends early instead, and its origin sends the rest again.</remarks>
internal sealed class Pipelines(GroupKeys keys)
{
    // Further steps would keep the event loop too long, or make the response too large.
    private const long BytesMax = 1 << 20;

    // The later steps whose records are loaded together with that of a waiting step.
    private const int ReadAheadSteps = 64;

    private readonly List<OperationResult> _results = [];

    // Of the step at which the present pipeline has stopped; null for none.
    private KvError? _error;
    private long _bytes;

    /// <returns>Null while the request must wait.</returns>
    public TaskEnd? Run(IActorContext context, OpenRequest request, PipelineTask task)
    {
        if (!keys.HasReadMajorities(context, request, task.Steps))
            return null;
        (_error, _bytes, long now) = (null, 0, keys.Clock.NowMillis(context));
        _results.Clear();
        if (task.Steps.Length > 1)
            context.Store.Prefetch<LogStep>(task.Steps, static step => step.Key);

        // Blocked clients come before the next command, as in Redis.
        while (_results.Count < task.Steps.Length && _error is null && _bytes < BytesMax && (_results.Count == 0 || !keys.Blocked.AreDue))
        {
            if (TryRunNext(context, request, task, now))
                continue;
            ReadAhead(context, task.Steps.AsSpan(_results.Count));
            break;
        }

        return _results.Count == 0 && _error is null && task.Steps.Length > 0
            ? null
            : new TaskEnd(StepResults.Encode(CollectionsMarshal.AsSpan(_results), []), _error);
    }

    private bool TryRunNext(IActorContext context, OpenRequest request, PipelineTask task, long now)
    {
        (StoreKey key, OrderedOperation operation) = (keys.Current(task.Steps[_results.Count].Key), task.Steps[_results.Count].Operation!);
        var command = operation as CommandOperation;
        bool isRead = command is { IsRead: true };
        KeyCopy? hold = keys.Holds.Find(key);
        if (hold is not null && (!isRead || hold.StopsReads))
            return Wait(request, hold);
        if (keys.Blocked.ComeFirst(key, holder: null))
            return false;
        if (isRead && !keys.State.Has(key) && (_error = command!.RefusalForSizeIn(context.Store, key)) is not null)
            return true;
        if ((operation.MayAddData && keys.IsSlowed(context, request, key))
            || keys.Find(context, request, key, overwrites: command is { Overwrites: true }) is not { } version)
            return false;

        // Such a read writes an entry, which must not come between a transaction's start and its commit.
        if (hold is not null && keys.State.IsUnlogged(key, version))
            return Wait(request, hold);
        keys.Clock.Cover(context, key, version, now);
        int first = _results.Count;
        try
        {
            if (version.IsPaged)
                return TryRunWarm(context, request, task, key, version, now);
            RunOn(context, task, key, version, now);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            _results.RemoveRange(first, _results.Count - first);
            _error = ReplicaErrors.Damaged(context.Self.Node.Name);
        }

        return true;
    }

    // Otherwise a pipeline on cold keys would take one round trip and one read of the disk for each step.
    private void ReadAhead(IActorContext context, ReadOnlySpan<LogStep> left)
    {
        if (!keys.Stored.IsLoading(keys.Current(left[0].Key)))
            return;
        foreach ((StoreKey named, OrderedOperation? operation) in left[1..Math.Min(left.Length, ReadAheadSteps)])
        {
            if (keys.Current(named) is var key && context.Store.ObjectBytesOf(key) <= CommandOperation.ReadBytesMax)
                keys.Stored.Find(context, key, operation!.Overwrites);
        }
    }

    private static bool Wait(OpenRequest request, KeyCopy hold)
    {
        request.Blocker = hold.Owner;
        return false;
    }

    private bool TryRunWarm(IActorContext context, OpenRequest request, PipelineTask task, StoreKey key, KeyVersion version, long now)
    {
        (int first, int misses) = (_results.Count, request.PageMisses);
        bool hasRun =
            PageStore.Of(context).Cold.TryRun(context, ref misses, new PageArrived(key), () => RunOn(context, task, key, version, now));
        request.PageMisses = misses;
        if (!hasRun)
            _results.RemoveRange(first, _results.Count - first);
        return hasRun;
    }

    // It changes the state only after its last use of a page.
    private void RunOn(IActorContext context, PipelineTask task, StoreKey key, KeyVersion before, long now, int commandsMax = int.MaxValue)
    {
        (int first, KeyVersion after) = (_results.Count, before);
        OrderedOperation operation = task.Steps[first].Operation!;
        KvResult<OperationResult>? single = operation switch
        {
            CommandOperation { IsRead: true } read => Read(context, task, key, before, read, now),
            CommandOperation { IsMaintenance: false } => default(KvResult<OperationResult>?),
            _ => keys.Runner.Write(context, key, operation, ref after, now),
        };
        if (single?.ValueOrDefault is { } result)
            _results.Add(result);
        _error = single is null ? RunWrites(context, task, key, ref after, now, commandsMax) : single.Value.Error;

        // One command may have made the value too large for all.
        if (single is null && _error is not null)
            _error = RunWrites(context, task, key, ref after, now, commandsMax: 1);
        if (after != before && (_error = keys.State.RefusalOf(context, key, before, after, operation.Bytes)) is not null)
        {
            // A delete must not share the refusal of the write after it.
            bool wasShared = _results.Count > first + 1;
            _results.RemoveRange(first, _results.Count - first);
            if (wasShared)
                RunOn(context, task, key, before, now, commandsMax: 1);
            return;
        }

        long changeBytes = 0;
        for (int at = first; at < _results.Count; at++)
            (changeBytes, _bytes) = (changeBytes + task.Steps[at].Operation!.Bytes, _bytes + _results[at].Reply.Length);
        changeBytes = after == before || after.IsPaged ? changeBytes : after.Bytes;
        _bytes += changeBytes;
        keys.Publish(context, key, before, after, changeBytes);
    }

    private KvResult<OperationResult> Read(
        IActorContext context, PipelineTask task, StoreKey key, KeyVersion version, CommandOperation read, long now)
    {
        OperationResult result = keys.Runner.Read(context, key, version, read, now, CommandOperation.ReadBytesMax);
        return read.Bounded(read.IsBarrier && !task.WithoutContext ? result with { Seen = version.Set.Seen } : result);
    }

    // Consecutive writes of one key share the change of its object, unless blocked clients must come between them.
    private KvError? RunWrites(IActorContext context, PipelineTask task, StoreKey key, ref KeyVersion version, long now, int commandsMax)
    {
        ReadOnlySpan<LogStep> steps = task.Steps.AsSpan(_results.Count);
        CommandRun run = keys.Runner.BeginRun(context, key, version, (CommandOperation)steps[0].Operation!, now);
        commandsMax = keys.Blocked.Has(key) ? 1 : Math.Min(commandsMax, steps.Length);
        do
        {
            run.Run((CommandOperation)steps[run.Count].Operation!);
        }
        while (run.Count < commandsMax && run.TakesMore && steps[run.Count].Key.Equals(steps[0].Key)
            && steps[run.Count].Operation is CommandOperation { IsRead: false, IsMaintenance: false });

        return keys.Runner.EndRun(context, key, run, ref version, now, task.WithoutContext, _results).Error;
    }
}
