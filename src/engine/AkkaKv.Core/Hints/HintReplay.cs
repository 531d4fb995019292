using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Hints;

/// <summary>
/// Delivers hints to reachable targets: in batches, one at a time for each target, and slower when a target refuses or is
/// silent. A target is removed from a record only after it has acknowledged all that the record holds. A crash in between leads
/// to a second delivery, which changes nothing at the target. When the target owns the partition no longer, its
/// <see cref="HintLocations"/> get the hint. A destination with a newer ring refuses, because it may own the partition no longer,
/// and then the object would stay there. A node that leaves hands over the hints that it cannot deliver to another member.
/// </summary>
internal sealed class HintReplay(HintOptions options, HintLedger ledger, HintTable table)
{
    private readonly Dictionary<ulong, HintDelivery> _sent = [];
    private readonly Bandwidth _far = new(options.FarBytesPerSecondMax);
    private RingSnapshot? _ring;
    private HintLocations? _locations;
    private ReachabilitySnapshot? _reachability;
    private ulong? _nextTicket;
    private ulong _nextBatch;
    private int _keysUnderWay;
    private long _bytesUnderWay;

    public void OnReachability(IActorContext context, ReachabilitySnapshot snapshot)
    {
        _reachability = snapshot;
        foreach (HintQueue queue in new List<HintQueue>(ledger.Queues))
            BeginOrHalt(context, queue);
    }

    /// <summary>The owners of the partition may have changed, and with them the destinations of the hints.</summary>
    public void OnRing(IActorContext context, RingSnapshot ring)
    {
        _ring = ring;
        _locations = new HintLocations((int)context.Self.Number, ring);
        foreach (HintQueue queue in new List<HintQueue>(ledger.Queues))
        {
            NodeId[] destinations = _locations.Of(queue.Target);
            if (!queue.Destinations.AsSpan().SequenceEqual(destinations))
                queue.Destinations = destinations;

            // Also when the destinations are the same: this node may be about to leave now.
            BeginOrHalt(context, queue);
        }
    }

    /// <summary>Starts the queues to which a hint was added.</summary>
    public void WakeQueues(IActorContext context)
    {
        while (ledger.TryTakeAwakened(out HintQueue queue))
            Begin(context, queue);
    }

    public void OnWake(IActorContext context, HintWake wake)
    {
        if (ledger.QueueOf(wake.Target) is not { } queue)
            return;
        queue.Wake = null;
        if (CanSend(context, queue))
            Send(context, queue);
        ledger.Prune(queue);
    }

    public void OnTimeout(IActorContext context, HintBatchTimeout timeout)
    {
        if (ledger.QueueOf(timeout.Target)?.Batch is { } batch && batch.Number == timeout.Number)
            Close(context, batch);
    }

    /// <summary>A target has replied. The reply may be late or a duplicate.</summary>
    public void OnMergeDone(IActorContext context, ReplicaMergeResponse done)
    {
        if (!_sent.Remove(done.Ticket, out HintDelivery? delivery))
            return;
        // No owner has the version of a head any more, because a disk was lost.
        if (done.Outcome == ReplicaOutcome.PagesMissing)
            done = done with { Outcome = ReplicaOutcome.Done };
        if (done.Outcome == ReplicaOutcome.Done && --delivery.Missing > 0)
            return;
        bool isCurrent = delivery.IsHandedOver || ReferenceEquals(delivery.Destinations, delivery.Batch.Queue.Destinations);
        if (done.Outcome == ReplicaOutcome.Done && isCurrent)
        {
            context.Count(Counter.HintsDelivered, delivery.IsHandedOver ? 0 : 1);
            table.Change(context, new HintDelivered(delivery, OnRemoved));
            return;
        }

        // Corrupt and TooManyWriters concern this key alone, so the next batch need not wait longer. When the destinations have
        // changed meanwhile, the hint is sent to all of them again.
        delivery.Batch.IsPushedBack |= done.Outcome is not (ReplicaOutcome.Corrupt or ReplicaOutcome.TooManyWriters or ReplicaOutcome.Done);
        TakeBack(delivery);
        End(context, delivery);
    }

    private void BeginOrHalt(IActorContext context, HintQueue queue)
    {
        if (CanSend(context, queue))
            Begin(context, queue);
        else
            Halt(context, queue);
    }

    // Before the first ring after a start, a hint could go to a node that has left the cluster since, and end there.
    private bool CanSend(IActorContext context, HintQueue queue) =>
        _locations is not null && (IsReachable(queue) || SuccessorOf(context, queue) is not null);

