using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Runs;

/// <summary>Serves the batches for one event loop: queues their commands and steps, counts their votes, and reads copies.</summary>
/// <remarks>Invariant: a batch never waits for a key while it has reserved another one. So there is no deadlock. See ADR 98.</remarks>
internal sealed class BatchActor(LoopPartitions partitions) : Actor
{
    // A reservation whose decision is lost ends after one or two of these.
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan VotePeriod = TimeSpan.FromMilliseconds(20);

    private readonly List<Reservation> _reservations = [];
    private LoopWrites _writes = null!;
    private ProposedSteps _proposed = null!;
    private bool _isTicking;
    private bool _awaitsVotes;

    public override void Start(IActorContext context)
    {
        _writes = LoopWrites.Of(context, partitions);
        _proposed = new ProposedSteps(partitions, _writes);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case OutboxDue: _writes.Flush(context); break;
            case AcceptsResponse votes: _writes.OnVotes(context, votes); break;
            case VotesDue: OnVotesDue(context); break;
            case StepsRequest steps: OnSteps(context, steps); break;
            case RegisterResponse done: _proposed.OnResponse(context, done); break;
            case CopiesRequest read: OnRead(context, read); break;
            case BatchRequest { Reserves: true } batch: Reserve(context, batch); break;
            case BatchRequest batch: Run(context, batch); break;
            case BatchDecided decided: OnDecided(context, decided); break;
            case Tick: OnTick(context); break;
            default: throw new InvariantException($"a batch actor does not handle {message.GetType().Name}");
        }

        if (!_awaitsVotes && (_writes.Missed.IsBusy || _writes.Batches.IsBusy))
        {
            _awaitsVotes = true;
            context.StartTimer(VotePeriod, new VotesDue());
        }

        if (!_isTicking && (_reservations.Count > 0 || _proposed.IsBusy))
        {
            _isTicking = true;
            context.StartTimer(TickPeriod, new Tick());
        }
    }

    private static void Respond(IActorContext context, BatchRequest batch, int taken) =>
        context.Send(batch.Requests[0].Back(context.Self), new BatchResponse(batch.Ticket, taken));

    private void OnVotesDue(IActorContext context)
    {
        _awaitsVotes = false;
        _writes.Batches.OnTick(context);
        _writes.Missed.OnTick(context);
    }

    private void OnRead(IActorContext context, CopiesRequest read)
    {
        var copies = new KeyCopy[read.Keys.Length];
        context.Store.Prefetch<CopyQuery>(read.Keys, static query => query.Key);
        var own = new OwnCopies(partitions, read.Epoch);
        for (int at = 0; at < copies.Length; at++)
            copies[at] = own.Read(context, read.Keys[at]);
        context.Send(read.ReplyTo, new CopiesResponse(context.Self.Node, read.Ticket, partitions.Loops, copies));
    }

    private void OnSteps(IActorContext context, StepsRequest batch)
    {
        context.Store.Prefetch<OrderRequest>(batch.Steps, static step => step.Key);
        foreach (OrderRequest sent in batch.Steps)
        {
            if (partitions.SequencerOf(sent.Key) is not { } primary || primary.StepOf(context, sent) is not { } step)
                _writes.Answer(context, batch.ReplyTo, new StepDone(sent.Ticket, Result: null));
            else if (partitions.IsReserved(step.Key))
                (partitions.Reserved[step.Key] ??= []).Add(batch with { Steps = [step] });
            else if (step.Key.IsStrong)
                _proposed.Add(context, step, batch.ReplyTo);
            else
                context.Deliver(OrderOf(context, step), new StepAdmitted(new BatchedStep(primary, step, _writes, batch.ReplyTo)));
        }
    }

    // The first command that cannot enter its queue has no follower, so it may wait, or learn that it needs a new route.
    private void Run(IActorContext context, BatchRequest batch)
    {
        int admitted = CountAdmitted(context, batch);
        Enqueue(context, batch.Requests.AsSpan(0, admitted));
        if (admitted < batch.Requests.Length)
            context.Send(OrderOf(context, batch.Requests[admitted]), batch.Requests[admitted]);
        if (admitted + 1 < batch.Requests.Length)
            Respond(context, batch, admitted + 1);
    }

    private void Reserve(IActorContext context, BatchRequest batch)
    {
        int admitted = CountAdmitted(context, batch);
        foreach (OrderRequest request in batch.Requests.AsSpan(0, admitted))
        {
            partitions.Reserved[request.Key] = null;
            partitions.Of(request.Key).Sequencer!.Reserved++;
        }

        if (admitted > 0)
            _reservations.Add(new Reservation(batch, admitted, context.Now + TickPeriod));
        Respond(context, batch, admitted);
    }

    private void OnDecided(IActorContext context, BatchDecided decided)
    {
        int at = _reservations.FindIndex(one => one.Batch.Ticket == decided.Ticket);
        if (at < 0)
            return;
        Enqueue(context, _reservations[at].Requests[..Math.Min(decided.Count, _reservations[at].Count)]);
        Release(context, at);
    }

    private void OnTick(IActorContext context)
    {
        _isTicking = false;
        _proposed.OnTick(context);
        while (_reservations is [var oldest, ..] && context.Now >= oldest.Until)
        {
            foreach (OrderRequest request in oldest.Requests)
                request.Answer(context, result: null);
            Release(context, 0);
        }
    }

    private int CountAdmitted(IActorContext context, BatchRequest batch)
    {
        int count = 0;
        foreach (OrderRequest request in batch.Requests)
        {
            if (partitions.IsReserved(request.Key) || partitions.Of(request.Key).Sequencer?.Admits(context, request) is not true)
                break;
            count++;
        }

        return count;
    }

    // Within this handler, so that no other operation comes between the check and the queues.
    private void Enqueue(IActorContext context, ReadOnlySpan<OrderRequest> requests)
    {
        Span<ulong> hashes = stackalloc ulong[requests.Length];
        for (int at = 0; at < requests.Length; at++)
            hashes[at] = requests[at].Key.Hash;
        context.Store.Prefetch(hashes, withObjects: false);
        for (int at = 0; at < requests.Length; at++)
        {
            int next = at + 1 + hashes[(at + 1)..].IndexOf(hashes[at]);
            bool isLast = next == at || !requests[next].Key.Equals(requests[at].Key);
            context.Deliver(OrderOf(context, requests[at]), new OrderAdmitted(requests[at], isLast));
        }
    }

    private void Release(IActorContext context, int index)
    {
        foreach (OrderRequest request in _reservations[index].Requests)
        {
            partitions.Of(request.Key).Sequencer!.Reserved--;
            if (!partitions.Reserved.Remove(request.Key, out List<Message>? waiting) || waiting is null)
                continue;
            foreach (Message next in waiting)
            {
                if (next is StepsRequest step)
                    OnSteps(context, step);
                else
                    context.Deliver(OrderOf(context, request), next);
            }
        }

        _reservations.RemoveAt(index);
    }

    private Address OrderOf(IActorContext context, OrderRequest request) =>
        new(context.Self.Node, ActorRole.Order, (ulong)partitions.PartitionOf(request.Key));

    private readonly record struct Reservation(BatchRequest Batch, int Count, TimeSpan Until)
    {
        public ReadOnlySpan<OrderRequest> Requests => Batch.Requests.AsSpan(0, Count);
    }

    private sealed record Tick : Message;

    private sealed record VotesDue : Message;
}
