using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

// The rules about earlier leaders, earlier logs and full members.
internal static partial class LeaderMutants
{
    private static Mutant[] AcrossLeaders =>
    [
        Checked("a new leader reads no time marks", SuccessionDrills.StaysGone, SuccessionDrills.ReadExpiredValueUnderSlowerClock,
            static () => OfLeaders(static leader => Get<List<int>>(Get<GroupKeys>(leader, "_keys").Clock, "_unread").Clear())),
        Checked("a new leader measures a lease by the wall clock", StrongChecker.Exclusive, SuccessionDrills.AcquireUnderFasterClock,
            static () => new ChangesInput(DatesLeasesByWallClock)),
        Checked("a new leader begins a lease again", StrongWorkload.Expires, SuccessionDrills.AcquireUnderFasterClock,
            ChangesInput.Dropping<LeasesStored>),
        Checked("aborts on an error without confirming the holds", TransactionChecker.Serial, SuccessionDrills.MeetWrongTypeAtDeposedLeader,
            static () => new ConfirmsOwnAborts(), ActorRole.Origin),
        Checked("keeps the prepares of a log without a seal", SuccessionDrills.Refounded, SuccessionDrills.RefoundDuringPrepare,
            static () => OfLeaders(AdoptPreparesOfJointLog)),
        Checked("takes new data for full followers", SuccessionDrills.DeletesPass, SuccessionDrills.FillBothFollowers,
            static () => new ChangesInput(HidesFullStores)),
    ];

    private static Mutant Checked(
        string name, string promise, Func<WorldSeams, Violation?> drill, Func<Mutation> make, ActorRole role = ActorRole.Groups) =>
        new(Prefix + name, promise, Mutant.Changing(role, make)) { Drill = drill };

    private static Message? DatesLeasesByWallClock(IActorContext context, Message message)
    {
        if (message is not LeasesStored stored)
            return message;
        TimeSpan age = context.ClusterNow - DateTimeOffset.FromUnixTimeMilliseconds(stored.Register.WrittenAtMillis);
        context.Shared.Find<Leaderships>()!.OnLeasesStored(stored, context.Now - age);
        return null;
    }

    // While it reads its slots, the leader takes the name of the first change's joint log for its own.
    private static void AdoptPreparesOfJointLog(Leadership leader)
    {
        (Prepares prepares, Group own) = (PreparesOf(leader), Get<Group>(leader, "_group"));
        Group joint = own with { Address = own.Address with { Name = own.Name with { Epoch = 2 } } };
        FieldOf(prepares, "<group>P").SetValue(prepares, prepares.IsLoaded ? own : joint);
    }

    private static Message HidesFullStores(IActorContext context, Message message) => message is RaftEnvelopes batch
        ? batch with { Envelopes = Array.ConvertAll(batch.Envelopes, static one => one with { IsFull = false }) }
        : message;

    /// <summary>An origin answers the confirmations of an abort itself, before any leader can.</summary>
    private sealed class ConfirmsOwnAborts : Mutation
    {
        public override Message? Out(IActorContext context, Address to, Message message)
        {
            foreach (LeaderRequest request in (message as LeaderRequests)?.Requests ?? [])
            {
                var done = new LeaderResponse(request.Id.Number, LeaderOutcome.Done, request.Term) { Reply = StepResults.Encode([], []) };
                if (request.Task is CommitTask { Aborts: true })
                    context.Send(context.Self, new LeaderResponses(request.Id.Origin, [done]));
            }

            return message;
        }
    }
}
