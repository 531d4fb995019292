using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>A gateway's answers to the nodes that look for an owner to coordinate a write. See ADR 7.</summary>
internal sealed class WriteOffers
{
    private static readonly TimeSpan DrainDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>The node stops soon.</summary>
    public bool IsDraining { get; private set; }

    /// <param name="ring">Null while the gateway takes no request.</param>
    public static void Accept(IActorContext context, GatewayOfferRequest offer, RingSnapshot? ring)
    {
        if (ring is not null)
            context.Send(offer.ReplyTo, new GatewayOfferResponse(offer.Ticket));
    }

    /// <summary>A node that stops soon lets the other owners accept first. It may be the only one, so it still accepts.</summary>
    public void OnOffer(IActorContext context, GatewayOfferRequest offer, RingSnapshot? ring)
    {
        if (IsDraining)
            context.StartTimer(DrainDelay, new OfferDue(offer));
        else
            Accept(context, offer, ring);
    }

    public void OnDrain(IActorContext context, GatewayDrainRequest drain, int underWay)
    {
        IsDraining = true;
        context.Send(drain.ReplyTo, new GatewayDrainResponse(underWay));
    }
}
