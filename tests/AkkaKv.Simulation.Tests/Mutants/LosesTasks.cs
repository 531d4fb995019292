using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Loses half of the tasks of one kind, which their origins send again. That alone breaks no promise, but widens a race.</summary>
internal sealed class LosesTasks<TTask> : Mutation
    where TTask : LeaderTask
{
    public WorldSeams AddTo(WorldSeams seams) => seams with
    {
        ActorPlans = options => [.. seams.ActorPlans(options)
            .Select(plan => plan.Role == ActorRole.Groups ? plan with { Make = () => new MutantActor(plan.Make(), this) } : plan)],
    };

    public override Message? In(IActorContext context, Message message) => message is LeaderRequests batch
        ? batch with { Requests = Array.FindAll(batch.Requests, one => one.Task is not TTask || context.Random.Next(2) == 0) }
        : message;
}
