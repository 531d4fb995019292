using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Runs the requests to strong keys and locks on the newest contents of their registers.</summary>
/// <remarks>
/// A register counts its own versions. A new one begins above its partition's floor, which the reaper raises before it removes one.
/// The leader measures a lease from when its process first had it. That is after the client has sent the request.
/// </remarks>
internal sealed class RegisterRuns(Leaderships node, GroupKeys keys)
{
    private const long ClockAheadMillisMax = 60_000;

    // The leases that this term has written or read. The replicas have those of a new entry only later.
    private readonly LeaseClock _leases = new(LeaseClock.RegistersOfNodeMax);
    private readonly Dictionary<int, StoreKey> _floorKeys = [];

    public int ValueBytesMax => node.Replica.ValueBytesMax;

    private WorkLimits Work => field ??= WorkLimits.OfPrimary(KeyWrites.AddedBytesMaxOf(node.Replica.StructureBytesMax));

    /// <returns>Null while the request must wait.</returns>
    public TaskEnd? Run(IActorContext context, OpenRequest open, RegisterTask task)
    {
        StoreKey key = task.Key;
        if (!TryPassHold(open, key, task.Request) || keys.Find(context, open, key, overwrites: false) is not { } before
            || NextVersionOf(context, open, key, before) is not { } version)
            return null;
        if (before.Register.Content is not { } content)
            return TaskEnd.Refusal(StrongErrors.Unreadable(context.Self.Node.Name));
        if (task.Request is { ObjectBytesMax: > 0 and var max, IsRead: true } && content.Bytes > max)
            return TaskEnd.Refusal(RequestErrors.ObjectTooLarge(content.Bytes, max));
        if (AwaitsLock(context, open, key, content, task.Request))
            return null;

        // One clock begins and ends the locks of all Redis clients, unless it is far ahead.
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        now = task.Command is not null && now - task.NowMillis < ClockAheadMillisMax
            ? now
            : task.NowMillis + (long)(context.Now - open.ArrivedAt).TotalMilliseconds;
        RegisterRequest call = CallOf(context, key, task.Request, now) with { IsClockAhead = task.IsClockAhead, Operation = task.Command };
        try
        {
            return RunWarm(context, open, call, before, version);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TaskEnd.Refusal(StrongErrors.CannotVote(context.Self.Node.Name));
        }
    }

    /// <summary>The version of a register's next write; null while its floor is being read.</summary>
    public long? NextVersionOf(IActorContext context, OpenRequest? open, StoreKey key, KeyVersion present)
    {
        ulong round = Math.Max(node.Ring.Topology.Floors.Round, node.LossFloors.Round);
        if (present.Register.Ballot == 0)
        {
            int partition = node.Ring.PartitionOf(key);
            if (!_floorKeys.TryGetValue(partition, out StoreKey? floorKey))
                _floorKeys.Add(partition, floorKey = RegisterState.FloorKeyOf(partition, node.Ring.Partitions));
            if (keys.Find(context, open, floorKey, overwrites: false) is not { } floor)
                return null;
            round = Math.Max(round, RegisterState.Of(floor.Set).Promised);
        }

        return (long)Math.Max(present.Register.Ballot, RegisterState.StartOf(round + 1)) + 1;
    }

    /// <summary>A request with the settings of its bucket.</summary>
    public RegisterRequest CallOf(IActorContext context, StoreKey key, StrongRequest request, long nowMillis) =>
        new(key, request, nowMillis, IsClockAhead: false)
        {
            DefaultExpiryMillis = node.Ring.Buckets.DefaultExpiryOf(key, nowMillis),
            Work = Work,
            Retention = NameRetention.Of(context, node.Ring.Buckets, key),
        };

    /// <summary>Runs a request, which first removes the keys and the leases that have ended.</summary>
    public (KvResult<StrongResult> Result, RegisterContent Content) Change(
        IActorContext context, RegisterContent content, RegisterRequest call, long version)
    {
        TimeSpan now = context.Now;
        _leases.Observe(call.Key, content, now);
        var locks = new LockRules(lease => AgeOf(call.Key, lease, now));
        if (call.Operation is CommandOperation { IsCleanup: true })
        {
            RegisterContent cleaned =
                RegisterCleanup.Run(content, call, new KeyWrites(call, version, ValueBytesMax), RecentTimes.Of(context));
            OperationResult result = ReferenceEquals(cleaned, content) ? OperationResult.Nothing : OperationResult.Cleaned;
            return (new StrongResult(Succeeded: true, [new StepResult(0) { Value = result.Reply }]), cleaned);
        }

        if (call.Operation is CommandOperation)
        {
            var commands = new RegisterCommands(content, [call], version, locks, ValueBytesMax) { Recent = RecentTimes.Of(context) };
            return (commands.Run(context.Random, 1).Single(), commands.Content);
        }

        var change = new RegisterChange(content, call, version, locks, ValueBytesMax)
        {
            Recent = RecentTimes.Of(context),
            FirstVersionAfterLoss = node.HasLostCopies ? (long)RegisterState.StartOf(node.LossFloors.Round) : 0,
        };
        return (change.Run(), change.Content);
    }

