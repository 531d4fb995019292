using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Runs commands of several groups as one transaction. So none overtakes another, and all wait for one round of syncs.</summary>
/// <param name="ended">Gets the results of all commands, or the error of all.</param>
internal sealed class SpanningPipeline(ClientTransactions all, Action<IActorContext, KvResult<OperationResult[]>> ended)
{
    private GroupParts _parts = null!;
    private TransactionStep[] _steps = [];

    /// <summary>The number of first commands of a run that should be one transaction; 0 for none.</summary>
    public static int CountOf(OriginView view, GatewayRunRequest run)
    {
        // An event needs the context of its own write, and a transaction has one for each key.
        if (run.IsAtomic || !run.Options.WithoutContext)
            return 0;
        (RunCommand[] commands, int count, int changesOfGroup) = (run.Commands, 0, 0);
        for (; count < commands.Length && commands[count].Operation is { Command: not null, IsScript: false }; count++)
        {
            if (count > 0 && !ReferenceEquals(view.Groups.Of(commands[count].Key), view.Groups.Of(commands[count - 1].Key)))
                changesOfGroup++;
        }

        // Two requests, one after the other, cost less than a commit in two phases.
        return changesOfGroup > 1 ? count : 0;
    }

    /// <param name="timeout">For each of its rounds.</param>
    public void Begin(IActorContext context, GatewayRunRequest run, int count, TimeSpan timeout)
    {
        var attempt = new TransactionAttempt(context.Random.NextUInt64(), context.ClusterNow.UtcTicks, run.Options)
        {
            ReplyBytesMax = Pipeline.ReplyBytesMax,
        };
        _parts = new GroupParts(all.Calls, new TransactionId(context.Self, attempt.Number, attempt.BeganTicks), attempt);
        _steps = new TransactionStep[count];
        for (int at = 0; at < count; at++)
            _steps[at] = new TransactionStep(new EntryKey(run.Bucket, run.Commands[at].Key.Name), run.Commands[at].Operation);
        KvError? invalid = _parts.Distribute(_steps);
        _parts.Timeout = timeout;
        if (invalid is null)
            new HoldRound(_parts, all.OrdersHolds(context, attempt), OnHeld).Begin(context);
        else
            End(context, invalid);
    }

    private void OnHeld(IActorContext context, KvError? error)
    {
        for (int at = 0; at < _steps.Length && error is null; at++)
            error = _steps[at].Command!.Bounded(_parts.Results[at]).Error ?? (PrecedesClients(at) ? TransactionErrors.MustRunAlone : null);
        if (error is null)
            new TransactionCommit(_parts, all.Settlements, End).Begin(context);
        else
            End(context, error);
    }

    // Blocked clients come before the next command on their key, so these commands cannot share a transaction.
    private bool PrecedesClients(int at) =>
        _parts.Results[at].WakesClients && _steps.Skip(at + 1).Any(later => later.Key.Name.Span.SequenceEqual(_steps[at].Key.Name.Span));

    private void End(IActorContext context, KvError? error)
    {
        _parts.Release(context);
        if (error?.Code == KvErrorCode.PreconditionFailed)
            all.OnConflict(context);
        ended(context, error ?? (KvResult<OperationResult[]>)_parts.Results);
    }
}
