using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Leaves a hint for each owner that has not accepted a committed write of this event loop. Hints never vote.</summary>
internal sealed class MissedWrites
{
    private readonly Dictionary<ulong, Committed> _withSilentOwners = [];

    // Their rounds, the oldest first. Those that have all their votes leave at the next tick.
    private readonly Queue<ulong> _rounds = new();

    public bool IsBusy => _rounds.Count > 0;

    /// <param name="ring">The ranks of the owners are those of this ring.</param>
    public void Add(IActorContext context, PartitionView view, RingSnapshot ring, in Accept accept, uint failed, uint silent)
    {
        var write = new Committed(accept.Key, accept.Object, ring, silent, context.Now + view.Gateway.Timeout);
        Hint(context, write, failed);
        if (silent == 0)
            return;
        if (!IsBusy)
            view.Loop.Wake(context);
        _withSilentOwners.Add(accept.Ticket, write);
        _rounds.Enqueue(accept.Ticket);
    }

    public void OnVote(IActorContext context, ulong ticket, bool isGranted)
    {
        (ulong round, uint owner) = (PartitionView.RoundOf(ticket), 1u << PartitionView.RankOf(ticket));
        if (!_withSilentOwners.Remove(round, out Committed write))
            return;
        if (!isGranted)
            Hint(context, write, owner & write.Silent);
        if ((write.Silent & ~owner) != 0)
            _withSilentOwners.Add(round, write with { Silent = write.Silent & ~owner });
    }

    public void OnTick(IActorContext context)
    {
        for (; _rounds.TryPeek(out ulong round); _rounds.Dequeue())
        {
            if (!_withSilentOwners.TryGetValue(round, out Committed write))
                continue;
            if (context.Now < write.Due)
                return;
            _withSilentOwners.Remove(round);
            Hint(context, write, write.Silent);
        }
    }

    private static void Hint(IActorContext context, in Committed write, uint ranks)
    {
        if (ranks == 0)
            return;
        var order = new Address(context.Self.Node, ActorRole.Order, (ulong)write.Ring.PartitionOf(write.Key));
        (Address hints, var owners) = (order with { Role = ActorRole.Hints }, JointOwners.Of(write.Ring, (int)order.Number));
        for (int rank = 0; rank < owners.Count; rank++)
        {
            if ((ranks & (1u << rank)) != 0)
                context.Send(hints, new HintStoreRequest(owners[rank], write.Key, ObjectHead.WithoutEdit(write.Object), 0, order));
        }
    }

    private readonly record struct Committed(StoreKey Key, ReadOnlyMemory<byte> Object, RingSnapshot Ring, uint Silent, TimeSpan Due);
}