    /// <summary>The version of a register with a new content.</summary>
    /// <param name="version">The last one that the content may use.</param>
    public KeyVersion VersionOf(IActorContext context, StoreKey key, KeyVersion before, RegisterContent content, long version)
    {
        EntryTree entries = PageStore.Of(context).Paged(key, content.Tree.Entries);
        _ = entries.IsPaged ? entries.Index : null;
        content = entries == content.Tree.Entries ? content : content with { Tree = new KeyTree(entries) };
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        var register = new RegisterVersion(content, (ulong)version, keys.State.NextBallot(context).Counter, now);
        return KeyVersion.Of(register, before.ReadAt);
    }

    /// <summary>A new version is in the next entry, so its leases begin.</summary>
    public void OnWritten(IActorContext context, StoreKey key, KeyVersion before, KeyVersion after)
    {
        _leases.Observe(key, after.Register.Content!, context.Now);
        if (before.Register.Content is { Locks.IsEmpty: false })
            keys.OnLockChanged(key);
    }

    // A lease must not run out behind a running transaction, so that yields to a renewal.
    private bool TryPassHold(OpenRequest open, StoreKey key, StrongRequest request)
    {
        if (keys.Holds.Find(key) is not { } hold)
            return true;
        if (request.IsRead && !hold.StopsReads)
            return true;
        bool yields = hold.Owner.Stage == HoldStage.Running && request.Steps.Any(static step => step.Kind == StepKind.Renew);
        if (yields)
            keys.Holds.End(hold.Owner);
        else
            Wait(open, hold);
        return yields;
    }

    private TimeSpan AgeOf(StoreKey key, LockLease lease, TimeSpan now) =>
        new(Math.Max(_leases.AgeOf(key, lease, now).Ticks, node.StoredLeases.AgeOf(key, lease, now).Ticks));

    private static void Wait(OpenRequest open, KeyCopy hold) => (open.Blocker, open.Obstacle) = (hold.Owner, TransactionErrors.Unsettled);

    // A woken read runs like any other. So a missed wake-up costs only time, and an absent client gets no lock.
    private bool AwaitsLock(IActorContext context, OpenRequest open, StoreKey key, RegisterContent content, StrongRequest request)
    {
        TimeSpan left = open.ArrivedAt + request.WaitTime - context.Now;
        if (left <= TimeSpan.Zero)
            return false;
        _leases.Observe(key, content, context.Now);
        foreach (LockLease lease in content.LockOf(request.Steps[0].Key)?.Leases ?? [])
        {
            TimeSpan rest = LockRules.LifetimeOf(lease) - AgeOf(key, lease, context.Now);
            if (rest <= TimeSpan.Zero)
                continue;
            open.Sleep = lease.Owner == request.Steps[0].Owner ? null : (key, context.Now + (rest < left ? rest : left));
            return open.Sleep is not null;
        }

        return false;
    }

    private TaskEnd? RunWarm(IActorContext context, OpenRequest open, RegisterRequest call, KeyVersion before, long version)
    {
        (KvResult<StrongResult> result, KeyVersion after, int misses) = (default, before, open.PageMisses);
        bool hasRun = PageStore.Of(context).Cold.TryRun(context, ref misses, new PageArrived(call.Key), () =>
        {
            (result, RegisterContent content) = Change(context, before.Register.Content!, call, version);
            after = ReferenceEquals(content, before.Register.Content) ? before : VersionOf(context, call.Key, before, content, version);
        });
        open.PageMisses = misses;
        if (!hasRun)
            return null;

        // A read has removed what has expired, and a held register gets no version but that of its holder.
        if (after != before && keys.Holds.Find(call.Key) is { } hold)
        {
            Wait(open, hold);
            return null;
        }

        if (after != before && keys.State.RefusalOf(context, call.Key, before, after, after.Bytes) is { } full)
            return TaskEnd.Refusal(full);
        keys.Publish(context, call.Key, before, after, after.Bytes);
        result = RegisterSnapshots.Begin(context, keys.ReplicaOf(context, call.Key), call.Key, result);
        return result.TryGetValue(out StrongResult? done, out KvError? error)
            ? new TaskEnd(RegisterCodec.Encode(done))
            : TaskEnd.Refusal(error);
    }
}
