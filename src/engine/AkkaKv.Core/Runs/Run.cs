using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Runs;

internal enum StepState : byte
{
    /// <summary>It has had no effect, and must be sent.</summary>
    Waiting,

    /// <summary>It was sent in a batch that runs only after this node's decision.</summary>
    Reserving,

    /// <summary>Its primary has reserved its key.</summary>
    Reserved,

    /// <summary>It may run.</summary>
    Sent,

    /// <summary>It has had no effect, and no primary will run it for this run.</summary>
    Declined,

    Done,
}

/// <summary>The owners that a run of reads asks next, when it has all responses so far.</summary>
internal enum ReadRound : byte
{
    /// <summary>It has all copies that it needs.</summary>
    None,

    /// <summary>The primaries, after the other owners.</summary>
    Primaries,

    /// <summary>A majority, after the primaries.</summary>
    Majority,

    /// <summary>All owners of those keys whose values stem from an earlier term.</summary>
    AllOwners,
}

/// <summary>One operation of a run.</summary>
internal record struct Step(StoreKey Key, OrderedOperation Operation)
{
    public StepState State { get; set; }

    public PrimaryRoute? Route { get; set; }

    /// <summary>The first step of the batch in which it was sent.</summary>
    public int Batch { get; set; }

    /// <summary>The version that the owners have reported; null before the first.</summary>
    public ulong? Version { get; set; }

    public ReadOnlyMemory<byte> Object { get; set; }

    /// <summary>Takes the place of a large object; null for none.</summary>
    public OwnAnswer? Answer { get; set; }

    /// <summary>The copies do not prove its result.</summary>
    public bool IsDoubtful { get; set; }

    public bool HasAskedAllOwners { get; set; }

    /// <summary>The size for which the primary has refused this read; else 0.</summary>
    public long ObjectBytes { get; set; }
}

/// <summary>The operations of one request, and how far each has come. A single operation is a run of one. The object is reused.</summary>
internal sealed class Run
{
    private Step[] _steps = [];
    private int _count;

    /// <summary>An <see cref="OrderedRun"/> or an <see cref="OrderedCall"/>; null once it is answered.</summary>
    public Message? Request { get; private set; }

    public Quorum Quorum { get; private set; }

    public Span<Step> Steps => _steps.AsSpan(0, _count);

    public KvResult<OperationResult>[] Results { get; private set; } = [];

    public bool OnlyReads { get; private set; }

    /// <summary>It has not yet asked for the copies of its keys.</summary>
    public bool TriesCopies { get; set; }

    /// <inheritdoc cref="GatewayRunRequest.IsAtomic"/>
    public bool IsAtomic { get; private set; }

    /// <summary>Its reads return no value that could still be undone.</summary>
    public bool IsLinearizable { get; private set; }

    /// <summary>One handler of one primary reads all its keys.</summary>
    public bool HasOnePrimary { get; set; }

    public ReadRound NextRound { get; set; }

    public TimeSpan StartedAt { get; private set; }

    /// <summary>Each result moves it, as each command would have its own timeout.</summary>
    public TimeSpan Deadline { get; set; }

    public TimeSpan SentAt { get; set; }

    /// <summary>Names the present attempt; 0 for none. Responses to other attempts are ignored.</summary>
    public ulong Attempt { get; set; }

    /// <summary>The responses that the attempt waits for.</summary>
    public int Awaited { get; set; }

    /// <summary>The most steps of the next attempt. It shrinks when primaries take only a part.</summary>
    public int Window { get; set; }

    public bool IsReordered { get; set; }

    /// <summary>Its index among the runs in flight.</summary>
    public int Place { get; set; }

    public void Begin(OrderedCall call, TimeSpan now)
    {
        Begin(call, call.Plan.Quorum, 1, now);
        (_steps[0], OnlyReads, TriesCopies) = (new Step(call.Plan.Key, call.Operation), false, false);
        (IsAtomic, IsLinearizable) = (false, false);
    }

    public void Begin(OrderedRun run, BucketCatalog buckets, TimeSpan now)
    {
        RunCommand[] commands = run.Request.Commands;
        Begin(run, run.Plan.Quorum, commands.Length, now);
        OnlyReads = true;
        for (int at = 0; at < commands.Length; at++)
        {
            _steps[at] = new Step(buckets.Current(commands[at].Key), commands[at].Operation);
            OnlyReads &= commands[at].Operation.IsRead;
        }

        (TriesCopies, IsAtomic) = (OnlyReads, run.Request.IsAtomic);
        IsLinearizable = IsAtomic || run.Plan.Policy.Reads == OrderNeed.Required;
        Invariant.Require(OnlyReads || !IsAtomic, "an atomic run only reads", commands.Length);
    }

    /// <summary>The index of the first step without a result; −1 for none.</summary>
    public int FirstOpen()
    {
        for (int at = 0; at < _count; at++)
        {
            if (_steps[at].State != StepState.Done)
                return at;
        }

        return -1;
    }

    public bool Has(StepState state) => Array.FindIndex(_steps, 0, _count, step => step.State == state) >= 0;

    /// <summary>Stops waiting for the primaries. Only for reads.</summary>
    public void DeclineSent()
    {
        foreach (ref Step step in Steps)
        {
            if (step.State == StepState.Sent)
                (step.State, Awaited) = (StepState.Declined, Awaited - 1);
        }
    }

    public void Finish(int index, KvResult<OperationResult> result) => (_steps[index].State, Results[index]) = (StepState.Done, result);

    /// <summary>A read that has failed is left to a request of its own, for which the gateway decides again.</summary>
    public void Fail(IActorContext context, int index, KvError error)
    {
        if (Request is OrderedRun && _steps[index].Operation is CommandOperation { IsRead: true })
        {
            (_steps[index].State, _steps[index].ObjectBytes) = (StepState.Declined, error.ObjectBytes);
            return;
        }

        context.Count(Counter.QuorumFailures, error.Code == KvErrorCode.QuorumNotReached ? 1 : 0);
        Finish(index, error);
    }

    /// <summary>Repeats the reads behind a step that has not run. Writes never change places: the earlier one fails.</summary>
    /// <remarks>So does a read that a write of its own key has passed. Any other read may run after later writes.</remarks>
    /// <param name="first">The first step without a result.</param>
    public void SettleGaps(int first)
    {
        HashSet<StoreKey>? written = null;
        for (int at = _count - 1; at >= first; at--)
        {
            ref Step step = ref _steps[at];
            bool isRead = step.Operation is CommandOperation { IsRead: true };
            if (step.State != StepState.Done && written is not null && (!isRead || written.Contains(step.Key)))
                Finish(at, OrderErrors.Overtaken());
            else if (step.State != StepState.Done)
                IsReordered |= written is not null;
            else if (isRead && written?.Contains(step.Key) is not true)
                (step.State, Results[at], IsReordered) = (StepState.Waiting, default, IsReordered || written is not null);
            else if (Results[at].Error is not { Outcome: KvOutcome.NotAttempted })
                (written ??= []).Add(step.Key);
        }
    }

    public void Clear()
    {
        Steps.Clear();
        (Request, Results, Attempt, Awaited, _count) = (null, [], 0, 0, 0);
    }

    private void Begin(Message request, Quorum quorum, int count, TimeSpan now)
    {
        if (_steps.Length < count)
            _steps = new Step[count];
        (Request, Quorum, _count, Window, Results) = (request, quorum, count, count, new KvResult<OperationResult>[count]);
        (StartedAt, Deadline, IsReordered) = (now, now + quorum.Timeout, false);
    }
}
