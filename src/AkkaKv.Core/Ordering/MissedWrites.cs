using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Ordering;

/// <summary>Leaves a hint for each owner that has not accepted a committed write. Hints never vote.</summary>
internal sealed class MissedWrites(PartitionView view)
{
    private readonly SortedDictionary<ulong, Committed> _byRound = [];

    public bool IsBusy => _byRound.Count > 0;

    public void Add(IActorContext context, VoteRound round, ReadOnlyMemory<byte> bytes)
    {
        uint silent = view.All & ~round.Granted & ~round.Failed;
        var write = new Committed(round.Request.Key, bytes, view.Owners, silent, context.Now + view.Gateway.Timeout);
        Hint(context, write, round.Failed);
        if (silent != 0)
            _byRound.Add(round.Request.Ticket, write);
    }

    public void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        (ulong round, uint owner) = (PartitionView.RoundOf(vote.Ticket), 1u << PartitionView.RankOf(vote.Ticket));
        if (!_byRound.Remove(round, out Committed? write))
            return;
        if (vote.Outcome != RegisterOutcome.Granted)
            Hint(context, write, owner & write.Silent);
        if ((write.Silent & ~owner) != 0)
            _byRound.Add(round, write with { Silent = write.Silent & ~owner });
    }

    public void OnTick(IActorContext context)
    {
        foreach ((ulong round, Committed write) in _byRound.TakeWhile(one => context.Now >= one.Value.Due).ToArray())
        {
            _byRound.Remove(round);
            Hint(context, write, write.Silent);
        }
    }

    private static void Hint(IActorContext context, Committed write, uint ranks)
    {
        Address hints = context.Self with { Role = ActorRole.Hints };
        for (int rank = 0; rank < write.Owners.Count; rank++)
        {
            if ((ranks & (1u << rank)) != 0)
                context.Send(hints, new HintStoreRequest(write.Owners[rank], write.Key, write.Object, 0, context.Self));
        }
    }

    private sealed record Committed(StoreKey Key, ReadOnlyMemory<byte> Object, JointOwners Owners, uint Silent, TimeSpan Due);
}
