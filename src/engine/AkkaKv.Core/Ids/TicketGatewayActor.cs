using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>
/// Forwards the ticket requests of this node's clients to the ticket server, and to the other server of the pair when it is
/// silent. The tickets of a lost response are lost; no ticket is issued twice.
/// </summary>
public sealed class TicketGatewayActor(IdOptions options) : Actor
{
    /// <summary>For how long a server that was silent is asked second.</summary>
    private static readonly TimeSpan Avoided = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<ulong, Inquiry> _inquiries = [];
    private ulong _nextTicket = 1;
    private int _first;
    private TimeSpan _firstUntil;

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case IdsRequest ask: OnAsk(context, ask); break;
            case IdsResponse told: OnTold(context, told); break;
            case TicketLate late: OnLate(context, late); break;
            default: throw new InvariantException($"A ticket gateway does not handle {message.GetType().Name}");
        }
    }

    private void OnAsk(IActorContext context, IdsRequest ask)
    {
        if (RefusalOf(context, ask) is { } refusal)
        {
            context.Send(ask.ReplyTo, new IdsResponse(ask.Ticket, [], refusal));
            return;
        }

        if (_first != 0 && context.Now >= _firstUntil)
            _first = 0;
        var inquiry = new Inquiry(ask) { Server = _first };
        _inquiries.Add(_nextTicket, inquiry);
        Inquire(context, _nextTicket++, inquiry);
    }

    private void Inquire(IActorContext context, ulong ticket, Inquiry inquiry)
    {
        inquiry.Attempts++;
        context.Send(IdAddresses.Tickets(options.TicketNodes[inquiry.Server]), new IdsRequest(inquiry.Ask.Count, ticket, context.Self));
        context.StartTimer(options.TicketPatience, new TicketLate(ticket, inquiry.Attempts));
    }

    private void OnTold(IActorContext context, IdsResponse told)
    {
        if (!_inquiries.TryGetValue(told.Ticket, out Inquiry? inquiry))
            return;
        if (told.Refusal is { } refusal)
            TryOther(context, told.Ticket, inquiry, refusal);
        else if (told.Ranges.Sum(static range => (long)range.Count) != inquiry.Ask.Count)
            TryOther(context, told.Ticket, inquiry, Silent()); // A response with another count is treated as silence.
        else
            End(context, told.Ticket, inquiry, told.Ranges, null);
    }

    private void OnLate(IActorContext context, TicketLate late)
    {
        if (!_inquiries.TryGetValue(late.Ticket, out Inquiry? inquiry) || inquiry.Attempts != late.Attempt)
            return;
        TryOther(context, late.Ticket, inquiry, Silent());
    }

    private void TryOther(IActorContext context, ulong ticket, Inquiry inquiry, IdRefusal refusal)
    {
        if (inquiry.Attempts >= options.TicketNodes.Count)
        {
            End(context, ticket, inquiry, [], refusal);
            return;
        }

        inquiry.Server = (inquiry.Server + 1) % options.TicketNodes.Count;
        _first = inquiry.Server;
        _firstUntil = context.Now + Avoided;
        Inquire(context, ticket, inquiry);
    }

    private void End(IActorContext context, ulong ticket, Inquiry inquiry, IReadOnlyList<IdRange> ranges, IdRefusal? refusal)
    {
        _inquiries.Remove(ticket);
        context.Send(inquiry.Ask.ReplyTo, new IdsResponse(inquiry.Ask.Ticket, ranges, refusal));
    }

    private IdRefusal? RefusalOf(IActorContext context, IdsRequest ask)
    {
        if (ask.Count is < 1 or > IdOptions.CountMax)
            return IdErrors.Count(ask.Count, IdOptions.CountMax);
        if (options.TicketNodes.Count == 0)
            return IdErrors.NoTicketServer();
        return _inquiries.Count >= options.WaitingMax ? IdErrors.Busy(context.Self.Node.ToString(), options.WaitingMax) : null;
    }

    private IdRefusal Silent() =>
        IdErrors.TicketServersSilent(options.TicketNodes.Select(node => node.Name), options.TicketPatience);

    private sealed class Inquiry(IdsRequest ask)
    {
        public IdsRequest Ask { get; } = ask;

        public int Server { get; set; }

        public int Attempts { get; set; }
    }

    private sealed record TicketLate(ulong Ticket, int Attempt) : Message;
}
