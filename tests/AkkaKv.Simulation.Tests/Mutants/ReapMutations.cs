using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Replica;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Agrees that a key may be reaped, whatever the replica holds.</summary>
internal sealed class AgreesToEverything : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) => message is ReapCheckResponse done
        ? done with { Verdicts = [.. done.Verdicts.Select(_ => ReapVerdict.Agreed)] }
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
        if (message is not DeadKeysRequest check || to.Node == context.Self.Node)
            return message;
        context.Send(context.Self, new ReapCheckResponse(check.Round, to.Node, new ReapVerdict[check.Keys.Count]));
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
            context.Send(to with { Role = ActorRole.Replica }, new ReplicaForgetRequest(key, version, to));
        return null;
    }
}
