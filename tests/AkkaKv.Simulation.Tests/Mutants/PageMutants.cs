using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class PageMutants
{
    public static Mutant[] All =>
    [
        Of("applies a change without its base", StructureChecker.Once, () => new IgnoresBase(), FaultKind.Loss, FaultKind.Kill),
        Of("crashes between a head and its pages", PageChecker.Whole, () => new WritesPagesLate(), FaultKind.Kill, FaultKind.PowerCut),
        Of("frees no page", PageChecker.Freed, () => new KeepsPages()) with { Changes = Occurrence.Always },
    ];

    private static Mutant Of(string name, string promise, Func<Mutation> make, params FaultKind[] faults) =>
        new($"pages: {name}", promise, Mutant.Changing(ActorRole.Replica, make, _ => make()))
        {
            Structures = true,
            Changes = Occurrence.Never,
            Scenario = options => options with { Pages = true, Operations = 20, Ids = Occurrence.Never, Faults = faults },
        };

    /// <summary>Empties the vector of the base, so that every replica seems to have seen it.</summary>
    private sealed class IgnoresBase : Mutation
    {
        public override Message? In(IActorContext context, Message message)
        {
            if (message is not ReplicaMergeRequest merge || !ObjectHead.TryDecode(merge.Object, out ObjectHead head) || head.Base is null)
                return message;
            int start = ObjectHead.WithoutEdit(merge.Object).Length;
            var rest = new ByteReader(merge.Object[start..]);
            SiblingSetCodec.TryReadVector(ref rest, out _);
            return merge with { Object = (byte[])[.. merge.Object.Span[..start], 0, .. rest.Take(rest.Left).Span] };
        }
    }

    private sealed class WritesPagesLate : Mutation
    {
        public override Message? Out(IActorContext context, Address to, Message message)
        {
            if (message is not StoreWriteRequest { Space: StoreSpace.Pages } write)
                return message;
            context.Spawn(ActorRole.Pages, new LateWrite(to, write));
            context.Send(write.ReplyTo, new StoreWriteResponse(write.Ticket, StoreOutcome.Done));
            return null;
        }
    }

    private sealed class LateWrite(Address store, StoreWriteRequest write) : Actor
    {
        public override void Start(IActorContext context) => context.StartTimer(TimeSpan.FromMilliseconds(100), write);

        public override void Receive(IActorContext context, Message message)
        {
            if (message is StoreWriteResponse { Outcome: StoreOutcome.Done })
                context.Stop();
            else if (message is StoreWriteResponse)
                Start(context);
            else
                context.Send(store, write with { ReplyTo = context.Self });
        }
    }

    private sealed class KeepsPages : Mutation
    {
        public override Message? Out(IActorContext context, Address to, Message message) =>
            message is StoreRemoveRequest { Space: StoreSpace.Pages } ? null : message;
    }
}
