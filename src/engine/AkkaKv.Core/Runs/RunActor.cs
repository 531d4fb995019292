using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Runs;

/// <summary>Coordinates the commands and the ordered writes of one event loop's clients. See ADR 98.</summary>
/// <remarks>One timer serves all deadlines, and runs only while there is work.</remarks>
internal sealed class RunActor : Actor
{
    private const int FreeRunsMax = 128;

    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(20);

    // After this time reads do without their primary.
    private static readonly TimeSpan NearReadPatience = TimeSpan.FromMilliseconds(300);

    private readonly GatewayOptions _options;
    private readonly RouteTable _routes = new();
    private readonly RunSender _sender;
    private readonly RunReads _reads;
    private readonly List<Run> _runs = [];
    private readonly Stack<Run> _free = new();
    private readonly Queue<Message> _early = new();

    // The runs that wait for the route of a partition, in the order of their arrival.
    private readonly List<(Run Run, int Partition)> _unrouted = [];
    private bool _isTicking;
    private RequestEnded? _ended;

    public RunActor(GatewayOptions options, LoopPartitions partitions) =>
        (_options, _sender, _reads) = (options, new RunSender(_routes), new RunReads(_routes, partitions, options, Continue));

    private TimeSpan ReadPatience => NearReadPatience + (2 * _routes.Ring.FarPatience);

    public override void Start(IActorContext context)
    {
        context.Shared.Add(_routes);
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case CommandsDone done: OnDone(context, done); break;
            case OrderResponse one: Continue(context, _sender.OnResponse(context, one.Ticket, one.Result, one.Now)); break;
            case OrderedRun or OrderedCall when !_routes.IsKnown: _early.Enqueue(message); break;
            case OrderedRun or OrderedCall: Begin(context, message); break;
            case ReadsDue: _reads.Flush(context); break;
            case CopiesResponse copies: _reads.OnCopies(context, copies); break;
            case BatchResponse response: Continue(context, _sender.OnBatch(context, response)); break;
            case RouteResponse found: OnRoute(context, found); break;
            case RouteEnded ended: _routes.OnEnded(ended); break;
            case GetResponse: break; // A repair has ended.
            case RingChanged changed: OnView(context, changed.Ring, _routes.Reachability); break;
            case ReachabilityChanged changed: OnView(context, _routes.Ring, changed.Snapshot); break;
            case Tick: OnTick(context); break;
            default: throw new InvariantException($"a run actor does not handle {message.GetType().Name}");
        }

