using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>
/// Compares this node's partitions with those of the other owners, a pair at a time, and moves the objects that differ. Each
/// node has one. Both sides of a pair compare, because equal roots cost one request and one response.
/// </summary>
/// <remarks>Source: Dynamo, DeCandia et al. 2007, section 4.7.</remarks>
public sealed class AntiEntropyActor(AntiEntropyOptions options, TreeShape shape) : Actor
{
    private const int UrgentExchangesMax = 4;

    // The longest time until it notices that the daily window has opened or the clock has jumped.
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(30);

    private readonly ExchangeSchedule _schedule = new(options.Interval);
    private readonly ExchangePace _pace = new(options.PauseMin, options.PauseMax);
    private readonly SortedDictionary<uint, Exchange> _exchanges = [];
    private readonly SortedDictionary<NodeId, PeerTotals> _totals = [];
    private readonly HashSet<int> _builtTrees = [];
    private readonly HashSet<NodeId> _lost = [];
    private readonly Bandwidth _far = new(options.FarBytesPerSecondMax);
    private ReachabilitySnapshot? _reachability;
    private RingSnapshot? _ring;
    private TimerId? _tick;
    private RepairRun? _repair;
    private CompareRun? _compare;
    private CompareRun? _purge;
    private CompareRun? _snapshots;
    private Reason _lastFailure = Reason.None;

    /// <summary>Null in a node whose replicas always count as complete.</summary>
    internal Refill? Refill { get; init; }

