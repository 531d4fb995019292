using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults in runs that a checker could wrongly excuse.</summary>
internal static class ScenarioMutants
{
    private const long Second = TimeSpan.TicksPerSecond;

    public static Mutant[] All =>
    [
        new("scenario: issues no ids again, beside ordered writes", IdRevival.Promise, IdMutations.Changing(_ => new NeverTrustsTheClockAgain()))
        {
            Scenario = static run => run with { Ordered = true, Transfers = true, Buckets = true, Operations = 20, Ids = Occurrence.Always },
            Changes = Occurrence.Never,
        },
        Array.Find(TransactionMutants.All, static one => one.Promise == TransferWorkload.Whole)! with
        {
            Name = "scenario: reads past a prepare while the members change",
            Changes = Occurrence.Always,
        },
        new("scenario: restores a collection as text", RestoreDrill.Promise, new WorldSeams { RestoredValue = put => put with { ContentType = null } })
        {
            Scenario = static run => run with { Formats = FormatScenario.Newest, Operations = 20 },
        },
        new("scenario: repeats commands after two disks were lost in turn", OrderChecker.Once, WithLostDisks(RepeatLateCommands))
        {
            Scenario = static run => run with { Nodes = 3, Roomy = true, Schedule = static _ => [Wipe(0, at: 0), Wipe(1, at: 8 * Second)] },
            Changes = Occurrence.Never,
            Ordered = true,
        },
        new("scenario: waits for one copy while N may change", new AcknowledgedWriteChecker().Promise, WithLostDisks(WaitForOneCopy))
        {
            Scenario = static run => run with { Resize = true, Roomy = true, Ids = Occurrence.Never, Schedule = IsolatedThenWiped },
        },
        new("scenario: acknowledges what its full memory refused", new OverlapChecker().Promise,
            Mutant.Changing(ActorRole.Replica, () => new AcknowledgesWithoutSpace()))
        {
            Scenario = static run => run with { Memory = true, Faults = [], NoRestore = true, Ids = Occurrence.Never },
            Changes = Occurrence.Never,
        },
        .. DirectoryMutants.All,
    ];

    private static PlannedFault Wipe(int node, long at) => new(node, FaultKind.Wipe, at, node, Peer: 0, Second / 10, Number: 0);

    private static PlannedFault[] IsolatedThenWiped(long ticks) =>
        [new(Index: 1, FaultKind.Partition, At: ticks / 4, Node: 0, Peer: 0, Duration: ticks / 4, Number: 1), Wipe(0, (ticks / 2) - 1)];

    private static WorldSeams WithLostDisks(Func<IActorContext, Message, Message?> change) =>
        Mutant.Changing(ActorRole.Gateway, () => new ChangesInput(change)) with
        {
            Shape = static shape => shape with { Nodes = 3, Replicas = 3, LostDisksMax = 2, IsLong = !shape.Changes },
        };

    private static Message RepeatLateCommands(IActorContext context, Message message)
    {
        if (context.Now.Ticks > 12 * Second && message is GatewayOperationRequest { Operation: CommandOperation, ReplyTo.Number: not 0 } late)
            context.Send(context.Self, late with { ReplyTo = late.ReplyTo with { Number = 0 } });
        return message;
    }

    private static Message WaitForOneCopy(IActorContext context, Message message) =>
        message is GatewayPutRequest { Options.W: null } put ? put with { Options = put.Options with { W = 1 } } : message;
}
