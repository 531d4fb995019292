using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Origins;

/// <summary>Joins the pipelines that arrive during one transaction into the next, because a commit costs the same for many keys.</summary>
internal sealed class SpanningPipelines(ClientTransactions all)
{
    private const int StepsMax = 2048;
    private const int BytesMax = 512 << 10;

    // A transaction that takes longer probably waits for a held key, which the next pipelines may not need.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private readonly List<SpanningRun> _waiting = [];

    // The runs of this origin that only read, oldest first. They can do without a leader, so they wait for no slow transaction.
    private readonly Queue<SpanningRun> _reads = new();

    // The transaction that they wait for; null for none.
    private SpanningPipeline? _running;
    private TimeSpan _runningSince;

    // It has not taken all that waited.
    private bool _isFull;

    // The pause after it; null for none.
    private Gathering? _gathering;

    public PipelineForwarding Forwarding => field ??= new(all.Calls, Enqueue);

    /// <summary>The pipelines that wait.</summary>
    public int Count => _waiting.Count;

    /// <summary>The number of first commands of a run that should be in a transaction; 0 for none.</summary>
    public static int CountOf(OriginView view, GatewayRunRequest run)
    {
        // An event needs the context of its own write, and a transaction has one for each key.
        if (run.IsAtomic || !run.Options.WithoutContext)
            return 0;
        (RunCommand[] commands, int count, int changesOfGroup) = (run.Commands, 0, 0);
        for (; count < commands.Length && MayJoin(commands[count].Operation); count++)
        {
            if (count > 0 && !ReferenceEquals(view.Groups.Of(commands[count].Key), view.Groups.Of(commands[count - 1].Key)))
                changesOfGroup++;
        }

        // Two requests, one after the other, cost less than a commit in two phases.
        return changesOfGroup > 1 ? count : 0;
    }

    public static bool MayJoin(OrderedOperation? operation) => operation is CommandOperation { Command: not null, IsScript: false };

    public void Add(IActorContext context, SpanningRun run)
    {
        EndLateReads(context);
        if (!run.Writes)
            _reads.Enqueue(run);
        if (!Forwarding.TrySend(context, run))
            Enqueue(context, run);
    }

    public void OnTick(IActorContext context)
    {
        EndLateReads(context);
        List<SpanningRun> late = _waiting.FindAll(run => run.IsLate(context));
        _waiting.RemoveAll(run => run.IsLate(context));
        late.ForEach(run => run.End(context, TransactionErrors.Conflict));
        if (context.Now - _runningSince > Patience)
            _running = null;
        BeginNext(context);
    }

    private void EndLateReads(IActorContext context)
    {
        while (_reads.TryPeek(out SpanningRun? oldest) && (oldest.HasEnded || oldest.IsLate(context)))
            _reads.Dequeue().End(context, TransactionErrors.Conflict);
    }

    private void Enqueue(IActorContext context, SpanningRun run)
    {
        _waiting.Add(run);
        _gathering?.OnArrival(context, _waiting.Count);
        BeginNext(context);
    }

    private void BeginNext(IActorContext context)
    {
        while (_running is null && _gathering is null && _waiting.Count > 0)
        {
            (_running, _runningSince) = (new SpanningPipeline(all, TakeNext(), OnEnded), context.Now);
            if (_running.Begin(context) is { } invalid)
                Settle(context, _running, invalid);
        }
    }

    private List<SpanningRun> TakeNext()
    {
        (List<SpanningRun> runs, SpanningRun first, int steps, long bytes) = ([], _waiting[0], 0, 0);
        _waiting.RemoveAll(run =>
        {
            if (steps >= StepsMax || bytes >= BytesMax || run.Options != first.Options || run.Bucket != first.Bucket)
                return false;
            runs.Add(run);
            (steps, bytes) = (steps + run.Steps.Length, bytes + run.Steps.Sum(static step => (long)step.Command!.Bytes));
            return true;
        });
        _isFull = _waiting.Count > 0;
        return runs;
    }

    private void OnEnded(IActorContext context, SpanningPipeline ended, KvResult<OperationResult[]> outcome)
    {
        if (ended == _running && outcome.IsSuccess && !_isFull)
            _gathering = Gathering.Begin(context, ended.Runs.Count + _waiting.Count, context.Now - _runningSince, OnGathered);
        Settle(context, ended, outcome);
        BeginNext(context);
    }

    private void OnGathered(IActorContext context)
    {
        _gathering = null;
        BeginNext(context);
    }

    // A refusal may be due to any of the pipelines, so each then tries alone. After a lost conflict they stay together.
    private void Settle(IActorContext context, SpanningPipeline ended, KvResult<OperationResult[]> outcome)
    {
        (List<SpanningRun> runs, KvError? error) = (ended.Runs, outcome.Error);
        _running = _running == ended ? null : _running;
        if (error is null)
        {
            for (int at = 0, first = 0; at < runs.Count; first += runs[at++].Steps.Length)
                runs[at].End(context, outcome.Value[first..(first + runs[at].Steps.Length)]);
        }
        else if (error.Code == KvErrorCode.PreconditionFailed && context.Now - runs[0].ArrivedAt < ended.SharedTimeout)
        {
            // A program whose term has ended would fail again, and only its origin can tell.
            runs.FindAll(static run => run.Origin is not null && run.Writes).ForEach(run => run.End(context, error));
            _waiting.InsertRange(0, runs.Where(static run => run.Origin is null || !run.Writes));
        }
        else if (runs.Count == 1 || error.Outcome == KvOutcome.Indeterminate)
        {
            runs.ForEach(run => run.End(context, error));
        }
        else
        {
            runs.FindAll(static run => !run.HasEnded).ForEach(run => BeginAlone(context, run));
        }
    }

    private void BeginAlone(IActorContext context, SpanningRun run)
    {
        if (new SpanningPipeline(all, [run], (then, _, outcome) => run.End(then, outcome)).Begin(context) is { } invalid)
            run.End(context, invalid);
    }
}
