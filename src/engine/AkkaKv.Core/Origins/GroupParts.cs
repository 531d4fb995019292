using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>The groups of one transaction, and its steps, holds and changes in each.</summary>
/// <remarks>Invariant: all its keys are placed by one ring. So no key is held in two logs, and a seal only aborts it.</remarks>
internal sealed class GroupParts(LeaderCalls calls, TransactionId id, TransactionAttempt attempt)
{
    private const int NoPosition = -1;

    // The pauses of a leader grow with the copies that it holds, and so does the work of the commit.
    private const int StepsPerTimeout = 32 << 10;

    private readonly GroupMap _groups = calls.View.Groups;
    private readonly List<GroupPart> _all = [];
    private readonly HashSet<StoreKey> _keys = [];
    private IReadOnlyList<TransactionStep> _steps = [];
    private long _nameBytes;
    private long _stepsSoFar;

    public LeaderCalls Calls => calls;

    public TransactionId Id => id;

    public TransactionAttempt Attempt => attempt;

    /// <summary>In the order of their logs' names, which is the same on each node.</summary>
    public IReadOnlyList<GroupPart> All => _all;

    /// <summary>One for each step of the present request; null until that has run.</summary>
    public OperationResult[] Results { get; private set; } = [];

    public KeyChanges Changes { get; } = new();

    /// <summary>Null while none of its keys has blocked clients.</summary>
    public AwaitedKeys? Blocked { get; private set; }

    /// <inheritdoc cref="HoldTask.OnlyWaits"/>
    public bool OnlyWaits { get; init; }

    /// <summary>Several clients share the transaction. Each write of a strong key needs a version of its own, so it takes none.</summary>
    public bool IsOfSeveralClients { get; init; }

    /// <summary>A hold has waited for another transaction.</summary>
    public bool HasWaited { get; private set; }

    /// <summary>The time of each round.</summary>
    public TimeSpan Timeout { get; set; } = attempt.Options.Timeout ?? calls.View.Options.Timeout;

    /// <summary>The same, with further time for a transaction that has had many steps.</summary>
    public TimeSpan RoundTime => Timeout * (1 + (_stepsSoFar / StepsPerTimeout));

    /// <summary>A ring with other logs, or with an emptied bucket, has come since the transaction began.</summary>
    public bool IsOutdated => _groups.Generation != calls.View.Groups.Generation
        || _groups.Ring.Buckets.LastGeneration != calls.View.Ring.Buckets.LastGeneration;

    /// <returns>The register, or the key with the generation of its bucket; or the reason why a transaction cannot use it.</returns>
    public KvResult<StoreKey> KeyOf(EntryKey name, bool stores) =>
        RequestChecks.CheckKey(name, calls.View.Options.Limits, stores)
        ?? (KvResult<StoreKey>)_groups.Ring.Buckets.Current(StoreKey.Holding(name.Bucket, name.Name.Span));

    public Group GroupOf(StoreKey key) => _groups.Of(key);

    public GroupPart? Find(LogName log)
    {
        foreach (GroupPart part in _all)
        {
            if (part.Group.Name == log)
                return part;
        }

        return null;
    }

    public GroupPart PartOf(StoreKey key) => PartOf(_groups.Of(key));

    public GroupPart PartOf(Group group)
    {
        int at = 0;
        while (at < _all.Count && _all[at].Group.Name.FirstPartition < group.Name.FirstPartition)
            at++;
        if (at == _all.Count || !ReferenceEquals(_all[at].Group, group))
            _all.Insert(at, new GroupPart(group));
        return _all[at];
    }

    /// <summary>Begins a request, and gives each group its steps.</summary>
    /// <returns>The error of an invalid key or quorum, or of one key too many.</returns>
    public KvError? Distribute(IReadOnlyList<TransactionStep> steps)
    {
        DropSteps();
        _keys.EnsureCapacity(steps.Count);
        _stepsSoFar += steps.Count;
        (_steps, Results) = (steps, steps.Count == 0 ? [] : new OperationResult[steps.Count]);
        for (int at = 0; at < steps.Count; at++)
        {
            (EntryKey name, CommandOperation? command) = steps[at];
            bool stores = command is { Command.Writes: true, Deletes: false };
            if (!KeyOf(name, stores).TryGetValue(out StoreKey? key, out KvError? error))
                return error;

            if (HeldRanges.IsRange(command))
            {
                Invariant.Require(steps.Count == 1, "a range is held by a request of its own", steps.Count);
                foreach (Group group in _groups.All)
                    AddStep(PartOf(group), new LogStep(key, command), at);
                continue;
            }

            if (key.IsStrong && IsOfSeveralClients)
                return TransactionErrors.MustRunAlone;

            // A strong key has no quorum but the majority.
            Quorum quorum = default;
            if (((key.IsStrong ? null : calls.View.Resolve(name.Bucket, attempt.Options, out quorum)) ?? Count(key)) is { } refusal)
                return refusal;
            GroupPart part = PartOf(key);
            WriteHolders holders = key.IsStrong ? default : calls.View.HoldersOf(quorum, part.Group);
            part.Holders = new(Math.Max(part.Holders.W, holders.W), part.Holders.NeedsEachDatacenter || holders.NeedsEachDatacenter);
            AddStep(part, new LogStep(key, command), at);
            (part.LastKey, part.Copies) = (key, Math.Max(part.Copies, OriginView.CopiesOf(quorum, attempt.Options, part.Group)));
        }

        return null;
    }

