using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Eviction;

/// <summary>Clients have used these keys of caches. It has no response: a lost one may cost a miss. See ADR 175.</summary>
public sealed record KeysUsed(IReadOnlyList<StoreKey> Keys) : Message;

/// <summary>Brings the uses of keys to all their owners, because each of these may evict.</summary>
internal static class UseReports
{
    /// <summary>Each owner gets one message, at its first event loop. The sender does not know its other ones.</summary>
    public static void Send(IActorContext context, StoreKey[] keys, RingSnapshot ring, ReachabilitySnapshot reachability)
    {
        foreach (var ofOwner in from key in keys from owner in ring.OwnersOf(ring.PartitionOf(key)) group key by owner)
        {
            if (reachability.IsReachable(ofOwner.Key))
                context.Send(new Address(ofOwner.Key, ActorRole.Eviction, 0), new KeysUsed([.. ofOwner]));
        }
    }

    /// <summary>Notes the keys of this event loop, and passes the others on.</summary>
    public static void Receive(IActorContext context, KeysUsed used, RingSnapshot ring, int loops)
    {
        foreach (var ofLoop in used.Keys.GroupBy(key => (ulong)(ring.PartitionOf(key) % loops)))
        {
            if (ofLoop.Key != context.Self.Number)
            {
                context.Send(context.Self with { Number = ofLoop.Key }, new KeysUsed([.. ofLoop]));
                continue;
            }

            foreach (StoreKey key in ofLoop)
                context.Store.Eviction!.OnUsed(key);
        }
    }
}
