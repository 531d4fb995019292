using Akka.Actor;
using AkkaKv.Node.Gateway;

namespace AkkaKv.Node.Sharding;

/// <summary>
/// The entity of one partition: answers requests for its keys, which this node coordinates because it is an owner of them. Runs on
/// the event loop of the partition's replica, so a request stays on its thread.
/// </summary>
/// <remarks>
/// While shards move, an entity may be on a node that is not an owner. It still answers, because its gateway forwards the write to an
/// owner, as it does for any client.
/// </remarks>
internal sealed class ReplicaEntity(KvRequestHandler handler, EntityTable entities, int? partition) : UntypedActor
{
    protected override void PreStart() => Note(isHere: true);

    protected override void PostStop() => Note(isHere: false);

    protected override void OnReceive(object message)
    {
        if (!handler.TryAnswer(message, Sender, Self))
            Unhandled(message);
    }

    private void Note(bool isHere)
    {
        if (partition is { } known)
            entities.Set(known, isHere);
    }
}
