using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.PublishSubscribe.Serialization;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Serialization;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>The requirements of a client on its actor system.</summary>
internal static class SystemRequirements
{
    /// <exception cref="InvalidOperationException">The actor system lacks a setting.</exception>
    public static void Check(ActorSystem system)
    {
        if (!((ExtendedActorSystem)system).Provider.DefaultAddress.HasGlobalScope)
        {
            throw new InvalidOperationException(
                $"The cluster client needs a remote transport; {system.Name} has none. Set akka.actor.provider to remote or cluster.");
        }

        Akka.Serialization.Serialization serialization = system.Serialization;
        bool isBound = serialization.FindSerializerForType(typeof(IKvMessage)) is KvSerializer
            && serialization.FindSerializerForType(typeof(Send)) is DistributedPubSubMessageSerializer;
        if (!isBound)
        {
            throw new InvalidOperationException(
                $"The cluster client needs its serializers; {system.Name} was started without them. "
                + $"Start it with {nameof(AkkaKvClusterClient)}.{nameof(AkkaKvClusterClient.Config)} as a fallback of its settings.");
        }
    }
}
