using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Eviction;

/// <param name="Rank">Of this node, in the partitions of the keys.</param>
internal sealed record EvictionEnded(int Rank, TrackedSize Size) : Message
{
    /// <summary>No delete has succeeded.</summary>
    public bool HasFailed { get; init; }
}

/// <summary>Deletes some keys as a client would, and puts those that remain back into the order of use.</summary>
/// <param name="evictor">Its number is the event loop.</param>
internal sealed class EvictionCoordinator(List<StoreKey> keys, GroupMap groups, EvictionEnded ended, Address evictor) : Actor
{
    // The other owners may commit a delete before this node has stored it. Its key must not count again meanwhile.
    private static readonly TimeSpan OwnCopyPatience = TimeSpan.FromSeconds(1);

    private int _open = keys.Count;
    private int _gone;

    public override void Start(IActorContext context)
    {
        Address gateway = evictor with { Role = ActorRole.Gateway };
        ILookup<bool, StoreKey> byOrder = keys.ToLookup(static key => RedisDatabases.TakesCommands(key.Bucket));
        foreach (StoreKey key in byOrder[false])
            context.Spawn(ActorRole.Request, new SiblingEvictionCoordinator(new EntryKey(key.Bucket, key.Name), gateway, context.Self));
        foreach (var run in byOrder[true].GroupBy(key => (key.Bucket, groups.Of(key).Name)))
            context.Spawn(ActorRole.Request, new OrderedEvictionCoordinator([.. run], gateway, context.Self));
        if (_open == 0)
            End(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case KeysGone gone: OnAnswered(context, gone.Keys, gone); break;
            case PutResponse { Result.IsSuccess: true }: OnAnswered(context, 1, new KeysGone(1, Deleted: 1)); break;
            case PutResponse or SiblingsKept: OnAnswered(context, 1, new KeysGone(0, Deleted: 0)); break;
            case PutBackDue: PutBack(context); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void OnAnswered(IActorContext context, int answered, KeysGone gone)
    {
        context.Count(Counter.KeysEvicted, gone.Deleted);
        (_open, _gone) = (_open - answered, _gone + gone.Keys);
        if (_open == 0)
            End(context);
    }

    private void End(IActorContext context)
    {
        // A delete that has failed may still take effect, so the caches of clients drop its key too.
        foreach (StoreKey key in keys)
            context.Send(new Address(evictor.Node, ActorRole.Replica, (ulong)groups.Ring.PartitionOf(key)), new KeyEvicted(key));
        context.Send(evictor, ended with { HasFailed = _gone == 0 && keys.Count > 0 });
        if (_gone == keys.Count)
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