    // Another member after each refusal, because one may have no room.
    private NodeId? SuccessorOf(IActorContext context, HintQueue queue)
    {
        if (_reachability is not { } known)
            return null;
        IReadOnlyList<NodeId> successors = _locations!.SuccessorsOf(context.Self.Node, queue.Target, known);
        return successors.Count == 0 ? null : successors[queue.Failures % successors.Count];
    }

    // All destinations must be reachable. Otherwise one would get an object again and again because another is down.
    private bool IsReachable(HintQueue queue) => _reachability is { } known && Array.TrueForAll(DestinationsOf(queue), known.IsReachable);

    private NodeId[] DestinationsOf(HintQueue queue)
    {
        if (queue.Destinations.Length == 0)
            queue.Destinations = _locations!.Of(queue.Target);
        return queue.Destinations;
    }

    private void Begin(IActorContext context, HintQueue queue)
    {
        if (queue.IsIdle && queue.HasWaiting && CanSend(context, queue))
            WakeIn(context, queue, options.SpreadMax * context.Random.NextDouble());
    }

    private void Halt(IActorContext context, HintQueue queue)
    {
        if (queue.Wake is { } wake)
            context.CancelTimer(wake);
        queue.Wake = null;
        queue.Failures = 0;
        if (queue.Batch is { } batch)
            Close(context, batch);
        queue.Window = default;
    }

    private void Send(IActorContext context, HintQueue queue)
    {
        bool isFar = !_ring!.AreNear(context.Self.Node, queue.Target);
        if (isFar && _far.DelayAt(context.Now) is { Ticks: > 0 } delay)
        {
            Rest(context, queue, delay + Jittered(context, options.Pause));
            return;
        }

        var batch = new HintBatch(queue, _nextBatch++) { BegunAt = context.Now };
        while (HasRoom() && (isFar || batch.Deliveries.Count < queue.Window.Keys) && queue.TryTake(out HintMark mark))
        {
            var delivery = new HintDelivery(batch, mark);
            batch.Deliveries.Add(delivery);
            _keysUnderWay++;
            _bytesUnderWay += delivery.Bytes;
            _far.Add(context.Now, isFar ? (long)delivery.Bytes * _ring.Partitions : 0);
        }

        if (batch.Deliveries.Count == 0)
        {
            // Either no hint is left, or the deliveries to other targets have reached the bound.
            Rest(context, queue, options.Pause);
            return;
        }

        batch.Left = batch.Deliveries.Count;
        batch.Timer = context.StartTimer(options.BatchTimeout, new HintBatchTimeout(queue.Target, batch.Number));
        queue.Batch = batch;
        foreach (HintDelivery delivery in batch.Deliveries)
        {
            StoreKey key = delivery.Mark.Entry.Key;
            table.Change(context, new HintLookup(key, (then, record, outcome) => OnLooked(then, delivery, record, outcome)));
        }
    }

    // The last object may exceed the bound of bytes. Otherwise a large object could never be delivered.
    private bool HasRoom() => _keysUnderWay < options.BatchKeysMax && _bytesUnderWay < options.BatchBytesMax;

    private void OnLooked(IActorContext context, HintDelivery delivery, HintRecord record, ReplicaOutcome outcome)
    {
        HintQueue queue = delivery.Batch.Queue;
        if (outcome != ReplicaOutcome.Done || !record.IsFor(queue.Target) || delivery.Batch.IsClosed)
        {
            End(context, delivery);
            return;
        }

        delivery.Sent = record;
        NodeId? successor = IsReachable(queue) ? null : SuccessorOf(context, queue);
        delivery.IsHandedOver = successor is not null;
        delivery.Destinations = successor is { } next
            ? [next, .. _locations!.OwnersAmong(_reachability!, but: queue.Target)]
            : DestinationsOf(queue);
        delivery.Missing = delivery.Destinations.Length;
        delivery.Ticket = TakeTickets(context, delivery.Destinations.Length);
        for (int i = 0; i < delivery.Destinations.Length; i++)
        {
            ulong ticket = delivery.Ticket + (ulong)i;
            _sent.Add(ticket, delivery);
            if (delivery.IsHandedOver && i == 0)
                HandOver(context, delivery, record, ticket);
            else
                Deliver(context, delivery.Destinations[i], delivery, record, ticket);
        }
    }

