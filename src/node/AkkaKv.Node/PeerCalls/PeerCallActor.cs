using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;

namespace AkkaKv.Node.PeerCalls;

/// <summary>A call of this node, whose ticket is the number of its caller. Ends with a response or <see cref="PeerCallLost"/>.</summary>
internal sealed record PeerCall(NodeId Node, Message Request, TimeSpan Timeout, Address ReplyTo) : Message;

internal sealed record PeerCallLost(ulong Ticket) : Message;

/// <summary>This node has served the call of another one.</summary>
internal sealed record PeerCallServed(Address ReplyTo, Message Response) : Message;

/// <summary>Sends the calls of <see cref="NodePeers"/>, and ends those whose node is silent. The table of callers bounds them.</summary>
internal sealed class PeerCallActor(NodePeers peers) : Actor
{
    private readonly Dictionary<ulong, (PeerCall Call, TimerId Timer)> _calls = [];

    public override void Start(IActorContext context) =>
        context.Send(context.Self with { Role = ActorRole.Membership }, new SubscribeReachability(context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case PeerCall call: OnCall(context, call); break;
            case IPeerResponse response: End(context, response.Ticket, message); break;
            case PeerCallLost lost: End(context, lost.Ticket, lost); break;
            case IPeerRequest request: _ = peers.ServeAsync(request); break;
            case PeerCallServed done: context.Send(done.ReplyTo, done.Response); break;
            case ReachabilityChanged changed: OnReachability(context, changed.Snapshot); break;
            default: throw new InvariantException($"the actor of peer calls does not handle {message.GetType().Name}");
        }
    }

    private void OnCall(IActorContext context, PeerCall call)
    {
        var lost = new PeerCallLost(call.ReplyTo.Number);
        if (!peers.Reaches(call.Node))
        {
            context.Send(call.ReplyTo, lost);
            return;
        }

        _calls.Add(lost.Ticket, (call, context.StartTimer(call.Timeout, lost)));
        context.Send(context.Self with { Node = call.Node }, call.Request);
    }

    private void OnReachability(IActorContext context, ReachabilitySnapshot snapshot)
    {
        peers.Adopt(snapshot);
        foreach (ulong ticket in _calls.Keys.Where(ticket => !snapshot.IsReachable(_calls[ticket].Call.Node)).ToArray())
            End(context, ticket, new PeerCallLost(ticket));
    }

    private void End(IActorContext context, ulong ticket, Message reply)
    {
        if (!_calls.Remove(ticket, out (PeerCall Call, TimerId Timer) open))
            return;
        context.CancelTimer(open.Timer);
        context.Send(open.Call.ReplyTo, reply);
    }
}
