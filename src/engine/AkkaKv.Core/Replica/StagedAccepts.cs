using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>An accept at the store.</summary>
/// <param name="Version">Of its object.</param>
/// <param name="Vote">Null when it has a vote of its own.</param>
/// <param name="Lookups">The acceptor's count of lookups when it was staged.</param>
internal readonly record struct StagedAccept(
    StoreKey Key, ulong Includes, ulong Version, ulong Ticket, uint Term, uint Lookups, long Epoch, Address ReplyTo, BatchVote? Vote)
{
    /// <summary>Set when it is the change of a log, which has no vote.</summary>
    public LoggedChange? Logged { get; init; }
}

/// <summary>The accepts of one event loop that wait for the disk, and their votes. Its replicas share it.</summary>
/// <remarks>
/// Invariant: such an accept is the only write under way for its key. Every other change begins with a read, which waits here. Keys with
/// the same hash count as one.
/// </remarks>
internal sealed class StagedAccepts
{
    // The other tickets of a replica's writes count from 0.
    private const ulong TicketMark = 1UL << 62;

    private readonly Dictionary<ulong, StagedAccept> _byTicket = [];
    private readonly Dictionary<ulong, List<StoreReadRequest>> _postponed = [];
    private readonly Outbox<ulong> _votes = new(static (context, to, tickets) => context.Send(to, new AcceptsResponse(tickets)));

    public static StagedAccepts Of(IActorContext context) =>
        context.Shared.Find<StagedAccepts>() ?? context.Shared.Add(new StagedAccepts());

    public static bool Asked(StoreWriteResponse done) => done.Ticket >= TicketMark;

    public bool Has(StoreKey key) => _byTicket.Count > 0 && _byTicket.ContainsKey(TicketOf(key));

    /// <returns>The ticket for the store.</returns>
    public ulong Add(in StagedAccept staged)
    {
        ulong ticket = TicketOf(staged.Key);
        _byTicket.Add(ticket, staged);
        return ticket;
    }

    public bool TryPostpone(StoreReadRequest read)
    {
        if (!Has(read.Key))
            return false;
        if (!_postponed.TryAdd(TicketOf(read.Key), [read]))
            _postponed[TicketOf(read.Key)].Add(read);
        return true;
    }

    /// <summary>The store has answered, so the postponed reads begin.</summary>
    public void Remove(IActorContext context, ulong ticket, out StagedAccept staged)
    {
        bool isKnown = _byTicket.Remove(ticket, out staged);
        Invariant.Require(isKnown, "the store replies only to requests of this actor", ticket);
        if (_postponed.Count == 0 || !_postponed.Remove(ticket, out List<StoreReadRequest>? reads))
            return;
        foreach (StoreReadRequest read in reads)
            context.SendToStore(read);
    }

    /// <param name="isGranted">False for an accept that is answered alone.</param>
    public void Count(IActorContext context, in StagedAccept staged, bool isGranted)
    {
        bool wasEmpty = _votes.IsEmpty;
        if (staged.Vote is { } vote)
            vote.End(staged.Ticket, isGranted, _votes);
        else if (isGranted)
            _votes.Add(staged.ReplyTo, staged.Ticket);
        if (wasEmpty && !_votes.IsEmpty)
            context.Send(context.Self, OutboxDue.Instance);
    }

    public void Flush(IActorContext context) => _votes.Flush(context);

    private static ulong TicketOf(StoreKey key) => (key.Hash >> 2) | TicketMark;
}
