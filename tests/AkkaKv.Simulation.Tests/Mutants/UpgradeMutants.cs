using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Upgrades;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Each breaks one rule of docs/internals/upgrade.md.</summary>
internal static class UpgradeMutants
{
    public static Mutant[] All =>
    [
        Of("begins the logs without a comparison", UpgradeChecker.OneStart, ActorRole.AntiEntropy, static (_, message) =>
            message is CompareStartRequest { ReplyTo.Role: ActorRole.Upgrade } start ? start with { Pairs = [] } : message),
        Of("keeps the writes of a late member", UpgradeChecker.NoLateWrite, ActorRole.Replica, static (context, message) =>
        {
            if (message is not ReplicaRevertRequest revert)
                return message;
            context.Send(revert.ReplyTo, new ReplicaMergeResponse(revert.Ticket, ReplicaOutcome.Done));
            return null;
        }),
        OfOutcome("aborts a staged transaction that has all its intents", IntentAction.Commit, IntentAction.Abort),
        OfOutcome("commits a staged transaction that lacks an intent", IntentAction.Abort, IntentAction.Commit),
        Of("never sweeps", TransferWorkload.Swept, ActorRole.Origin, static (_, message) => message is IntentDue { IsAwaited: false } ? null : message),
    ];

    /// <summary>Faults that lose copies would end the checks.</summary>
    public static SimulationOptions Scenario(SimulationOptions options) => options with
    {
        FullStop = true, Transfers = true, Refuse = true, Founded = true, Roomy = true, NoRestore = true, Faults = [FaultKind.Pause],
        Operations = 20, Changes = Occurrence.Never, Ids = Occurrence.Never,
    };

    private static Mutant OfOutcome(string name, IntentAction right, IntentAction wrong) =>
        Of(name, TransactionChecker.Serial, ActorRole.Groups, (_, message) => message is not LeaderRequests all ? message : all with
        {
            Requests = Array.ConvertAll(all.Requests, one => one.Task is IntentTask { Step: { Key.IsDecision: true } step } && step.Action == right
                ? one with { Task = new IntentTask(step with { Action = wrong }) }
                : one),
        });

    private static Mutant Of(string name, string promise, ActorRole role, Func<IActorContext, Message, Message?> change) =>
        new($"full stop: {name}", promise, Mutant.Changing(role, () => new ChangesInput(change))) { Scenario = Scenario };
}
