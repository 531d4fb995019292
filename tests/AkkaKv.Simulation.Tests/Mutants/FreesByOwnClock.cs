using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Frees the values that have expired by this node's clock alone.</summary>
internal sealed class FreesByOwnClock : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) => message switch
    {
        StoreDueRequest due => due with { NowMillis = context.WallNow.ToUnixTimeMilliseconds() },
        ReplicaExpireRequest expire => expire with { PassedMillis = context.WallNow.ToUnixTimeMilliseconds() },
        _ => message,
    };
}
