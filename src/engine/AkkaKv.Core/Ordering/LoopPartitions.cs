using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Ordering;

/// <summary>The partitions of one event loop, so that one handler can check the keys of a batch at one moment.</summary>
/// <remarks>Only the actors of that loop use it. They read a partition's state here, and stage its accepts.</remarks>
internal sealed class LoopPartitions(int partitions, int loop, int loops)
{
    private readonly (Sequencer? Sequencer, OrderAcceptor? Acceptor)[] _parts = new (Sequencer?, OrderAcceptor?)[partitions];

    public int Loop => loop;

    public int Loops => loops;

    /// <summary>The keys that a run has reserved, with the operations and steps that have arrived since; null for none.</summary>
    public Dictionary<StoreKey, List<Message>?> Reserved { get; } = [];

    public int PartitionOf(StoreKey key) => new Token(key.Hash).PartitionIn(partitions);

    public void Add(int partition, Sequencer sequencer) => _parts[partition].Sequencer = sequencer;

    public void Add(int partition, OrderAcceptor acceptor) => _parts[partition].Acceptor = acceptor;

    public OrderAcceptor AcceptorOf(int partition) => _parts[partition].Acceptor!;

    /// <returns>Nulls for a key of another loop.</returns>
    public (Sequencer? Sequencer, OrderAcceptor? Acceptor) Of(StoreKey key) => _parts[PartitionOf(key)];

    public Sequencer? SequencerOf(StoreKey key) => Of(key).Sequencer;

    /// <summary>True when this loop is the primary of the key in that term.</summary>
    public bool Leads(StoreKey key, ulong term) => SequencerOf(key)?.Leads(term) is true;

    public bool IsReserved(StoreKey key) => Reserved.Count > 0 && Reserved.ContainsKey(key);

    /// <summary>Stages the accepts of another node. The unusual ones go to their replicas alone.</summary>
    public void Stage(IActorContext context, AcceptsRequest request)
    {
        bool hasOthers = false;
        BatchVote? vote = request is { IsPart: false, Accepts.Length: > 1 } ? new BatchVote(request) : null;
        context.Store.Prefetch<Accept>(request.Accepts, static accept => accept.Key);
        foreach (ref readonly Accept accept in request.Accepts.AsSpan())
        {
            OrderAcceptor? acceptor = Of(accept.Key).Acceptor;
            if (acceptor?.TryStage(context, accept, request.Epoch, request.ReplyTo, vote: vote) is true)
                continue;
            vote?.Except(accept.Ticket);
            hasOthers |= acceptor is null;
            if (acceptor is null)
                continue;
            var primary = new Address(request.ReplyTo.Node, ActorRole.Order, (ulong)PartitionOf(accept.Key));
            context.Send(new Address(context.Self.Node, ActorRole.Replica, primary.Number), accept.Alone(primary, request.Epoch));
        }

        if (hasOthers)
            PassOn(context, request);
    }

    // The primary has another number of event loops.
    private void PassOn(IActorContext context, AcceptsRequest request)
    {
        foreach (var part in request.Accepts.GroupBy(one => PartitionOf(one.Key) % loops).Where(part => part.Key != loop))
        {
            Address owner = context.Self with { Number = (ulong)PartitionOf(part.First().Key) };
            context.Send(owner, request with { Accepts = [.. part], IsPart = true });
        }
    }
}
