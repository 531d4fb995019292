using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Links;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Streams;

namespace AkkaKv.Node.Gateway;

/// <summary>
/// Answers requests of actors: of this system, of others, and of programs outside through the cluster client. Each request is
/// answered to its sender. Those of one sender for one key run in their order.
/// </summary>
public sealed class AkkaKvGateway : UntypedActor
{
    /// <summary>Its path is <c>/user/akkakv-gateway</c>.</summary>
    public const string ActorName = "akkakv-gateway";

    private readonly KvRequestHandler _handler;
    private readonly GatewayLinks _links;
    private readonly IActorRef _subscriptions;

    /// <param name="node">The node's API.</param>
    /// <param name="cluster">The name of AkkaKv's cluster.</param>
    /// <param name="self">The node's description of itself as a member.</param>
    public AkkaKvGateway(IAkkaKvNode node, string cluster, ClusterMember self)
    {
        _handler = new KvRequestHandler(node, cluster, self);
        _links = new GatewayLinks(Context, new LinkHost(node, _handler));
        _subscriptions = Context.ActorOf(Props.Create(() => new KvSubscriptionActor(node)), "subscriptions");
    }

    /// <summary>Sends a request to the gateway of another member.</summary>
    /// <returns>Null when the member has no gateway, or when the response does not arrive in time.</returns>
    internal static async Task<T?> AskAsync<T>(ActorSystem system, Address member, IKvMessage request, TimeSpan timeout)
        where T : class, IKvMessage
    {
        try
        {
            return await system.ActorSelection(new RootActorPath(member) / "user" / ActorName).Ask<T>(request, timeout);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        if (message is KvSubscribe or KvUnsubscribe)
            _subscriptions.Forward(message);
        else if (!_links.TryTake(message) && !_handler.TryAnswer(message, Sender, Self))
            Unhandled(message);
    }
}
