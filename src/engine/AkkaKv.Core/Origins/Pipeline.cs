using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Runs the first commands of an <see cref="OrderedRun"/>. Its caller sends the others again.</summary>
/// <remarks>Invariant: the commands take effect in their order, because those of one response are one request or one transaction.</remarks>
internal sealed class Pipeline(ClientTransactions transactions, OrderedRun run, TimeSpan startedAt)
{
    /// <summary>The caller has reserved no memory for the replies. Larger ones than this need other requests.</summary>
    public const int ReplyBytesMax = 1 << 20;

    // After this time reads do without their leader.
    private static readonly TimeSpan NearReadPatience = TimeSpan.FromMilliseconds(300);

    // The commands of the present call, with the generations of their bucket.
    private LogStep[] _steps = [];
    private bool _writes;

    private RunCommand[] Commands => run.Request.Commands;

    private OriginView View => transactions.Calls.View;

    private TimeSpan ReadPatience => NearReadPatience + (2 * View.Ring.FarPatience);

    private TimeSpan Timeout => _writes || run.Plan.Quorum.Timeout < ReadPatience ? run.Plan.Quorum.Timeout : ReadPatience;

    public void Begin(IActorContext context)
    {
        int count = View.Groups.All.Count > 1 ? SpanningPipelines.CountOf(View, run.Request) : 0;
        if (count == 0)
        {
            Send(context);
            return;
        }

        TakeSteps(count);
        var steps = new TransactionStep[count];
        for (int at = 0; at < count; at++)
            steps[at] = new TransactionStep(new EntryKey(run.Request.Bucket, Commands[at].Key.Name), Commands[at].Operation);
        transactions.Pipelines.Add(context, new SpanningRun(steps, run.Request.Options, Timeout, OnCommitted)
        {
            ArrivedAt = startedAt,
            BeganTicks = context.ClusterNow.UtcTicks,
        });
    }

    // After a refusal the first commands run by themselves, so that each gets its own error.
    private void OnCommitted(IActorContext context, KvResult<OperationResult[]> all)
    {
        if (all.TryGetValue(out OperationResult[]? results, out KvError? error))
            Answer(context, results, next: null);
        else if (error.Outcome == KvOutcome.Indeterminate || context.Now >= startedAt + Timeout)
            FailAll(context, error.Outcome == KvOutcome.Indeterminate ? error : OrderErrors.NotBegun());
        else
            Send(context);
    }

    // Sends the first commands, as far as they are of one group.
    private void Send(IActorContext context)
    {
        OriginView view = View;
        (Group group, int count) = (view.Groups.Of(Commands[0].Key), 1);
        while (count < Commands.Length && ReferenceEquals(view.Groups.Of(Commands[count].Key), group))
            count++;
        TakeSteps(count);
        if ((run.Request.IsAtomic && count < Commands.Length) || (!_writes && view.LacksCopies(run.Plan.Quorum, group)))
        {
            Decline(context);
            return;
        }

        bool withoutContext = run.Request.Options.WithoutContext;
        StepsTask task = run.Request.IsAtomic
            ? new ExecuteTask(_steps, AbortsAtError: false) { WithoutContext = true, ReplyBytesMax = ReplyBytesMax }
            : new PipelineTask(_steps) { WithoutContext = withoutContext };
        LeaderCall call = view.CallOf(task, OnEnded, group, run.Plan.Quorum, run.Request.Options, _writes, startedAt + Timeout);
        transactions.Calls.Begin(context, group.Address, call);
    }

    private void TakeSteps(int count)
    {
        (_steps, _writes) = (new LogStep[count], false);
        for (int at = 0; at < count; at++)
        {
            _steps[at] = new LogStep(View.Ring.Buckets.Current(Commands[at].Key), Commands[at].Operation);
            _writes |= !Commands[at].Operation.IsRead;
        }

        Invariant.Require(!_writes || !run.Request.IsAtomic, "an atomic run only reads", count);
    }

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        KvResult<StepResults> reply = call.Results();
        if (call.Outcome == CallOutcome.Sealed || (reply.ValueOrDefault is { Results: [] } && call.Error is null))
            Send(context);
        else if (reply.Error is { } error && (error.Outcome == KvOutcome.Indeterminate || call.Outcome == CallOutcome.Late))
            FailAll(context, error);
        else
            Answer(context, reply.ValueOrDefault?.Results ?? [], reply.Error ?? call.Error);
    }

    /// <param name="next">The error of the command after those that have run; null for none.</param>
    private void Answer(IActorContext context, OperationResult[] done, KvError? next)
    {
        next = done.Length < _steps.Length ? next : null;
        var results = new KvResult<OperationResult>[done.Length + (next is null ? 0 : 1)];
        for (int at = 0; at < done.Length; at++)
        {
            results[at] = done[at];
            if (run.Request.IsAtomic && !Commands[at].Operation.Bounded(done[at]).IsSuccess)
            {
                Decline(context);
                return;
            }
        }

        // The gateway decides again for a request of its own, which may do without a leader.
        bool isRead = next is not null && Commands[done.Length].Operation.IsRead;
        bool isDeclined = next is { Outcome: KvOutcome.NotAttempted }
            && (next.Code == KvErrorCode.NotEnoughReplicas || (next.Code == KvErrorCode.Busy && Commands.Length > 1));
        if (next is not null && !isRead && !isDeclined)
            results[^1] = next;
        Respond(context, results, isRead && !run.Request.IsAtomic ? next!.ObjectBytes : 0);
    }

    // All writes share the error, so that their waits do not add up. A read before one of them must not run after it.
    private void FailAll(IActorContext context, KvError error)
    {
        int count = Array.FindLastIndex(_steps, static step => step.Operation is not CommandOperation { IsRead: true }) + 1;
        var results = new KvResult<OperationResult>[Math.Max(count, 1)];
        for (int at = 0; at < count; at++)
            results[at] = Commands[at].Operation.IsRead ? OrderErrors.ReadUnconfirmed() : error;
        Respond(context, results, lastObjectBytes: 0);
    }

    private void Decline(IActorContext context) => Respond(context, [default], lastObjectBytes: 0);

    private void Respond(IActorContext context, KvResult<OperationResult>[] results, long lastObjectBytes)
    {
        WriteReceipt?[]? receipts = null;
        for (int at = 0; at < results.Length && !run.Request.Options.WithoutContext; at++)
        {
            if (results[at].ValueOrDefault is { Change: not null } done)
                (receipts ??= new WriteReceipt?[results.Length])[at] = OrderedCall.ReceiptOf(done, _steps[at].Key, run.Plan.Seal, null);
        }

        if (results[^1].Error is { Code: KvErrorCode.QuorumNotReached })
            context.Count(Counter.QuorumFailures);
        context.Send(run.Request.ReplyTo, new GatewayRunResponse(results) { Receipts = receipts, LastObjectBytes = lastObjectBytes });
        TimeSpan? latency = results[^1].IsSuccess ? context.Now - startedAt : null;
        OriginView.EndRequest(context, new RequestEnded(_writes ? RequestKind.Write : RequestKind.Read, latency, run.Plan.Ring.Epoch));
    }
}
