using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// Holds a forwarded write whose sender has a newer ring than this gateway, until the gateway has that ring too: this node may
/// be an owner by it. While the write waits, nothing is stored.
/// </summary>
/// <param name="gateway">The gateway that receives the write again, and the <see cref="RequestEnded"/>.</param>
/// <param name="epoch">The epoch of the gateway's ring.</param>
public sealed class LateRingCoordinator(GatewayForwardedPutRequest put, Address gateway, long epoch) : Actor
{
    // The sender must receive the refusal before it considers the write lost.
    private const int MarginMillis = 20;

    private TimeSpan _startedAt;
    private TimerId _deadline;

    public override void Start(IActorContext context)
    {
        _startedAt = context.Now;
        int patience = Math.Max(0, put.TimeLeftMillis - MarginMillis);
        _deadline = context.StartTimer(TimeSpan.FromMilliseconds(patience), new CoordinatorTimeout(CoordinationPhase.Gathering));
        context.Send(gateway, new RingNewer(Math.Max(put.Epoch, put.Key.Generation) - 1, put.ReplyTo.Node, context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RingChanged: Finish(context, gateway, put with { TimeLeftMillis = LeftMillis(context) }); break;
            case CoordinatorTimeout: Finish(context, put.ReplyTo, Refusal(context)); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private int LeftMillis(IActorContext context) =>
        Math.Max(0, put.TimeLeftMillis - (int)(context.Now - _startedAt).TotalMilliseconds);

    private void Finish(IActorContext context, Address to, Message last)
    {
        context.Send(to, last);
        context.CancelTimer(_deadline);
        context.Send(gateway, new RequestEnded(RequestKind.Forward, null, epoch));
        context.Stop();
    }

    private PutResponse Refusal(IActorContext context) =>
        new(QuorumErrors.PassedToOlderRing(context.Self.Node.Name), put.Ticket);
}
