using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Topology;
using AkkaKv.Ids;

namespace AkkaKv.Core.Node;

/// <summary>
/// Translates between the id actors and the topology actor of a node, which do not reference each other: a lease of the
/// topology is a grant for the id actors. Hands them the clocks of the other members, which membership measures.
/// </summary>
public sealed class WorkerGrantActor : Actor
{
    private WorkerGrantRequest? _pending;

    public override void Start(IActorContext context) =>
        context.Send(new Address(context.Self.Node, ActorRole.Membership, 0), new SubscribePeerClocks(context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case WorkerGrantRequest request: OnRequest(context, request); break;
            case WorkerLeaseResponse response: OnResponse(context, response); break;
            case PeerClocksChanged changed: context.Send(IdAddresses.Snowflake(context.Self.Node), changed); break;
            case IdsRequest or IdsResponse: break; // Misdirected by a peer; ignore.
            default: throw new InvariantException($"the worker grant actor does not handle {message.GetType().Name}");
        }
    }

    // A repeated request replaces the one before: both come from the node's own id actor.
    private void OnRequest(IActorContext context, WorkerGrantRequest request)
    {
        _pending = request;
        context.Send(
            new Address(context.Self.Node, ActorRole.Topology, 0),
            new WorkerLeaseRequest(request.Ticket, context.Self) { GivesUp = request.GivesUp });
    }

    private void OnResponse(IActorContext context, WorkerLeaseResponse response)
    {
        if (_pending is not { } request || request.Ticket != response.Ticket)
            return;
        _pending = null;
        WorkerGrant? grant = response.Lease is { } lease
            ? new WorkerGrant(lease.Worker, lease.FromMillis, lease.UntilMillis, lease.StoreId)
            : null;
        context.Send(request.ReplyTo, new WorkerGrantResponse(response.Ticket, grant, response.Reason.Text));
    }
}
