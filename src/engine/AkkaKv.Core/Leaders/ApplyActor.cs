using System.Runtime.InteropServices;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Leaders;

/// <summary>The writes of one round whose replicas are on one event loop. Those of one key are in their order.</summary>
/// <param name="Source">The node that most likely has the pages of a paged object.</param>
/// <param name="IsLate">See <see cref="ILoggedChanges.IsLate"/>.</param>
internal sealed record ApplyRequest(EntryApplier Applier, List<KeyWrite> Writes, NodeId Source, bool IsLate) : Message;

/// <summary>The store has so many writes of an <see cref="ApplyRequest"/>. Each other one had a <see cref="WriteRefused"/>.</summary>
internal sealed record ApplyResponse(EntryApplier Applier, int Merged) : Message;

/// <summary>A replica cannot merge a write now, as when the store is busy.</summary>
internal sealed record WriteRefused(EntryApplier Applier, KeyWrite Write) : Message;

/// <summary>Gives the committed writes of a node's logs to the replicas of one event loop.</summary>
/// <remarks>It starts first, and shares with the other actors of its loop what they read of the logs.</remarks>
internal sealed class ApplyActor(LogTails tails, OwnMembers members) : Actor
{
    public override void Start(IActorContext context)
    {
        context.Shared.Add(tails);
        context.Shared.Add(members);
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not ApplyRequest request)
            throw new InvariantException($"an applier does not handle {message.GetType().Name}");

        RingSnapshot? ring = context.Shared.Find<RingAdoption>()?.Ring;
        var batch = new Batch(request);
        context.Store.Prefetch<KeyWrite>(CollectionsMarshal.AsSpan(request.Writes), static write => write.Key);
        foreach ((StoreKey key, ReadOnlyMemory<byte> stored, ulong includes) in request.Writes)
        {
            SyncNeed sync = ring?.Buckets.RetentionOf(key) is null ? SyncNeed.Later : SyncNeed.Default;
            var change = new LoggedChange(key, stored, includes, batch) { Sync = sync };
            if (ring is null)
                change.End(context, ReplicaOutcome.Busy);
            else if (ring.Buckets.IsRetired(key))
                change.End(context, ReplicaOutcome.Done);
            else
                context.Deliver(new Address(context.Self.Node, ActorRole.Replica, (ulong)ring.PartitionOf(key)), change);
        }
    }

    private sealed class Batch(ApplyRequest request) : ILoggedChanges
    {
        private int _open = request.Writes.Count;
        private int _merged;

        public NodeId Source => request.Source;

        public bool IsLate => request.IsLate;

        public void OnEnded(IActorContext context, LoggedChange change, ReplicaOutcome outcome)
        {
            Invariant.Require(_open > 0, "each change of a batch ends once", change.Key);
            var host = new Address(context.Self.Node, ActorRole.Groups, 0);
            if (outcome == ReplicaOutcome.Done)
                _merged++;
            else
                context.Send(host, new WriteRefused(request.Applier, new KeyWrite(change.Key, change.Object, change.Includes)));
            if (--_open == 0 && _merged > 0)
                context.Send(host, new ApplyResponse(request.Applier, _merged));
        }
    }
}