        if (!_isTicking && _runs.Count > 0)
        {
            _isTicking = true;
            context.StartTimer(TickPeriod, new Tick());
        }
    }

    private void Begin(IActorContext context, Message request)
    {
        Run run = _free.TryPop(out Run? free) ? free : new Run();
        if (request is OrderedRun commands)
            run.Begin(commands, _routes.Ring.Buckets, context.Now);
        else
            run.Begin((OrderedCall)request, context.Now);
        run.Place = _runs.Count;
        _runs.Add(run);
        Advance(context, run, first: 0);
    }

    /// <param name="run">A run that awaits no response; null for none.</param>
    private void Continue(IActorContext context, Run? run)
    {
        if (run is null)
            return;
        _sender.End(run);
        int first = run.FirstOpen();
        if (first >= 0)
        {
            run.SettleGaps(first);
            first = run.FirstOpen();
        }

        if (first >= 0 && context.Now >= run.Deadline)
            FailWaiting(context, run);
        else if (first < 0 || run.Has(StepState.Declined) || run is { IsAtomic: true, TriesCopies: false })
            End(context, run);
        else
            Advance(context, run, first);
    }

    private void Advance(IActorContext context, Run run, int first)
    {
        if (run.TriesCopies)
        {
            Read(context, run);
            return;
        }

        _sender.Send(context, run);
        if (run.Attempt == 0)
            _unrouted.Add((run, _routes.Ring.PartitionOf(run.Steps[first].Key)));
    }

    private void Read(IActorContext context, Run run)
    {
        (StoreKey? unrouted, bool isHopeless, TimeSpan now) = (null, false, context.Now);
        foreach (ref Step step in run.Steps)
        {
            step.Route = _routes.Find(context, step.Key, run.Deadline, isRead: true);
            unrouted ??= step.Route is null ? step.Key : null;
            isHopeless |= _routes.DelayOf(step.Key, now) >= ReadPatience;
        }

        if (isHopeless)
            End(context, run);
        else if (unrouted is not null)
            _unrouted.Add((run, _routes.Ring.PartitionOf(unrouted)));
        else
            _reads.Begin(context, run);
    }

    private void OnDone(IActorContext context, CommandsDone done)
    {
        foreach ((ulong ticket, OperationResult result) in done.Results)
            Continue(context, _sender.OnResponse(context, ticket, (KvResult<OperationResult>)result, done.Now));
    }

    private void OnRoute(IActorContext context, RouteResponse found)
    {
        _routes.OnFound(context, found);
        if (_routes.AreStepsWaiting)
            context.Send(context.Self with { Role = ActorRole.Transactions }, found);
        foreach ((Run run, _) in TakeUnrouted(one => one.Partition == found.Partition))
        {
            if (found.Primary is null)
                run.Steps[run.FirstOpen()].State = StepState.Declined;
            Continue(context, run);
        }
    }

    private void OnView(IActorContext context, RingSnapshot ring, ReachabilitySnapshot reachability)
    {
        _routes.Adopt(ring, reachability);
        Review(context, sentBefore: TimeSpan.MaxValue);
        while (_routes.IsKnown && _early.TryDequeue(out Message? early))
            Begin(context, early);
    }

    private void OnTick(IActorContext context)
    {
        _isTicking = false;
        _reads.OnTick(context);
        Review(context, sentBefore: context.Now - TickPeriod);
        foreach ((Run run, _) in TakeUnrouted(one => context.Now >= one.Run.Deadline || IsLateRead(context, one.Run)))
            FailWaiting(context, run);
    }

    // Backwards, because a run that ends gives its place to the last one.
    private void Review(IActorContext context, TimeSpan sentBefore)
    {
        for (int at = _runs.Count - 1; at >= 0; at--)
        {
            Run run = _runs[at];
            if (run.Attempt == 0 || run.SentAt > sentBefore)
                continue;
            _sender.Review(context, run);
            if (IsLateRead(context, run))
                run.DeclineSent();
            Continue(context, run.Awaited == 0 ? run : null);
        }
    }

    private bool IsLateRead(IActorContext context, Run run) =>
        run.OnlyReads && context.Now - (run.Deadline - run.Quorum.Timeout) >= ReadPatience;

    private List<(Run Run, int Partition)> TakeUnrouted(Predicate<(Run Run, int Partition)> isDue)
    {
        List<(Run, int)> due = _unrouted.FindAll(isDue);
        _unrouted.RemoveAll(isDue);
        return due;
    }

    private void FailWaiting(IActorContext context, Run run)
    {
        for (int at = 0; at < run.Steps.Length; at++)
        {
            if (run.Steps[at].State != StepState.Done)
                run.Fail(context, at, OrderErrors.NotBegun());
        }

        End(context, run);
    }

    private void End(IActorContext context, Run run)
    {
        if (run.Request is OrderedCall call)
            Answer(context, run, call);
        else
            Answer(context, run, (OrderedRun)run.Request!);
        (_runs[run.Place], _runs[^1].Place) = (_runs[^1], run.Place);
        _runs.RemoveAt(_runs.Count - 1);
        run.Clear();
        if (_free.Count < FreeRunsMax)
            _free.Push(run);
    }

    private void Answer(IActorContext context, Run run, OrderedCall call)
    {
        if (run.Results[0].ValueOrDefault is { } done)
            call.Succeed(context, done, run.Steps[0].Route!.Way.Owner, context.Now - run.StartedAt);
        else if ((run.Results[0].Error ?? call.DatacenterRefusal()) is { } error)
            call.Fail(context, error);
        else if (WideWriteCoordinator.Serves(call))
            context.Spawn(ActorRole.Request, new WideWriteCoordinator(call, run.Deadline));
        else
            context.Spawn(ActorRole.Request, new UnorderedCoordinator(call, _options, run.Deadline));
    }

    private void Answer(IActorContext context, Run run, OrderedRun request)
    {
        // The caller sends the rest again, so that it keeps its order behind a command that has to run alone.
        (int count, WriteReceipt?[]? receipts) = (run.Steps.Length, null);
        while (count > 1 && run.Steps[count - 1].State != StepState.Done && run.Steps[count - 2].State != StepState.Done)
            count--;
        for (int at = 0; at < count && !request.Request.Options.WithoutContext; at++)
        {
            if (run.Results[at].ValueOrDefault is { Change: not null } done)
                (receipts ??= new WriteReceipt?[count])[at] = OrderedCall.ReceiptOf(done, run.Steps[at].Key, request.Plan.Seal, null);
        }

        KvResult<OperationResult>[] results = run.IsAtomic && run.FirstOpen() >= 0 ? [default]
            : count == run.Results.Length ? run.Results : run.Results[..count];
        TimeSpan? latency = results[^1].IsSuccess ? context.Now - run.StartedAt : null;
        context.Count(Counter.ReorderedRuns, run.IsReordered ? 1 : 0);
        context.Send(request.Request.ReplyTo, new GatewayRunResponse(results)
        {
            Receipts = receipts,
            IsReordered = run.IsReordered,
            LastObjectBytes = run.Steps[results.Length - 1].ObjectBytes,
        });

        // Runs that begin in one turn mostly end in one, and then share this message.
        (RequestKind kind, long epoch) = (run.OnlyReads ? RequestKind.Read : RequestKind.Write, request.Plan.Ring.Epoch);
        if (_ended is null || (_ended.Kind, _ended.Latency, _ended.Epoch) != (kind, latency, epoch))
            _ended = new RequestEnded(kind, latency, epoch);
        context.Send(context.Self with { Role = ActorRole.Gateway }, _ended);
    }

    private sealed record Tick : Message;
}
