using AkkaKv.Core.Kernel;
using AkkaKv.Core.Legacy;
using AkkaKv.Core.Membership;

namespace AkkaKv.Node.Legacy;

/// <summary>A call of this node. Answered by <see cref="RelayResponse"/> or <see cref="RelayLost"/>.</summary>
internal sealed record RelayCallRequest(NodeId Node, ReadOnlyMemory<byte> Payload, TimeSpan Timeout, Address ReplyTo) : Message;

/// <summary>A call was sent, and its response did not arrive.</summary>
internal sealed record RelayLost(ulong Ticket) : Message;

/// <summary>This node has served the call of another one.</summary>
internal sealed record RelayServed(Address ReplyTo, ulong Ticket, ReadOnlyMemory<byte> Payload) : Message;

/// <summary>Sends the calls of a <see cref="NodeRelay"/>, and ends those whose node is silent. The table of callers bounds them.</summary>
/// <remarks>
/// A node that wakes from a pause must not serve a call that its sender has given up: an old SET would replace newer ones. So a call
/// must start by a time of the receiver's clock, and the sender reports it lost only after that time.
/// </remarks>
internal sealed class RelayActor(Action<RelayRequest> serve, Action<RelayedPull> pull) : Actor
{
    private readonly Dictionary<ulong, Call> _calls = [];

    // From the last response of each node. Its time in transit makes the offset too small, which is the safe side.
    private readonly Dictionary<NodeId, long> _clockOffsets = [];
    private ReachabilitySnapshot? _reachability;

    public override void Start(IActorContext context) =>
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribeReachability(context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RelayCallRequest call: OnCall(context, call); break;
            case RelayedPull wanted: pull(wanted); break;
            case RelayResponse response: OnResponse(context, response); break;
            case RelayLost lost: OnLost(context, lost); break;
            case RelayRequest request: OnRequest(context, request); break;
            case RelayServed done: context.Send(done.ReplyTo, new RelayResponse(done.Ticket, done.Payload, context.Now.Ticks)); break;
            case ReachabilityChanged changed: OnReachability(context, changed.Snapshot); break;
            default: throw new InvariantException($"a relay does not handle {message.GetType().Name}");
        }
    }

    private static TimeSpan LifetimeOf(ReadOnlyMemory<byte> payload) => TimeSpan.FromSeconds(1 + (payload.Length >> 20));

    private void OnCall(IActorContext context, RelayCallRequest request)
    {
        var call = new Call(request);
        _calls.Add(call.Ticket, call);
        call.Timer = context.StartTimer(request.Timeout, new RelayLost(call.Ticket));
        Send(context, call);
    }

    private void Send(IActorContext context, Call call)
    {
        (NodeId node, ReadOnlyMemory<byte> payload, _, _) = call.Request;
        if (_reachability?.IsReachable(node) is not true)
        {
            End(context, call, new RelayResponse(call.Ticket, default, context.Now.Ticks));
            return;
        }

        call.StartBy = context.Now + LifetimeOf(payload);
        long startBy = _clockOffsets.TryGetValue(node, out long offset) ? call.StartBy.Ticks + offset : 0;
        context.Send(context.Self with { Node = node }, new RelayRequest(payload, startBy, call.Ticket, context.Self));
    }

    // A time too far ahead is by the clock of this node's former process.
    private void OnRequest(IActorContext context, RelayRequest request)
    {
        long now = context.Now.Ticks;
        if (now < request.StartByTicks && request.StartByTicks <= now + (2 * LifetimeOf(request.Payload).Ticks))
            serve(request);
        else
            context.Send(request.ReplyTo, new RelayResponse(request.Ticket, default, now, WasLate: true));
    }

    private void OnResponse(IActorContext context, RelayResponse response)
    {
        if (!_calls.TryGetValue(response.Ticket, out Call? call))
            return;
        _clockOffsets[call.Request.Node] = response.NowTicks - context.Now.Ticks;
        if (!response.WasLate)
            End(context, call, response);
        else if (call.IsEnding)
            End(context, call, new RelayLost(call.Ticket));
        else
            Send(context, call);
    }

    private void OnLost(IActorContext context, RelayLost lost)
    {
        if (!_calls.TryGetValue(lost.Ticket, out Call? call))
            return;
        call.IsEnding = true;
        context.CancelTimer(call.Timer);
        if (context.Now < call.StartBy)
            call.Timer = context.StartTimer(call.StartBy - context.Now, lost);
        else
            End(context, call, lost);
    }

    private void OnReachability(IActorContext context, ReachabilitySnapshot snapshot)
    {
        _reachability = snapshot;
        _clockOffsets.Clear();
        foreach (Call call in _calls.Values.Where(call => !snapshot.IsReachable(call.Request.Node)).ToArray())
            OnLost(context, new RelayLost(call.Ticket));
    }

    private void End(IActorContext context, Call call, Message reply)
    {
        _calls.Remove(call.Ticket);
        context.CancelTimer(call.Timer);
        context.Send(call.Request.ReplyTo, reply);
    }

    private sealed class Call(RelayCallRequest request)
    {
        public RelayCallRequest Request => request;

        /// <summary>The number of a caller is not used again, not even by the next process.</summary>
        public ulong Ticket => request.ReplyTo.Number;

        public TimerId Timer { get; set; }

        /// <summary>By this node's clock.</summary>
        public TimeSpan StartBy { get; set; }

        /// <summary>The call is not sent again, and ends at <see cref="StartBy"/>.</summary>
        public bool IsEnding { get; set; }
    }
}