    public override void Start(IActorContext context)
    {
        Refill?.Start(context);
        context.Send(new Address(context.Self.Node, ActorRole.RingManager, 0), new RingSubscribe(context.Self));
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));

        TickIn(context, Smaller(TimeSpan.FromSeconds(1), options.Interval / 4));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case TreeNodesResponse nodes: OnAnswer(context, nodes.Ticket, nodes); break;
            case TreeKeysResponse keys: OnAnswer(context, keys.Ticket, keys); break;
            case ReplicaReadResponse done: OnAnswer(context, done.Ticket, done); break;
            case ReplicaMergeResponse done: OnAnswer(context, done.Ticket, done); break;
            case ExchangePause pause: With(context, pause.Exchange, exchange => exchange.Resume(context, pause)); break;
            case ExchangeSilence silence: With(context, silence.Exchange, exchange => exchange.LookForSilence(context)); break;
            case ExchangeTick: OnTick(context); break;
            case ExchangeRetry: TickIn(context, TimeSpan.Zero); break;
            case RingChanged changed: OnRing(context, changed.Ring); OnRefill(context, changed); break;
            case DirectoryChecked or CompareResponse or RefillRequest or RefillStatusRequest: OnRefill(context, message); break;
            case FactReadResponse or FactWriteResponse or RefillWriteDue: OnRefill(context, message); break;
            case ReachabilityChanged changed: OnReachability(context, changed.Snapshot); break;
            case ForegroundLatency latency: _pace.Observe(latency); break;
            case CompareStartRequest start: OnCompareStart(context, start); break;
            case RepairStartRequest start: OnRepairStart(context, start); break;
            case RepairStatusRequest ask: context.Send(ask.ReplyTo, Repair(context)); break;
            case AntiEntropyStatusRequest ask: OnAsk(context, ask); break;

            // A peer may send any message to this address; ignore those that mean nothing here.
            default: break;
        }
    }

    private void OnRing(IActorContext context, RingSnapshot ring)
    {
        _ring = ring;
        NodeId self = context.Self.Node;
        IEnumerable<ExchangePair> pairs = ring.PartitionsOf(self).SelectMany(partition => ExchangePair.AllOf(ring, partition));
        _schedule.Adopt([.. pairs.Where(pair => pair.Peer != self)], context.Now);
        EndAll(context, exchange => exchange.State.IsGone, ComparisonReasons.RingChanged());
    }

    private void OnRefill(IActorContext context, Message message)
    {
        CompareRun? before = Refill?.Run;
        Refill?.Receive(context, message);
        if (Refill?.Run == before && message is not RefillRequest)
            return;
        EndAll(context, exchange => exchange.State.IsGone, ComparisonReasons.Replaced());
        TickIn(context, Pause);
    }

    private void OnReachability(IActorContext context, ReachabilitySnapshot snapshot)
    {
        foreach (NodeId peer in _schedule.Pairs.Select(static state => state.Pair.Peer).Distinct().Order())
        {
            if (_reachability is { } before && IsInTouch(context, peer, before) && !IsInTouch(context, peer, snapshot))
                _lost.Add(peer);
            else if (snapshot.IsReachable(peer) && _lost.Remove(peer))
                _schedule.Return(peer, context.Random);
        }

        _reachability = snapshot;
        EndAll(context, exchange => !snapshot.IsReachable(exchange.State.Pair.Peer), ComparisonReasons.ConnectionLost());
        if (HasWaiting)
            TickIn(context, Pause);
    }

    // A far peer that was away alone catches up from the other owners in its datacenter.
    private bool IsInTouch(IActorContext context, NodeId peer, ReachabilitySnapshot snapshot) => snapshot.IsReachable(peer)
        || (!_ring!.AreNear(context.Self.Node, peer) && _ring.RanksOf(_ring.DatacenterOf(peer)).Count > 1
            && snapshot.Reachable.Any(other => _ring.AreNear(other, peer)));

    private void OnTick(IActorContext context)
    {
        _tick = null;

        // Snapshots and an urgent refill neither wait for other comparisons nor give way to clients.
        while (HasRoomForUrgent && TakeUrgent(context) is { } urgent)
            Begin(context, urgent, new ExchangePace(options.PauseMin, options.PauseMax));
        bool onSchedule = options.Window is not { } window || window.Contains(context.WallNow);
        while (_exchanges.Count < ExchangesMax
            && (_compare?.Take(context, _ring, IsReachable) ?? Refill?.Run?.Take(context, _ring, IsReachable)
                ?? _purge?.Take(context, _ring, IsReachable)
                ?? _schedule.Take(context.Now, onSchedule, IsReachable, context.Random)) is { } state)
            Begin(context, state, _pace);
        if (_exchanges.Count < ExchangesMax || HasRoomForUrgent)
            TickIn(context, DelayOfNext(context.Now, onSchedule));
    }

    private PairState? TakeUrgent(IActorContext context) => _snapshots?.Take(context, _ring, IsReachable)
        ?? (Refill is { IsUrgent: true } ? Refill.Run?.Take(context, _ring, IsReachable) : null);

    private void Begin(IActorContext context, PairState state, ExchangePace pace)
    {
        state.Link = _ring?.AreNear(context.Self.Node, state.Pair.Peer) is false ? _far : null;
        uint number = NewNumber(context.Random);
        var exchange = new Exchange(number, state, shape, options, pace, () => state.Run?.RingEpoch ?? _ring!.Epoch);
        _exchanges.Add(number, exchange);
        exchange.Begin(context);
    }

    private TimeSpan DelayOfNext(TimeSpan now, bool onSchedule)
    {
        if (HasWaiting)
            return Smaller(options.RetryDelay, LookAgain);
        TimeSpan due = onSchedule ? _schedule.NextDue - now : LookAgain;
        return due > TimeSpan.Zero ? Smaller(due, LookAgain) : options.RetryDelay;
    }

    // Random, so that a reply to the process before a restart does not match an exchange of this one.
    private uint NewNumber(RandomSource random)
    {
        uint number = (uint)random.NextUInt64();
        return _exchanges.ContainsKey(number) ? NewNumber(random) : number;
    }

    private void OnAnswer(IActorContext context, ulong ticket, Message answer) =>
        With(context, ExchangeRequests.ExchangeOf(ticket), exchange => exchange.Answer(context, ticket, answer));

    private void With(IActorContext context, uint number, Action<Exchange> act)
    {
        if (!_exchanges.TryGetValue(number, out Exchange? exchange))
            return;
        act(exchange);
        if (exchange.Step.IsFinal())
            Close(context, number, exchange);
    }

    private void EndAll(IActorContext context, Func<Exchange, bool> which, Reason why)
    {
        foreach (uint number in new List<uint>(_exchanges.Keys))
        {
            if (which(_exchanges[number]))
                With(context, number, exchange => exchange.GiveUp(context, why));
        }
    }

    private void Close(IActorContext context, uint number, Exchange exchange)
    {
        _exchanges.Remove(number);
        PairState state = exchange.State;
        PeerTotals totals = TotalsOf(state.Pair.Peer);
        totals.KeysMoved += exchange.KeysMoved;
        totals.BytesMoved += exchange.BytesMoved;
        if (exchange.OurTreeIsBuilt)
            _builtTrees.Add(state.Pair.Partition);
        if (state.IsInRepair)
            _repair!.Add(exchange);
        if (exchange.Step == ExchangeStep.Done)
        {
            totals.FinishedAt = context.Now;
            context.Count(Counter.ExchangesDone);
            Finish(context, state, exchange);
        }
        else
        {
            context.Count(Counter.ExchangesFailed, exchange.Step == ExchangeStep.Failed ? 1 : 0);
            _lastFailure = Reason.Join(ComparisonReasons.ComparingAgain(state.Pair.Partition, state.Pair.Peer.Name), exchange.WaitingFor);
            TimeSpan delay = options.RetryDelay * (1 + context.Random.NextDouble());
            if (exchange.Step == ExchangeStep.PutOff && state.Failures > 0)
                RetryBetweenTicks(context, state, delay);
            PutOff(context, state, context.Now + delay);
        }

        EndRepair(context);
        TickIn(context, Pause);
    }

    // A pair is usually taken at a tick, which hides its random delay. So two nodes with the same ticks would collide at every try.
    private static void RetryBetweenTicks(IActorContext context, PairState state, TimeSpan delay)
    {
        state.IsUrgent |= state is { Run: null, IsInRepair: false };
        context.StartTimer(delay, new ExchangeRetry());
    }

    private void Finish(IActorContext context, PairState state, Exchange exchange)
    {
        if (state.Run is null)
            _schedule.Finish(state, context.Now, exchange.DifferingKeys, exchange.DamagedKeys);
        else if (!state.IsGone)
            state.Run.Finish(context, state, exchange.DamagedKeys);
    }

    private void PutOff(IActorContext context, PairState state, TimeSpan notBefore)
    {
        if (state.Run is null)
            _schedule.PutOff(state, notBefore);
        else if (!state.IsGone)
            state.Run.PutOff(context, state, notBefore, _lastFailure);
    }

    private void OnCompareStart(IActorContext context, CompareStartRequest start)
    {
        ref CompareRun? run = ref start.IsOfPurge ? ref _purge : ref start.IsOfSnapshots ? ref _snapshots : ref _compare;
        if (run?.Number != start.Run)
        {
            run?.Abandon();
            EndAll(context, exchange => exchange.State.IsGone, ComparisonReasons.Replaced());
            run = new CompareRun(start, context.Random);
            TickIn(context, Pause);
        }

        context.Send(start.ReplyTo, new CompareResponse(run.Number, [], run.Left, run.DamagedKeys, Reason.None));
    }

    private void OnRepairStart(IActorContext context, RepairStartRequest start)
    {
        if (!_schedule.IsRepairing)
        {
            _repair = new RepairRun(context.WallNow);
            _lastFailure = Reason.None;
            DiscardTrees(context);
            _schedule.StartRepair(context.Random);
            EndRepair(context);
            TickIn(context, Pause);
        }

        context.Send(start.ReplyTo, Repair(context));
    }

    // A tree does not show damage to a record that was not read since.
    private void DiscardTrees(IActorContext context)
    {
        foreach (int partition in _schedule.Pairs.Select(static state => state.Pair.Partition).Distinct().Order())
            context.Send(new Address(context.Self.Node, ActorRole.Replica, (ulong)partition), new TreeDiscard());
    }

    private void EndRepair(IActorContext context)
    {
        if (_repair is { FinishedAt: null } && !_schedule.IsRepairing)
            _repair.FinishedAt = context.WallNow;
    }

    private RepairStatusResponse Repair(IActorContext context) =>
        new(_repair?.Progress(
            _schedule,
            WaitingFor(context),
            [.. _exchanges.Values.Where(exchange => exchange.State.IsInRepair).Select(exchange => exchange.Status.InfoAt(context.Now))]));

    private void OnAsk(IActorContext context, AntiEntropyStatusRequest ask)
    {
        long treeBytes = _builtTrees.Count * MerkleTree.BytesOf(shape);
        context.Send(ask.ReplyTo, new AntiEntropyStatusResponse(
            PeerTotals.Report(_schedule.Pairs, _totals, context.Now), treeBytes, _pace.Pause, WaitingFor(context))
        {
            Exchanges = [.. _exchanges.Values.Select(exchange => exchange.Status)],
        });
    }

    private Reason WaitingFor(IActorContext context)
    {
        if (_exchanges.Values.FirstOrDefault(static one => !one.WaitingFor.IsNone) is { } exchange)
            return Reason.Join(ComparisonReasons.Waiting(exchange.State.Pair.Partition), exchange.WaitingFor);
        if (_exchanges.Count > 0)
            return _pace.GivesWay ? ComparisonReasons.ClientsFirst((long)_pace.Pause.TotalMilliseconds) : Reason.None;
        if (_schedule.IsRepairing && _schedule.RepairLacks is { } peer)
            return NodeReasons.Unreachable(peer.Name);
        if (HasWaiting)
            return _lastFailure;
        if (options.Window is { } window && !window.Contains(context.WallNow))
            return ComparisonReasons.OutsideWindow($"{window.From:HH\\:mm}", $"{window.To:HH\\:mm}");
        return _schedule.Pairs.Count == 0 ? ComparisonReasons.NothingShared() : ComparisonReasons.NotDue();
    }

    // An exchange with another datacenter mostly waits for responses.
    private int ExchangesMax => options.ExchangesMax * (_ring is { HasFarLinks: true } ? 8 : 1);

    private bool IsUrgent => Refill is { IsUrgent: true } || _snapshots is { Left: > 0 };

    private TimeSpan Pause => IsUrgent ? options.PauseMin : _pace.Pause;

    private bool HasRoomForUrgent => IsUrgent && _exchanges.Count < ExchangesMax + UrgentExchangesMax;

    private bool HasWaiting => _schedule.HasWaiting || _compare is { HasWaiting: true } || _purge is { HasWaiting: true }
        || _snapshots is { HasWaiting: true } || Refill?.Run is { HasWaiting: true };

    private bool IsReachable(NodeId peer) => _reachability is { } snapshot && snapshot.IsReachable(peer);

    private PeerTotals TotalsOf(NodeId peer)
    {
        if (!_totals.TryGetValue(peer, out PeerTotals? totals))
            _totals.Add(peer, totals = new PeerTotals());
        return totals;
    }

    private void TickIn(IActorContext context, TimeSpan delay)
    {
        if (_tick is { } before)
            context.CancelTimer(before);
        _tick = context.StartTimer(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, new ExchangeTick());
    }

    private static TimeSpan Smaller(TimeSpan left, TimeSpan right) => left < right ? left : right;
}
