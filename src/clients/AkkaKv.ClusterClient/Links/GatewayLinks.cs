using Akka.Actor;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Links;

/// <summary>The part of a gateway actor that names its address to clients, and keeps a <see cref="GatewayEnd"/> for each.</summary>
/// <remarks>A client need not know that its end was stopped, or that the node has restarted: its next frame makes a new one.</remarks>
internal sealed class GatewayLinks(IActorContext context, ILinkHost host)
{
    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(1);

    private readonly Dictionary<IActorRef, IActorRef> _ends = [];
    private readonly HashSet<IActorRef> _active = [];

    /// <returns>False for a message that is not about links.</returns>
    public bool TryTake(object message)
    {
        switch (message)
        {
            case KvLinkRequest:
                Address own = ((ExtendedActorSystem)context.System).Provider.DefaultAddress;
                context.Sender.Tell(new KvLinkResponse(context.Self.Path.ToStringWithAddress(own), FrameSize.Of(context.System)));
                return true;
            case KvFrame frame:
                EndOf(context.Sender, frame.FrameBytesMax).Forward(frame);
                return true;
            case IdleDue due:
                OnIdleDue(due);
                return true;
            default:
                return false;
        }
    }

    private IActorRef EndOf(IActorRef client, int frameBytesMax)
    {
        _active.Add(client);
        if (_ends.TryGetValue(client, out IActorRef? end))
            return end;
        context.System.Scheduler.ScheduleTellOnce(IdleMax, context.Self, new IdleDue(client), context.Self);
        return _ends[client] = context.ActorOf(Props.Create(() => new GatewayEnd(host, client, frameBytesMax)));
    }

    private void OnIdleDue(IdleDue due)
    {
        if (_active.Remove(due.Client))
            context.System.Scheduler.ScheduleTellOnce(IdleMax, context.Self, due, context.Self);
        else if (_ends.Remove(due.Client, out IActorRef? end))
            end.Tell(new RetireLink());
    }

    private sealed record IdleDue(IActorRef Client) : INoSerializationVerificationNeeded;
}
