using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Ordering;

/// <summary>The <see cref="StepWrite"/>s of one event loop. Those of a turn share messages, tickets and a timeout.</summary>
internal sealed class WriteBatches
{
    private const int WritesMax = 256;
    private const ulong TicketsOfBatch = WritesMax * JointQuorum.RanksMax;

    // By their first tickets.
    private readonly Dictionary<ulong, Batch> _sent = [];

    // Those that have all their votes leave at the next tick.
    private readonly List<Batch> _byAge = [];
    private Batch? _open;

    public bool IsBusy => _byAge.Count > 0;

    /// <summary>The first ticket of the write that is added next.</summary>
    public ulong NextTicket(IActorContext context, PartitionView view)
    {
        if (_open is null or { Writes.Count: WritesMax })
        {
            TimeSpan patience = VoteRetries.FirstPatience + view.Ring.FarPatience;
            _open = new Batch(view.Loop.NextTickets(context, TicketsOfBatch), context.Now, patience);
            _sent.Add(_open.Ticket, _open);
            _byAge.Add(_open);
            view.Loop.Wake(context);
        }

        return _open.Ticket + ((ulong)_open.Writes.Count * JointQuorum.RanksMax);
    }

    public void Add(StepWrite write)
    {
        _open!.Writes.Add(write);
        _open.Open++;
    }

    /// <summary>The accepts have left.</summary>
    public void EndTurn()
    {
        if (_open is { Open: 0 })
            _sent.Remove(_open.Ticket);
        _open = null;
    }

    /// <param name="vote">Null for a plain grant.</param>
    /// <returns>False when no write of a batch waits for it.</returns>
    public bool TryCount(IActorContext context, ulong ticket, OrderVoteResponse? vote)
    {
        int at = (int)(ticket % TicketsOfBatch / JointQuorum.RanksMax);
        if (_sent.Count == 0 || !_sent.TryGetValue(ticket - (ticket % TicketsOfBatch), out Batch? batch)
            || at >= batch.Writes.Count || batch.Writes[at] is not { IsClosed: false } write)
            return false;
        if (vote is null)
            write.OnGranted(context, PartitionView.RankOf(ticket), batch.AskedAt);
        else
            write.OnVote(context, vote, batch.AskedAt);
        if (write.IsClosed && --batch.Open == 0 && batch != _open)
            _sent.Remove(batch.Ticket);
        return true;
    }

    public void OnVoteLost(IActorContext context, StoreKey key)
    {
        foreach (StepWrite write in _byAge.SelectMany(static batch => batch.Writes).Where(write => write.Key.Equals(key)).ToArray())
            write.OnVoteLost(context);
    }

    public void OnTick(IActorContext context)
    {
        foreach (Batch late in _byAge.Where(batch => batch != _open && context.Now - batch.AskedAt >= batch.Patience))
        {
            late.Writes.ForEach(write => write.OnLate(context, context.Now - late.AskedAt));
            if (late.Writes.TrueForAll(static write => write.IsClosed))
                _sent.Remove(late.Ticket);
        }

        _byAge.RemoveAll(batch => !_sent.ContainsKey(batch.Ticket));
    }

    private sealed class Batch(ulong ticket, TimeSpan askedAt, TimeSpan patience)
    {
        public ulong Ticket => ticket;

        public TimeSpan AskedAt => askedAt;

        public TimeSpan Patience => patience;

        public List<StepWrite> Writes { get; } = [];

        /// <summary>At least the writes that are not closed.</summary>
        public int Open { get; set; }
    }
}
