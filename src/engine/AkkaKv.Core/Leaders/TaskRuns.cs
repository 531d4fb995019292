using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Leaders;

/// <summary>Runs each kind of task on the keys of one group. It knows nothing of repetitions and quorums.</summary>
internal sealed class TaskRuns
{
    private readonly GroupKeys _keys;
    private readonly Outcomes _outcomes;
    private readonly Pipelines _pipelines;
    private readonly IntentRuns _intents;
    private readonly TransactionRuns _transactions;
    private readonly Func<ulong, OpenRequest?> _programOf;

    /// <param name="programOf">Finds the request of a program that still runs under this leader, by its ticket.</param>
    public TaskRuns(Leaderships node, Group group, GroupKeys keys, Outcomes outcomes, Func<ulong, OpenRequest?> programOf)
    {
        (_keys, _outcomes, _programOf) = (keys, outcomes, programOf);
        (_pipelines, _transactions) = (new Pipelines(keys), new TransactionRuns(keys, node.Gateway.Transactions));
        _intents = new IntentRuns(node, keys);
        Prepares = new Prepares(keys, _transactions, group, node.Ring.Partitions);
    }

    public Prepares Prepares { get; }

    /// <inheritdoc cref="Leadership.IsClosing"/>
    public bool IsClosing { get; set; }

    /// <summary>False for a task with a key of another group, which only a faulty peer sends.</summary>
    public bool IsOfGroup(LeaderTask task) => task switch
    {
        PipelineTask pipeline => HasKeysOf(pipeline.Steps) && !Array.Exists(pipeline.Steps, static step => step.Key.IsStrong),
        HoldTask { Steps: [var only] } when HeldRanges.IsRange(only.Operation) => true,
        StepsTask steps => HasKeysOf(steps.Steps),
        BlockTask block => HasKeysOf(block.Steps),
        IntentTask intent => _keys.HasPartitionOf(intent.Step.Key),
        RegisterTask register => register.Key.IsStrong && _keys.Has(register.Key),
        _ => true,
    };

    /// <returns>Null while the request must wait.</returns>
    public TaskEnd? Run(IActorContext context, OpenRequest open) => open.Request.Task switch
    {
        PipelineTask pipeline => _pipelines.Run(context, open, pipeline),
        RegisterTask register => _keys.Registers.Run(context, open, register),
        IntentTask intent => _intents.Run(context, open, intent.Step),
        ExecuteTask execute => _transactions.Execute(context, open, execute),
        HoldTask { OnlyWaits: true } wait => _transactions.AreFree(open, wait) ? _transactions.ReplyOf(finished: null) : null,
        HoldTask hold => Hold(context, open, hold),
        CommitTask commit => Commit(context, open, commit),
        InquireTask inquiry => Inquire(inquiry.Transaction),
        var other => RunWithoutReply(context, other),
    };

    /// <inheritdoc cref="Leaderships.TryHold"/>
    public KvResult<OperationResult[]>? TryHold(IActorContext context, HoldTask task)
    {
        if (task.OnlyWaits)
            return _transactions.AreFree(request: null, task) ? _transactions.Results.ToArray() : default(KvResult<OperationResult[]>?);
        if (!HasKeysOf(task.Steps) || _transactions.Continue(context, request: null, task) is not { } held)
            return null;
        return held.Error ?? (KvResult<OperationResult[]>)_transactions.Results.ToArray();
    }

    /// <inheritdoc cref="ReleaseTask"/>
    public void Release(ulong transaction)
    {
        _keys.Holds.Release(transaction);
        _keys.Blocked.Remove(transaction);
        _keys.Parked.Cancel(transaction);
    }

    private bool HasKeysOf(LogStep[] steps)
    {
        foreach (LogStep step in steps)
        {
            if (!_keys.Has(step.Key))
                return false;
        }

        return true;
    }

    private TaskEnd RunWithoutReply(IActorContext context, LeaderTask task)
    {
        switch (task)
        {
            case BlockTask block: _keys.Blocked.Add(block, context.Now); break;
            case DecideTask decision: Log(Prepares.Decide(context, decision)); break;
            case ForgetTask forget: Prepares.Forget(context, forget.Transaction); break;
            default: throw new InvariantException($"a leader does not run {task.GetType().Name}");
        }

        return TaskEnd.Empty;
    }

    private TaskEnd? Hold(IActorContext context, OpenRequest open, HoldTask task) => _transactions.Continue(context, open, task) switch
    {
        null => default(TaskEnd?),
        { Error: { } error } => TaskEnd.Refusal(error),
        _ => _transactions.ReplyOf(finished: null),
    };

    private TaskEnd Inquire(ulong transaction)
    {
        Release(transaction);
        return new TaskEnd(new[] { (byte)Prepares.StateOf(transaction) });
    }

    private TaskEnd? Commit(IActorContext context, OpenRequest open, CommitTask task)
    {
        // The origin of a program that no longer runs here may have sent it again.
        RequestOutcome[]? outcomes = OutcomesOf(task.Programs);
        if (outcomes is null || (task.Participants.Length > 0 && (IsClosing || !task.Continues)))
        {
            _keys.Holds.Release(task.Transaction.Number);
            return TaskEnd.Refusal(TransactionErrors.Conflict);
        }

        if (_transactions.Continue(context, open, task) is not { } finished)
            return null;
        if (!finished.TryGetValue(out LeaderTransaction? transaction, out KvError? error))
            return TaskEnd.Refusal(error);
        if (task.Aborts)
        {
            _transactions.End(transaction);
            return _transactions.ReplyOf(finished: null);
        }

        if (task.Participants.Length > 0)
            return Prepares.Prepare(context, transaction, task.Participants, outcomes);
        TaskEnd end = _transactions.Commit(context, transaction);
        Log(_keys.State.HasWritten || Array.Exists(task.Programs, static program => program.HasEffects) ? outcomes : []);
        return end;
    }

    /// <returns>Null when one of the programs no longer runs under this leader.</returns>
    private RequestOutcome[]? OutcomesOf(ProgramResult[] programs)
    {
        RequestOutcome[] outcomes = programs is [] ? [] : new RequestOutcome[programs.Length];
        for (int at = 0; at < programs.Length; at++)
        {
            if (_programOf(programs[at].Ticket) is not { } running)
                return null;
            outcomes[at] = _outcomes.Of(running.Request.Id, Outcomes.EndOf(ProgramState.Done, programs[at].Result));
        }

        return outcomes;
    }

    private void Log(RequestOutcome[] ofPrograms)
    {
        foreach (RequestOutcome outcome in ofPrograms)
            _outcomes.Log(outcome);
    }
}
