using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Ordering;

/// <summary>The writes of all primaries on one event loop. Their accepts, votes and results travel together. See ADR 98.</summary>
internal sealed class LoopWrites
{
    private readonly LoopPartitions _partitions;
    private readonly Outbox<Accept> _accepts;
    private readonly Outbox<CommandDone> _results = new(static (context, to, all) => context.Send(to, new CommandsDone(all, context.Now)));
    private readonly Outbox<StepDone> _steps = new(static (context, to, all) => context.Send(to, new StepsResponse(all, context.Now)));
    private readonly SentBatches _sent = new();
    private long _epoch;
    private ulong _lastRound;
    private bool _isDue;

    private LoopWrites(NodeId node, LoopPartitions partitions) =>
        (_partitions, _accepts, Address) = (partitions, new(SendAccepts), new(node, ActorRole.Batches, (ulong)partitions.Loop));

    /// <summary>The actor that sends the batches, and takes their votes.</summary>
    public Address Address { get; }

    public Dictionary<StoreKey, KeyQueue> ByKey { get; } = [];

    public Dictionary<ulong, OrderedWrite> ByRound { get; } = [];

    public WriteBatches Batches { get; } = new();

    public MissedWrites Missed { get; } = new();

    public FullOwners Full { get; } = new();

    public Pool<KeyQueue> Queues { get; } = new(static () => new(), static queue => queue.Clear());

    public Pool<OrderedWrite> Writes { get; } = new(static () => new(), static write => write.Clear());

    /// <summary>Serves one key after the other; null before the first.</summary>
    public CommandRun? Commands { get; set; }

    /// <summary>Runs the only command of a step, which is the usual case.</summary>
    public (OperationBatch Batch, List<OrderRequest> Requests) ForOneCommand { get; } = (new(), []);

    public static LoopWrites Of(IActorContext context, LoopPartitions partitions) =>
        context.Shared.Find<LoopWrites>() ?? context.Shared.Add(new LoopWrites(context.Self.Node, partitions));

    /// <summary>The first of a ticket for each rank. They start at random, so that no response to an earlier process counts.</summary>
    public ulong NextRound(IActorContext context) =>
        _lastRound = (_lastRound == 0 ? PartitionView.RoundOf(context.Random.NextUInt64() >> 2) : _lastRound) + JointQuorum.RanksMax;

    /// <summary>The first ticket of a block, which is a multiple of its size.</summary>
    public ulong NextTickets(IActorContext context, ulong count)
    {
        ulong first = ((NextRound(context) / count) + 1) * count;
        _lastRound = first + count - JointQuorum.RanksMax;
        return first;
    }

    public void Ask(IActorContext context, NodeId owner, in Accept accept, long epoch)
    {
        // Partitions learn a ring one after the other.
        if (epoch != _epoch)
            _accepts.Flush(context);
        _epoch = epoch;
        _accepts.Add(new Address(owner, ActorRole.Order, 0), accept, accept.Key.Bytes.Length + accept.Object.Length);
        Wake(context);
    }

    public void Answer(IActorContext context, OrderRequest request, OperationResult result)
    {
        var done = new CommandDone(request.Ticket, result);
        _results.Add(request.Back(Address), done, BytesOf(result));
        Wake(context);
    }

    public void Answer(IActorContext context, Address coordinator, in StepDone done)
    {
        _steps.Add(coordinator, done, done.Result?.ValueOrDefault is { } result ? BytesOf(result) : done.Result?.Error?.Detail.Length ?? 0);
        Wake(context);
    }

    /// <summary>Has the actor flush, and start its timer.</summary>
    public void Wake(IActorContext context)
    {
        if (!_isDue)
            context.Send(Address, OutboxDue.Instance);
        _isDue = true;
    }

    public void Flush(IActorContext context)
    {
        _isDue = false;
        Batches.EndTurn();
        _accepts.Flush(context);
        _results.Flush(context);
        _steps.Flush(context);
    }

    public void OnVotes(IActorContext context, AcceptsResponse votes)
    {
        foreach (ulong vote in votes.Tickets)
        {
            foreach (ulong ticket in AcceptsRequest.IsTicketOfBatch(vote) ? _sent.Take(vote) : new ReadOnlySpan<ulong>(in vote))
                OnGranted(context, ticket);
        }
    }

    private static int BytesOf(OperationResult result) => result.Reply.Length + (result.Seen.Newest.Length * 2 * sizeof(ulong));

    private void OnGranted(IActorContext context, ulong ticket)
    {
        if (Batches.TryCount(context, ticket, vote: null))
            return;
        if (ByRound.TryGetValue(PartitionView.RoundOf(ticket), out OrderedWrite? write))
            write.OnGranted(context, PartitionView.RankOf(ticket));
        else
            Missed.OnVote(context, ticket, isGranted: true);
    }

    private void SendAccepts(IActorContext context, Address to, Accept[] accepts)
    {
        var batch = new AcceptsRequest(accepts, _epoch, Address);
        _sent.Add(batch, context.Now);
        context.Send(to with { Number = (ulong)_partitions.PartitionOf(accepts[0].Key) }, batch);
    }
}
