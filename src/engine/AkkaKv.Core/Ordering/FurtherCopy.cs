using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Brings a committed write to an owner that only a bucket's larger N has. It never votes. See ADR 102.</summary>
/// <remarks>Anti-entropy does not cover that owner, so it gets a hint unless it confirms its copy.</remarks>
internal sealed class FurtherCopy(PartitionView view, Address order, StoreKey key, ReadOnlyMemory<byte> bytes, NodeId owner) : Actor
{
    public static void SendAll(IActorContext context, PartitionView view, StoreKey key, ReadOnlyMemory<byte> bytes)
    {
        if (view.Gateway.Buckets.GetValueOrDefault(key.Bucket)?.N is not { } n || n <= view.Ring.ReplicaCount)
            return;
        var owners = JointOwners.Of(view.Ring, (int)context.Self.Number, n);
        for (int rank = 0; rank < owners.Count; rank++)
        {
            if (view.Owners.RankOf(owners[rank]) < 0)
                context.Spawn(ActorRole.Request, new FurtherCopy(view, context.Self, key, bytes, owners[rank]));
        }
    }

    public override void Start(IActorContext context)
    {
        if (!view.Reachability.IsReachable(owner))
        {
            LeaveHint(context);
            return;
        }

        context.StartTimer(view.Gateway.Timeout, new Overdue());
        var replica = new Address(owner, ActorRole.Replica, order.Number);
        context.Send(replica, new ReplicaMergeRequest(key, bytes, 0, context.Self, view.Ring.Epoch));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaMergeResponse { Outcome: ReplicaOutcome.Done }: context.Stop(); break;
            case ReplicaMergeResponse or Overdue: LeaveHint(context); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void LeaveHint(IActorContext context)
    {
        var hint = new HintStoreRequest(owner, key, ObjectHead.WithoutEdit(bytes), 0, order);
        context.Send(order with { Role = ActorRole.Hints }, hint.Under(view.Ring, view.Gateway.Buckets[key.Bucket].N!.Value));
        context.Stop();
    }

    private sealed record Overdue : Message;
}
