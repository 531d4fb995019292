using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Faults of the backlog and of the removal of dead keys.</summary>
internal static class ChurnMutants
{
    public static IReadOnlyList<Mutant> All { get; } =
    [
        Of("merges a returning member without the backlog", new DeletedKeyChecker().Promise,
            Mutant.Changing(ActorRole.Replica, () => new IgnoresTheBacklog())),
        Of("overlooks an old value in a third node's hint", ReapChecker.Promise, Agreeing(ReapVerdict.Hinted)),
        Of("overlooks a member's old value", ReapChecker.Promise, Agreeing(ReapVerdict.Differs)),
        Of("lets an old delete remove a key that was created again", new AcknowledgedWriteChecker().Promise,
            Mutant.Changing(ActorRole.Reaper, () => new RemovesAnyVersion())),
    ];

    private static Mutant Of(string name, string promise, WorldSeams seams) => new($"churn: {name}", promise, seams)
    {
        Changes = Occurrence.Never,
        Scenario = run => run with
        {
            Churn = true, Founded = true, NoRestore = true, Operations = 300, Ids = Occurrence.Never, Formats = FormatScenario.Newest,
        },
    };

    private static WorldSeams Agreeing(ReapVerdict overlooked) => Mutant.Changing(ActorRole.Reaper, () => new Unchanged(), _ => new ChangesInput(
        (_, message) => message is ReapCheckResponse done
            ? done with { Verdicts = [.. done.Verdicts.Select(verdict => verdict == overlooked ? ReapVerdict.Agreed : verdict)] }
            : message));

    /// <summary>Takes a key for absent once it has been dead for long enough to be on the disk.</summary>
    private sealed class IgnoresTheBacklog : Mutation
    {
        public override Message? Out(IActorContext context, Address to, Message message)
        {
            if (message is not StoreReadRequest { Space: StoreSpace.Objects } read || context.Store.DeadOf(read.Key) is not { Age.TotalSeconds: > 2 })
                return message;
            context.Send(context.Self, new StoreReadResponse(read.Ticket, StoreOutcome.Done, default));
            return null;
        }
    }

    /// <summary>An agreement arrives late, and the member does not compare the version.</summary>
    private sealed class RemovesAnyVersion : Mutation
    {
        private ulong _ticket;

        public override Message? In(IActorContext context, Message message)
        {
            if (message is DeadKeysAgreed agreed)
                context.StartTimer(TimeSpan.FromSeconds(8), new Late(agreed));
            foreach (DeadKey dead in (message as Late)?.Agreed.Keys ?? [])
                context.Send(new Address(context.Self.Node, ActorRole.Store, 0), new StoreRemoveRequest(dead.Key, ++_ticket, context.Self));
            return message is Late or StoreWriteResponse ? null : message;
        }

        private sealed record Late(DeadKeysAgreed Agreed) : Message;
    }
}
