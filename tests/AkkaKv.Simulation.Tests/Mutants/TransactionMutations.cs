using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of transactions that seeds find. <see cref="LeaderMutants"/> has those that need a drill.</summary>
internal static class TransactionMutants
{
    public static Mutant[] All =>
    [
        Of("drops a prepare that has committed", TransactionChecker.Serial, () => ChangesInput.OfTasks(static task =>
            task is DecideTask decision ? decision with { Commits = false } : task)),
        Of("applies a prepare that has aborted", TransactionChecker.Serial, () => ChangesInput.OfTasks(static task =>
            task is DecideTask decision ? decision with { Commits = true } : task)),
        Of("commits in each group by itself", TransactionChecker.Serial, () => ChangesInput.OfTasks(static task =>
            task is CommitTask commit ? commit with { Participants = [] } : task)),
        Of("drops a part of a shared commit", TransactionChecker.Serial, () => ChangesInput.OfTasks(static task =>
            task is CommitTask { Programs.Length: > 1 } commit ? commit with { Aborts = true } : task)),
        Of("never settles", TransferWorkload.Unblocked, ChangesInput.Dropping<PrepareAbandoned>, ActorRole.Origin),
        Of("reads past a prepare", TransferWorkload.Whole, new LosesTasks<DecideTask>().AddTo(Mutant.Changing(ActorRole.Replica, () => new ReadsAtOnce()))),
        Of("deletes past the leader", DeleteDrill.Gone, () => new ChangesInput(DeleteUnordered), ActorRole.Gateway),
    ];

    private static Mutant Of(string name, string promise, Func<Mutation> make, ActorRole role = ActorRole.Groups) =>
        Of(name, promise, Mutant.Changing(role, make));

    private static Mutant Of(string name, string promise, WorldSeams seams) =>
        new($"transfers: {name}", promise, seams with { Shape = static shape => shape with { Replicas = 3 } })
        {
            Changes = Occurrence.Never,
            Scenario = options => options with { Transfers = true, Roomy = true, Founded = true, NoRestore = true, Operations = 20, Ids = Occurrence.Never },
        };

    private static Message DeleteUnordered(IActorContext context, Message message) =>
        message is GatewayDeleteRequest delete ? delete with { Options = delete.Options with { KeepsSiblings = true } } : message;
}
