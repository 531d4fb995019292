using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>The changes of logs that one event loop has given to the store without reading their records. Its replicas share it.</summary>
/// <remarks>
/// Invariant: such a change is the only write under way for its key. Every other change begins with a read, which waits here. Keys with
/// the same hash count as one.
/// </remarks>
internal sealed class UnreadChanges
{
    // The other tickets of a replica's writes count from 0.
    private const ulong TicketMark = 1UL << 62;

    private readonly Dictionary<ulong, (LoggedChange Change, ulong Version)> _byTicket = [];
    private readonly Dictionary<ulong, List<StoreReadRequest>> _postponed = [];

    public static UnreadChanges Of(IActorContext context) =>
        context.Shared.Find<UnreadChanges>() ?? context.Shared.Add(new UnreadChanges());

    public static bool Asked(StoreWriteResponse done) => done.Ticket >= TicketMark;

    public bool Has(StoreKey key) => _byTicket.Count > 0 && _byTicket.ContainsKey(TicketOf(key));

    /// <param name="version">Of its object.</param>
    /// <returns>The ticket for the store.</returns>
    public ulong Add(LoggedChange change, ulong version)
    {
        ulong ticket = TicketOf(change.Key);
        _byTicket.Add(ticket, (change, version));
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
    public (LoggedChange Change, ulong Version) Remove(IActorContext context, ulong ticket)
    {
        bool isKnown = _byTicket.Remove(ticket, out (LoggedChange, ulong) written);
        Invariant.Require(isKnown, "the store replies only to requests of this actor", ticket);
        if (_postponed.Count > 0 && _postponed.Remove(ticket, out List<StoreReadRequest>? reads))
        {
            foreach (StoreReadRequest read in reads)
                context.SendToStore(read);
        }

        return written;
    }

    private static ulong TicketOf(StoreKey key) => (key.Hash >> 2) | TicketMark;
}
