using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;

namespace AkkaKv.Core.Buckets;

/// <summary>Starts a coordinator for each change of buckets.</summary>
public sealed class BucketActor(GatewayOptions options) : Actor
{
    private IReadOnlySet<NodeId> _reachable = new HashSet<NodeId>();

    public override void Start(IActorContext context) =>
        context.Send(context.Self with { Role = ActorRole.Membership }, new SubscribeReachability(context.Self));

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case BucketEditRequest edit: context.Spawn(ActorRole.Request, new BucketEditCoordinator(edit, options, _reachable)); break;
            case ReachabilityChanged changed: _reachable = changed.Snapshot.Reachable; break;
            default: throw new InvariantException($"the bucket actor does not handle {message.GetType().Name}");
        }
    }
}
