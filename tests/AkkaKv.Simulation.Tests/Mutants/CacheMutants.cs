using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class CacheMutants
{
    public static Mutant[] All =>
    [
        Of("drops its own copy", EvictionChecker.NoOlderValue,
            Mutant.Changing(ActorRole.Eviction, () => new Unchanged(), _ => new DropsOwnCopy())),
        Of("never evicts", CacheWorkload.Bounded, Mutant.Changing(ActorRole.Eviction, () => new ChangesInput(static (_, _) => null))),
    ];

    // Faults that lose copies would end the checks.
    private static Mutant Of(string name, string promise, WorldSeams seams) => new($"caches: {name}", promise, seams)
    {
        Scenario = options => options with
        {
            Caches = true, Refuse = true, Founded = true, NoRestore = true, Faults = [FaultKind.Partition], Operations = 100,
            Changes = Occurrence.Never, Ids = Occurrence.Never, Formats = FormatScenario.Newest,
        },
    };
}

/// <summary>Removes the record from this node's store, in place of a command's delete.</summary>
internal sealed class DropsOwnCopy : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not GatewayRunRequest { Hashed: { } key })
            return message;
        context.Send(new Address(context.Self.Node, ActorRole.Store, 0), new StoreRemoveRequest(key, Ticket: 0, context.Self));
        return null;
    }

    public override Message? In(IActorContext context, Message message) =>
        message is StoreWriteResponse ? new GatewayRunResponse([OperationResult.Nothing]) : message;
}
