using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class HistoryMutants
{
    public static Mutant[] All =>
    [
        Of("passes keys without reading them", CopyChecker.Equal, ActorRole.History, static message =>
            message is StoreLogResponse { Part: { Mark.IsAtEnd: true } part } done ? done with { Part = part with { Keys = [] } } : message),
        Of("takes every log for one that has gone back", CopyChecker.Resumes, ActorRole.History, static message =>
            message is StoreLogResponse { Part: { } part } done ? done with { Part = part with { IsRewound = true } } : message),
        Of("reaps deleted keys within the history", CopyChecker.Equal, ActorRole.Reaper, WithoutHistories) with
        {
            Scenario = options => ScenarioOf(options) with { Churn = true, Operations = 150 },
        },
        Of("logs no expiry without a marker", CopyChecker.Equal, ActorRole.Replica, WithoutHistories),
        Of("asks a tag for the changes after its next write", CopyChecker.Equal, ActorRole.Gateway, SkippingNextWrite),
        Of("takes the cluster for one with the previous release", CopyChecker.SeesKeys, ActorRole.History, static message =>
            message is RingChanged { Ring: var ring } changed
                ? changed with { Ring = RingSnapshot.Of(ring.Topology with { Formats = FormatLevels.Previous }, ring) }
                : message),
        new("history: delivers a state that a majority lacks", CopyChecker.NeverBack,
            Mutant.Changing(ActorRole.Replica, static () => new DropsWriteBacks()))
        {
            Scenario = ScenarioOf,
        },
    ];

    private static Mutant Of(string name, string promise, ActorRole role, Func<Message, Message> change) =>
        new($"history: {name}", promise, Mutant.Changing(role, () => new ChangesInput((_, message) => change(message))))
        {
            Scenario = ScenarioOf,
        };

    // Faults that lose copies would end the checks.
    private static SimulationOptions ScenarioOf(SimulationOptions options) => options with
    {
        History = true, Refuse = true, Founded = true, NoRestore = true, Faults = [FaultKind.Partition], Operations = 20,
        Changes = Occurrence.Never, Ids = Occurrence.Never, Formats = FormatScenario.Newest,
    };

    private static Message SkippingNextWrite(Message message)
    {
        if (message is not GatewayStrongRequest { Request.Steps: [var step] } read || TagChanges.Of(step.Part) is not { Since: > 0 } asked)
            return message;
        StrongStep later = step with { Part = (asked with { Since = asked.Since + 1 }).ToQuery() };
        return read with { Request = read.Request with { Steps = [later] } };
    }

    private static Message WithoutHistories(Message message)
    {
        if (message is not RingChanged { Ring: { Buckets: { HasHistories: true } known } ring } changed)
            return message;
        var plain = new BucketCatalog(known.Epoch, known.ChangeId, [.. known.Entries.Select(static one => one with { Settings = null })]);
        return changed with { Ring = RingSnapshot.Of(ring.Topology with { Buckets = plain }, ring) };
    }
}

/// <summary>Acknowledges the copies that reads send to the bucket with a history, and does not store them.</summary>
internal sealed class DropsWriteBacks : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not ReplicaMergeRequest { Key.Bucket: "history", ReplyTo.Role: ActorRole.Request, Includes: 0 } merge)
            return message;
        context.Send(merge.ReplyTo, new ReplicaMergeResponse(merge.Ticket, ReplicaOutcome.Done));
        return null;
    }
}
