using Akka.Actor;

namespace AkkaKv.Host.AkkaNet.Gateway;

/// <summary>Translates for the actors of the node's own system, whose messages pass no serializer.</summary>
[Obsolete("Use AkkaKv.Node.Gateway.AkkaKvGateway.")]
public sealed class AkkaKvGateway : UntypedActor
{
    public const string ActorName = Node.Gateway.AkkaKvGateway.ActorName;

    protected override void OnReceive(object message)
    {
        if (message is not (KvGet or KvPut or KvDelete))
        {
            Unhandled(message);
            return;
        }

        IActorRef sender = Sender;
        _ = Node.Hosting.AkkaKvExtension.Of(Context.System).Gateway.Ask(Translation.ToCurrent(message))
            .PipeTo(sender, Self, Translation.ToObsolete);
    }
}
