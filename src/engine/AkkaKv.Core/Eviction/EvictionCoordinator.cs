using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Eviction;

/// <param name="Rank">Of this node, in the partitions of the keys.</param>
internal sealed record EvictionEnded(int Rank, TrackedSize Size) : Message
{
    /// <summary>No delete has succeeded.</summary>
    public bool HasFailed { get; init; }
}

/// <summary>Deletes some keys as a client would, and puts those that remain back into the order of use.</summary>
/// <param name="evictor">Its number is the event loop.</param>
internal sealed class EvictionCoordinator(List<StoreKey> keys, RingSnapshot ring, EvictionEnded ended, Address evictor) : Actor
{
    private static readonly RequestOptions AsCommand = new() { WithoutContext = true };

    // The other owners may commit a delete before this node has stored it. Its key must not count again meanwhile.
    private static readonly TimeSpan OwnCopyPatience = TimeSpan.FromSeconds(1);

    private int _open = keys.Count;
    private int _deleted;

    public override void Start(IActorContext context)
    {
        Address gateway = evictor with { Role = ActorRole.Gateway };
        foreach (StoreKey key in keys)
        {
            // The leader orders the writes of these buckets, so its delete follows all of them without a read.
            var name = new EntryKey(key.Bucket, key.Name);
            if (RedisDatabases.TakesCommands(name.Bucket))
                context.Send(gateway, new GatewayDeleteRequest(name, Context: null, AsCommand, context.Self, key));
            else
                context.Spawn(ActorRole.Request, new SiblingEvictionCoordinator(name, gateway, context.Self));
        }

        if (_open == 0)
            End(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case PutResponse done: OnAnswered(context, done.Result.IsSuccess); break;
            case SiblingsKept: OnAnswered(context, isDeleted: false); break;
            case PutBackDue: PutBack(context); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void OnAnswered(IActorContext context, bool isDeleted)
    {
        _deleted += isDeleted ? 1 : 0;
        if (--_open == 0)
            End(context);
    }

    private void End(IActorContext context)
    {
        // A delete that has failed may still take effect, so the caches of clients drop its key too.
        foreach (StoreKey key in keys)
            context.Send(evictor with { Role = ActorRole.Replica, Number = (ulong)ring.PartitionOf(key) }, new KeyEvicted(key));
        context.Count(Counter.KeysEvicted, _deleted);
        context.Send(evictor, ended with { HasFailed = _deleted == 0 && keys.Count > 0 });
        if (_deleted == keys.Count)
            context.StartTimer(OwnCopyPatience, new PutBackDue());
        else
            PutBack(context);
    }

    private void PutBack(IActorContext context)
    {
        keys.ForEach(context.Store.Eviction!.PutBack);
        context.Stop();
    }

    private sealed record PutBackDue : Message;
}
