using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;

namespace AkkaKv.Core.Leaders;

/// <summary>An <see cref="OwnCopyRead"/> has ended. The origin calls <paramref name="Then"/>.</summary>
/// <param name="Version">Null when the copy proves nothing.</param>
internal sealed record OwnCopyKnown(Action<IActorContext, ulong?> Then, ulong? Version) : Message;

/// <summary>Reads the version of a key on an origin's node. That is its early answer to the leader's <see cref="MajorityRead"/>.</summary>
internal sealed class OwnCopyRead(StoreKey key, Address replica, Address origin, Action<IActorContext, ulong?> then) : Actor
{
    // The replica waits for the log's tail, which must not delay the discovery of a hung leader.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(20);

    public override void Start(IActorContext context)
    {
        context.StartTimer(Patience, new Expired());
        context.Send(replica, new ReplicaReadRequest(key, Ticket: 0, context.Self) { TakesVersion = true });
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not (ReplicaReadResponse or Expired))
            return; // Reply to a different request; ignore.
        ulong? version = message is ReplicaReadResponse { Outcome: ReplicaOutcome.Done, Completeness: Completeness.Complete } read
            ? read.Digest ?? (read.Object.IsEmpty ? VersionHash.Absent : default(ulong?))
            : null;
        context.Send(origin, new OwnCopyKnown(then, version));
        context.Stop();
    }

    private sealed record Expired : Message;
}
