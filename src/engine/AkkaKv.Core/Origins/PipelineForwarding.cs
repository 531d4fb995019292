using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Sends pipelines as programs to the leader of the first group, and takes them there.</summary>
/// <remarks>
/// The transactions of origins whose pipelines use the same keys would take turns, each with its own sync. At one node they are one.
/// Invariant: a pipeline that writes runs at its origin only after a leader has said that the program has had no effect.
/// </remarks>
/// <param name="runHere">Gives a pipeline to the next transaction of this event loop.</param>
internal sealed class PipelineForwarding(LeaderCalls calls, Action<IActorContext, SpanningRun> runHere)
{
    private static readonly TimeSpan ForwardingTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MeetingKeyTime = TimeSpan.FromMilliseconds(100);
    private static readonly RequestOptions Usual = RequestOptions.Default with { WithoutContext = true };

    // Any key of the first group, by which a program names that group. Its transaction may hold that key, so it is soon replaced.
    private (GroupMap Groups, StoreKey Key, TimeSpan Until) _meeting;
    private int _rivalled;
    private TimeSpan _forwardsUntil;

    private OriginView View => calls.View;

    /// <summary>A transaction of pipelines has ended on this event loop.</summary>
    public void OnTransaction(IActorContext context, bool metRival)
    {
        _rivalled = metRival ? Math.Min(_rivalled + 1, View.Options.RivalledMin) : 0;
        _forwardsUntil = _rivalled == View.Options.RivalledMin ? context.Now + ForwardingTime : _forwardsUntil;
    }

    /// <returns>False when the pipeline should run here.</returns>
    public bool TrySend(IActorContext context, SpanningRun run)
    {
        if (context.Now >= _forwardsUntil || run.Options != Usual || !View.MayForward(run.Bucket, Usual))
            return false;
        LogRoute route = calls.RouteOf(context, View.Groups.All[0].Address);
        if (route.Leader is not { } leader || (leader == context.Self.Node && context.Self.Number == 0))
            return false;
        var task = new ProgramTask(MeetingKey(context), Body: default, run.BeganTicks, IsRepeated: false)
        {
            Steps = Array.ConvertAll(run.Steps, step => new LogStep(CurrentOf(step.Key), step.Command)),
            AbortsAtError = run.AbortsAtError,
        };
        if (LeaderCall.BytesOf(task) > AttemptOptions.ProgramBytesMax)
            return false;
        RequestEnded counted = View.BeginRequest();
        calls.Begin(context, route.Address, new LeaderCall(task, (then, call) => OnAnswered(then, run, call, counted))
        {
            Writes = run.Writes,
            BeginBy = context.Now + run.Timeout,
            Patience = run.Writes ? LeaderCalls.PatienceOf(run.Timeout) : TimeSpan.Zero,
        });
        return true;
    }

    public void OnHandedOver(IActorContext context, PipelineHandedOver handed)
    {
        if (View.NotServing() is not null || StepsOf(handed.Task.Steps) is not { } steps)
        {
            OnRan(context, handed.Program, TransactionErrors.MustRunAlone);
            return;
        }

        runHere(context, new SpanningRun(steps, Usual, View.Options.Timeout, (then, outcome) => OnRan(then, handed.Program, outcome))
        {
            ArrivedAt = context.Now,
            BeganTicks = handed.Program.BeganTicks,
            AbortsAtError = handed.Task.AbortsAtError,
            Origin = handed.Program,
        });
    }

    private static void OnRan(IActorContext context, ProgramRequest program, KvResult<OperationResult[]> outcome)
    {
        ProgramState state = outcome.Error is null ? ProgramState.Done
            : outcome.Error.Outcome == KvOutcome.Indeterminate ? ProgramState.Unknown
            : outcome.Error.Code == KvErrorCode.PreconditionFailed ? ProgramState.Conflict
            : ProgramState.Declined;
        ReadOnlyMemory<byte> result = outcome.ValueOrDefault is { } results ? StepResults.Encode(results, []) : default;
        context.Send(new Address(context.Self.Node, ActorRole.Groups, 0), new ProgramEnded(program.Ticket, state, result));
    }

    private void OnAnswered(IActorContext context, SpanningRun run, LeaderCall call, RequestEnded counted)
    {
        OriginView.EndRequest(context, counted);
        (ProgramState state, TimeSpan waited) = (ProgramCall.StateOf(call), context.Now - run.ArrivedAt);
        if (state == ProgramState.Done && StepResults.Decode(call.Reply[1..]) is { Results: var all } && all.Length == run.Steps.Length)
            run.End(context, all);
        else if (state is not (ProgramState.Conflict or ProgramState.Declined) && run.Writes)
            run.End(context, TransactionErrors.Undecided());
        else if (waited >= run.Timeout / 2 || run.HasEnded)
            run.End(context, TransactionErrors.Conflict);
        else if (state != ProgramState.Conflict || !TrySend(context, run))
            runHere(context, run);
    }

    // Null if this node has another generation of their bucket than the origin, and for steps that no origin sends.
    private TransactionStep[]? StepsOf(LogStep[] sent)
    {
        (var steps, string bucket) = (new TransactionStep[sent.Length], sent[0].Key.Bucket);
        for (int at = 0; at < sent.Length; at++)
        {
            (StoreKey key, OrderedOperation? operation) = sent[at];
            if (key.IsStrong || !SpanningPipelines.MayJoin(operation) || !key.BucketBytes.SequenceEqual(sent[0].Key.BucketBytes))
                return null;
            steps[at] = new TransactionStep(new EntryKey(bucket, key.Name), (CommandOperation)operation!);
        }

        return CurrentOf(steps[0].Key).Equals(sent[0].Key) ? steps : null;
    }

    private StoreKey CurrentOf(EntryKey name) => View.Ring.Buckets.Current(StoreKey.Of(name.Bucket, name.Name.Span));

    private StoreKey MeetingKey(IActorContext context)
    {
        GroupMap groups = View.Groups;
        while (_meeting.Groups != groups || context.Now >= _meeting.Until)
        {
            var key = StoreKey.Of("db0", BitConverter.GetBytes(context.Random.NextUInt64()));
            if (ReferenceEquals(groups.Of(key), groups.All[0]))
                _meeting = (groups, key, context.Now + MeetingKeyTime);
        }

        return View.Ring.Buckets.Current(_meeting.Key);
    }
}