    /// <summary>Has the group that has taken a program record its result with the commit.</summary>
    public void AddProgram(ProgramRequest program, ReadOnlyMemory<byte> result, bool hasEffects)
    {
        GroupPart part = PartOf(program.Key);
        part.Programs = [.. part.Programs, new ProgramResult(program.Ticket, result, hasEffects)];
        (part.IsWritten, part.LastKey) = (true, part.LastKey ?? program.Key);
    }

    /// <summary>Lets a group without steps take a key, beside the steps of the request.</summary>
    public static void AddHold(GroupPart part, StoreKey key) => AddStep(part, new LogStep(key, Operation: null), NoPosition);

    /// <summary>The only group with steps; null for none and for several.</summary>
    public GroupPart? OnlyAsked()
    {
        GroupPart? only = null;
        foreach (GroupPart part in _all)
        {
            if (part.Steps.Count > 0 && only is not null)
                return null;
            only = part.Steps.Count > 0 ? part : only;
        }

        return only;
    }

    public HoldTask HoldOf(GroupPart part) => new(id, [.. part.Steps])
    {
        Continues = part.HasHolds,
        IsSpanning = _all.Count > 1,
        OnlyWaits = OnlyWaits,
        WithoutContext = true,
        ReplyBytesMax = attempt.ReplyBytesMax,
    };

    /// <summary>Ends the steps of a group.</summary>
    public void Take(GroupPart part, OperationResult[] results)
    {
        Invariant.Require(results.Length == part.Steps.Count, "each step has a result", results.Length);
        HasWaited |= results is [{ HasWaited: true }, ..];
        for (int at = 0; at < results.Length; at++)
        {
            if (part.Positions[at] == NoPosition)
                continue;
            TransactionStep step = _steps[part.Positions[at]];
            part.OnlyTaken = step.IsAhead ? part.OnlyTaken ?? (at == 0 && !part.HasHolds ? [] : null) : null;
            part.OnlyTaken?.Add(step.Key);
            Results[part.Positions[at]] = results[at];
            if (results[at].HasBlockedClients)
                (Blocked ??= new()).Add(step, isChange: results[at].Change is not null);
            if (results[at].Change is not { } kind || step.Command is null)
                continue;
            part.IsWritten = true;
            Changes.Note(step, kind, results[at].Version);
        }

        bool isRange = part.Steps is [var only] && HeldRanges.IsRange(only.Operation);
        part.Steps.Clear();
        part.Positions.Clear();
        (part.HasHolds, part.KnowsOfOthers) = (true, !isRange && (part.KnowsOfOthers || _all.Count > 1));
    }

    /// <summary>The outcome of a group's steps is unknown, so each write among them counts as a change.</summary>
    public void TakeUnknown(GroupPart part)
    {
        foreach (int at in part.Positions)
        {
            if (_steps[at].Command is { IsRead: false })
                Changes.Note(_steps[at], KeyEventKind.Put, version: 0);
        }
    }

    public ReadOnlyMemory<byte>[] RepliesOf(Range steps)
    {
        (int first, int count) = steps.GetOffsetAndLength(Results.Length);
        ReadOnlyMemory<byte>[] replies = count == 0 ? [] : new ReadOnlyMemory<byte>[count];
        for (int at = 0; at < replies.Length; at++)
            replies[at] = Results[first + at].Reply;
        return replies;
    }

    public void Renew(IActorContext context)
    {
        foreach (GroupPart part in _all)
        {
            if (part.NeedsRelease)
                calls.Tell(context, part.Group.Name, new RenewTask(id.Number));
        }
    }

    /// <summary>Ends the holds of the groups on which no reply depends, so that the commit need not wait for their confirmation.</summary>
    public void ReleaseUnused(IActorContext context, ValueCopies? copies)
    {
        for (int at = _all.Count - 1; at >= 0 && _all.Count > 1; at--)
        {
            if (_all[at] is not { OnlyTaken: { } keys, IsWritten: false, Steps: [] } part
                || (copies is not null && keys.Exists(copies.IsUsed)))
                continue;
            calls.Tell(context, part.Group.Name, new ReleaseTask(id.Number));
            _all.RemoveAt(at);
        }
    }

    /// <summary>Gives up the open calls, and ends the holds and the waits.</summary>
    /// <param name="kept">Null for none.</param>
    public void Release(IActorContext context, GroupPart? kept = null)
    {
        foreach (GroupPart part in _all)
        {
            part.Call?.IsAbandoned = true;
            part.Call = null;
            if (part.NeedsRelease && part != kept)
                calls.Tell(context, part.Group.Name, new ReleaseTask(id.Number));
            part.NeedsRelease &= part == kept;
        }

        _all.RemoveAll(part => kept is not null && part != kept);
    }

    private static void AddStep(GroupPart part, LogStep step, int position)
    {
        part.Steps.Add(step);
        part.Positions.Add(position);
    }

    private void DropSteps()
    {
        foreach (GroupPart part in _all)
        {
            Invariant.Require(part.Call is null, "a transaction has one request at a time", id.Number);
            part.Steps.Clear();
            part.Positions.Clear();
        }

        // A call on the drafts may have named a group, and then not have run.
        _all.RemoveAll(static part => !part.HasHolds && !part.NeedsRelease);
    }

    // A script may use keys that are no part of its request.
    private KvError? Count(StoreKey key)
    {
        TransactionLimits limits = calls.View.Options.Transactions;
        _nameBytes += _keys.Add(key) ? key.Name.Length : 0;
        return _keys.Count > limits.Keys ? limits.TooManyKeys() : _nameBytes > limits.Bytes ? limits.TooManyBytes() : null;
    }
}
