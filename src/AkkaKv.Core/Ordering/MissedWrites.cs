using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Leaves a hint for each owner that has not accepted a committed write. Hints never vote.</summary>
internal sealed class MissedWrites(PartitionView view)
{
    // The writes with silent owners, the oldest first.
    private readonly List<Committed> _writes = [];

    public bool IsBusy => _writes.Count > 0;

    public void Add(IActorContext context, VoteRound round, ReadOnlyMemory<byte> bytes)
    {
        if (round.Granted == view.All)
            return;
        uint silent = view.All & ~round.Granted & ~round.Failed;
        var write = new Committed(round.Request.Ticket, round.Request.Key, bytes, view.Ring, silent, context.Now + view.Gateway.Timeout);
        Hint(context, write, round.Failed);
        if (silent != 0)
            _writes.Add(write);
    }

    // Owners answer in about the order of the writes, so the search is short.
    public void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        (int at, uint owner) = (0, 1u << PartitionView.RankOf(vote.Ticket));
        while (at < _writes.Count && _writes[at].Round != PartitionView.RoundOf(vote.Ticket))
            at++;
        if (at == _writes.Count)
            return;
        Committed write = _writes[at];
        if (vote.Outcome != RegisterOutcome.Granted)
            Hint(context, write, owner & write.Silent);
        if ((write.Silent & ~owner) == 0)
            _writes.RemoveAt(at);
        else
            _writes[at] = write with { Silent = write.Silent & ~owner };
    }

    public void OnTick(IActorContext context)
    {
        int due = 0;
        for (; due < _writes.Count && context.Now >= _writes[due].Due; due++)
            Hint(context, _writes[due], _writes[due].Silent);
        _writes.RemoveRange(0, due);
    }

    private static void Hint(IActorContext context, in Committed write, uint ranks)
    {
        if (ranks == 0)
            return;
        (Address hints, var owners) = (context.Self with { Role = ActorRole.Hints }, JointOwners.Of(write.Ring, (int)context.Self.Number));
        for (int rank = 0; rank < owners.Count; rank++)
        {
            if ((ranks & (1u << rank)) != 0)
                context.Send(hints, new HintStoreRequest(owners[rank], write.Key, ObjectHead.WithoutEdit(write.Object), 0, context.Self));
        }
    }

    private readonly record struct Committed(
        ulong Round, StoreKey Key, ReadOnlyMemory<byte> Object, RingSnapshot Ring, uint Silent, TimeSpan Due);
}
