using Akka.Actor;
using Akka.Event;
using AkkaKv.Node.Gateway;

namespace AkkaKv.Node.Sharding;

/// <summary>
/// Answers the requests that Akka's sharding drops while it moves a shard, so that no sender waits in vain. Akka publishes each dropped
/// message as a dead letter. No entity has received it, so it is carried out at most once.
/// </summary>
internal sealed class DroppedRequests(KvRequestHandler handler, IActorRef region) : UntypedActor
{
    public const string ActorName = "akkakv-dropped-requests";

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AllDeadLetters));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        if (message is not AllDeadLetters letter)
            return;
        bool isOfRegion = IsOfRegion(letter);
        // The region itself sends a letter about each message that it drops.
        while (letter.Message is AllDeadLetters inner)
        {
            letter = inner;
            isOfRegion |= IsOfRegion(letter);
        }

        if (isOfRegion)
            handler.TryAnswer(letter.Message, letter.Sender, Self);
    }

    private bool IsOfRegion(AllDeadLetters letter) => IsOfRegion(letter.Sender) || IsOfRegion(letter.Recipient);

    // The region, its shards and their entities.
    private bool IsOfRegion(IActorRef? actor)
    {
        for (ActorPath? path = actor?.Path; path is { Depth: > 0 }; path = path.Parent)
        {
            if (path.Equals(region.Path))
                return true;
        }

        return false;
    }
}
