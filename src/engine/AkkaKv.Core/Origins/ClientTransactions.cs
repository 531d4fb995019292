using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>The transactions of one origin's clients: those that run here, and the programs that run at their leaders.</summary>
internal sealed class ClientTransactions(LeaderCalls calls)
{
    // After a conflict the transactions of this origin take their groups in order for this time, except for its pipelines.
    private static readonly TimeSpan ContentionTime = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<ulong, ClientTransaction> _running = [];
    private readonly Dictionary<ulong, ProgramCall> _programs = [];
    private TimeSpan _contendedUntil;

    public LeaderCalls Calls => calls;

    public Settlements Settlements { get; } = new(calls);

    public CommitQueues Queues => field ??= new(this);

    public SpanningPipelines Pipelines => field ??= new(this);

    public int Count => _running.Count;

    /// <summary>The transactions that wait for their prepares.</summary>
    public int Preparing { get; set; }

    /// <summary>Further transactions in several groups are under way.</summary>
    public bool ExpectsPrepares => Preparing + Queues.Count + Pipelines.Count > 0;

    /// <summary>Asking all groups at once saves round trips. Under contention it leads to deadlocks, and each costs a wait.</summary>
    public bool OrdersHolds(IActorContext context, TransactionAttempt attempt) => attempt.IsRepeated || context.Now < _contendedUntil;

    /// <param name="committed">The attempts that have shared it.</param>
    public static void CountEnd(IActorContext context, KvError? error, int committed)
    {
        context.Count(Counter.TransactionsAborted, error?.Outcome == KvOutcome.NotAttempted ? 1 : 0);
        context.Count(Counter.TransactionsCommitted, error is null ? committed : 0);
        context.Count(Counter.QuorumFailures, error?.Code == KvErrorCode.QuorumNotReached ? 1 : 0);
    }

    /// <returns>Null for an invalid key. The request with that key reports the error.</returns>
    public LogRoute? LeaderOf(IActorContext context, EntryKey key) =>
        RequestChecks.CheckKey(key, calls.View.Options.Limits) is not null
            ? null
            : calls.RouteOf(context, calls.View.Groups.Of(StoreKey.Holding(key.Bucket, key.Name.Span)).Address);

    public void OnRequest(IActorContext context, TransactionRequest request)
    {
        if (request.Used is { } used)
            KeyUses.Of(context).Note(context, used);
        if (request.IsFirst)
            Begin(context, request);
        else if (_running.TryGetValue(request.Attempt.Number, out ClientTransaction? running))
            running.OnRequest(context, request);
        else if (Queues.Find(request.Attempt.Number) is { } queued)
            Queues.OnRequest(context, queued, request);
        else
            context.Send(request.ReplyTo, new TransactionResponse(TransactionErrors.Conflict));
    }

    public void OnCall(IActorContext context, DraftCall call) =>
        (Queues.Find(call.Number) is { Failure: null, Commit: { } shared } ? shared.Transaction : _running.GetValueOrDefault(call.Number))
            ?.OnCall(context, call);

    public void OnAborted(IActorContext context, ulong number)
    {
        _programs.GetValueOrDefault(number)?.IsAborted = true;
        _running.GetValueOrDefault(number)?.OnAborted(context);
        if (Queues.Find(number) is { } queued)
            Queues.OnAborted(context, queued);
    }

    public void OnWoken(IActorContext context, ClientWoken woken)
    {
        if (_running.GetValueOrDefault(woken.Transaction)?.OnWoken(context, woken) is not true)
            calls.Tell(context, woken.Log, new ReleaseTask(woken.Transaction));
    }

    public void OnTick(IActorContext context)
    {
        foreach (ClientTransaction transaction in _running.Values.ToArray())
            transaction.OnTick(context);
        Pipelines.OnTick(context);
    }

    /// <summary>Begins an attempt on this event loop, or lets it wait for a shared commit.</summary>
    public void RunHere(IActorContext context, TransactionRequest first)
    {
        if (!Queues.TryAdd(context, first))
            Add(context, first.Attempt, shared: null).OnRequest(context, first);
    }

    /// <param name="shared">Null for the attempt of one client.</param>
    public ClientTransaction Add(IActorContext context, TransactionAttempt attempt, SharedCommit? shared)
    {
        var transaction = new ClientTransaction(this, new TransactionId(context.Self, attempt.Number, attempt.BeganTicks), attempt, shared);
        _running.Add(attempt.Number, transaction);
        return transaction;
    }

    public void OnEnded(ulong number) => _running.Remove(number);

    public void OnConflict(IActorContext context) => _contendedUntil = context.Now + ContentionTime;

    private void Begin(IActorContext context, TransactionRequest request)
    {
        if ((calls.View.NotServing() ?? Shed(context)) is { } refusal)
            context.Send(request.ReplyTo, new TransactionResponse(refusal));
        else if (request is { Action: TransactionAction.Begin, Attempt: { Program.IsEmpty: false, Keys: [var first, ..] } }
            && LeaderOf(context, first) is { Leader: { } leader } route && (leader != context.Self.Node || context.Self.Number != 0)
            && calls.View.MayForward(first.Bucket, request.Attempt.Options))
            Forward(context, request, route);
        else if (!BlindWrites.TryJoin(context, this, request))
            RunHere(context, request);
    }

    private KvError? Shed(IActorContext context)
    {
        int count = _running.Count + _programs.Count + Queues.Count + Pipelines.Count;
        if (count < calls.View.Options.RequestsMax)
            return null;
        context.Count(Counter.ShedRequests);
        return NodeErrors.Busy(context.Self.Node.Name, count);
    }

    private void Forward(IActorContext context, TransactionRequest request, LogRoute route)
    {
        var program = new ProgramCall(calls, request, (then, response) =>
        {
            _programs.Remove(request.Attempt.Number);
            if (response is null)
                RunHere(then, request);
            else
                then.Send(request.ReplyTo, response);
        });
        _programs.Add(request.Attempt.Number, program);
        program.Begin(context, route);
    }
}
