using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Reaping.Legacy;
using AkkaKv.Core.Replica;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Agrees that a key may be reaped, whatever the replica holds.</summary>
internal sealed class AgreesToEverything : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) => message is ReapCheckResponse done
        ? done with { View = 1, Verdicts = [.. done.Verdicts.Select(_ => ReapVerdict.Agreed)] }
        : message;
}

/// <summary>
/// Asks only itself whether a key may be reaped, and answers for all other members, unreachable ones included.
/// </summary>
internal class AsksNoOtherMember(IReadOnlyList<NodeId> members) : Mutation
{
    public override Message? In(IActorContext context, Message message) => message is ReachabilityChanged changed
        ? new ReachabilityChanged(changed.Snapshot with { Reachable = members.ToHashSet() })
        : message;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        ReapCheckResponse? forged = message switch
        {
            DeadKeysRequest check => new(check.Round, to.Node, View: 0, new ReapVerdict[check.Keys.Count]),
            ReapCheckRequest check => new(check.Round, to.Node, View: 1, new ReapVerdict[check.Keys.Count]),
            _ => null,
        };
        if (forged is null || to.Node == context.Self.Node)
            return message;
        context.Send(context.Self, forged);
        return null;
    }
}

/// <summary>Announces no agreement either, so only the removal itself shows the fault.</summary>
internal sealed class ReapsAlone(IReadOnlyList<NodeId> members) : AsksNoOtherMember(members)
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not DeadKeysAgreed agreed)
            return base.Out(context, to, message);
        foreach ((StoreKey key, ulong version) in to.Node == context.Self.Node ? agreed.Keys : [])
            context.Send(to with { Role = ActorRole.Replica }, new ReplicaForgetRequest(key, version, to) { IsVersionHash = true });
        return null;
    }
}