    private static void HandOver(IActorContext context, HintDelivery delivery, HintRecord record, ulong ticket) => context.Send(
        new Address(delivery.Destinations[0], ActorRole.Hints, context.Self.Number),
        new HintStoreRequest(delivery.Batch.Queue.Target, delivery.Mark.Entry.Key, record.Object, ticket, context.Self)
        {
            IsHandedOver = true,
            LargerN = record.LargerNOf(delivery.Batch.Queue.Target),
        });

    private void Deliver(IActorContext context, NodeId node, HintDelivery delivery, HintRecord record, ulong ticket) => context.Send(
        new Address(node, ActorRole.Replica, context.Self.Number),
        new ReplicaMergeRequest(delivery.Mark.Entry.Key, record.Object, ticket, context.Self, _locations!.Epoch)
        {
            IfHeld = !_locations.IsOwner(node) && !_locations.IsOwner(node, record.LargerNOf(node)),
        });

    private void OnRemoved(IActorContext context, HintDelivery delivery, ReplicaOutcome outcome)
    {
        // While the store takes no writes, a longer pause keeps the hint from being sent again and again.
        delivery.Batch.HasProgress |= outcome == ReplicaOutcome.Done;
        delivery.Batch.IsPushedBack |= outcome != ReplicaOutcome.Done;
        End(context, delivery);
    }

    // Ends the deliveries that wait for a reply. Those that wait for the store end by themselves.
    private void Close(IActorContext context, HintBatch batch)
    {
        batch.IsClosed = true;
        batch.IsPushedBack = true;
        foreach (HintDelivery delivery in batch.Deliveries)
        {
            if (delivery.Sent is not null && TakeBack(delivery))
                End(context, delivery);
        }
    }

    // Ignores replies that still arrive. False when none was awaited.
    private bool TakeBack(HintDelivery delivery)
    {
        bool wasAwaited = false;
        for (int destination = 0; destination < delivery.Destinations.Length; destination++)
            wasAwaited |= _sent.Remove(delivery.Ticket + (ulong)destination);
        return wasAwaited;
    }

    private void End(IActorContext context, HintDelivery delivery)
    {
        _keysUnderWay--;
        _bytesUnderWay -= delivery.Bytes;
        HintBatch batch = delivery.Batch;
        if (!delivery.Mark.IsGone && batch.Queue.Unlisted.Exist)
            ledger.Unlist(delivery.Mark);
        batch.Queue.Return(delivery.Mark);
        batch.Left--;
        if (batch.Left > 0)
            return;
        HintQueue queue = batch.Queue;
        context.CancelTimer(batch.Timer);
        (queue.Batch, queue.Window) = (null, queue.Window.After(batch.Deliveries.Count, context.Now - batch.BegunAt));
        if (batch.HasProgress)
            queue.Failures = batch.IsPushedBack ? 1 : 0;
        else
            queue.Failures++;
        Rest(context, queue, queue.Failures == 0 ? Jittered(context, PauseAfter(context, batch)) : Backoff(context, queue.Failures));
        ledger.Prune(queue);
    }

    // A slow batch shows that a node is busy. All partitions deliver at once, so their batches would crowd out its clients.
    private TimeSpan PauseAfter(IActorContext context, HintBatch batch) => !_ring!.AreNear(context.Self.Node, batch.Queue.Target)
        ? options.Pause
        : new(Math.Clamp((context.Now - batch.BegunAt).Ticks * _ring.Partitions / 2, options.Pause.Ticks, 10 * options.Pause.Ticks));

    private void Rest(IActorContext context, HintQueue queue, TimeSpan pause)
    {
        if (!CanSend(context, queue))
            queue.Failures = 0;
        else if (queue.HasWaiting)
            WakeIn(context, queue, pause);
    }

    private static void WakeIn(IActorContext context, HintQueue queue, TimeSpan delay) =>
        queue.Wake = context.StartTimer(delay, new HintWake(queue.Target));

    private TimeSpan Backoff(IActorContext context, int failures)
    {
        TimeSpan full = options.BackoffMin * Math.Pow(2, Math.Min(failures - 1, 30));
        return Jittered(context, full < options.BackoffMax ? full : options.BackoffMax);
    }

    // The first ticket is random, so that a reply to the process before a restart does not match a delivery of this one.
    private ulong TakeTickets(IActorContext context, int count)
    {
        ulong ticket = _nextTicket ?? context.Random.NextUInt64();
        _nextTicket = ticket + (ulong)count;
        return ticket;
    }

    // A random time between half of it and all of it.
    private static TimeSpan Jittered(IActorContext context, TimeSpan full) => full * (0.5 + (0.5 * context.Random.NextDouble()));
}
