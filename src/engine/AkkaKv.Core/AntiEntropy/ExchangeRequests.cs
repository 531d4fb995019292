using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>
/// The open requests of one exchange or of one epoch's work. A reply without an open request is ignored: it is late, a
/// duplicate, or forged by a peer.
/// </summary>
internal sealed class ExchangeRequests(uint exchange)
{
    private readonly Dictionary<ulong, Action<IActorContext, Message>> _open = [];
    private uint _next;

    public int Count => _open.Count;

    /// <summary>Replies received so far.</summary>
    public long Answered { get; private set; }

    /// <summary>The exchange that a ticket belongs to.</summary>
    public static uint ExchangeOf(ulong ticket) => (uint)(ticket >> 32);

    /// <summary>The ticket of a new request.</summary>
    public ulong For(Action<IActorContext, Message> answered)
    {
        ulong ticket = ((ulong)exchange << 32) | _next++;
        _open.Add(ticket, answered);
        return ticket;
    }

    /// <summary>Closes a request: its reply will be ignored.</summary>
    public void Forget(ulong ticket) => _open.Remove(ticket);

    public void Answer(IActorContext context, ulong ticket, Message answer)
    {
        if (!_open.Remove(ticket, out Action<IActorContext, Message>? answered))
            return;
        Answered++;
        answered(context, answer);
    }
}
