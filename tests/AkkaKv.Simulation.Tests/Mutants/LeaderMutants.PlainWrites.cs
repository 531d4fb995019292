using System.Collections;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

// The rules for the copies and writes that do not pass the log.
internal static partial class LeaderMutants
{
    private static Mutant[] BesidePlainWrites =>
    [
        OfSpawned("merges no majority in an ordinary bucket", PlainWriteDrills.AppendAtLeaderThatMissedWrite,
            static actor => actor is MajorityRead ? new ChangesInput(FindsNoCopy) : null),
        Of("takes an origin's copy for absent", PlainWriteDrills.AppendAtFollowerThatHasWrite, ActorRole.Groups,
            () => ChangesInput.OfTasks(ForgesAbsence)),
        Of("logs no plain write that a read has seen", PlainWriteDrills.KillOnlyHolderAfterRead, ActorRole.Groups,
            () => new ChangesInput(TakesKeysForLogged)),
        OfSpawned("sends further owners no copy", PlainWriteDrills.ReadAtFurtherOwner,
            OfCopies(static message => message is ReplicaMergeRequest or HintStoreRequest), PlainWriteDrills.WithLargerN),
        OfSpawned("leaves further owners no hint", PlainWriteDrills.ReadAtFurtherOwnerThatMissedCopy,
            OfCopies(static message => message is HintStoreRequest), PlainWriteDrills.WithLargerN),
        OfEdit("keeps no string that a plain write has replaced", PlainWriteDrills.KillLeaderAfterEditOfReplacedString,
            ActorRole.Replica, ForgetsReplacedStrings),
        OfEdit("does not log a skipped edit again", PlainWriteDrills.ReplaceStringBeforeEditCommits,
            ActorRole.Groups, () => OfLeaders(ForgetEdits), WithoutReplacedStrings),
    ];

    private static Mutant OfSpawned(
        string name, Action<RacingCluster> drill, Func<Actor, Mutation?> change, Func<WorldSeams, WorldSeams>? around = null) =>
        Of(name, drill, ActorRole.Groups, () => new Unchanged(), around: around) with
        {
            Seams = Mutant.Changing(ActorRole.Groups, () => new Unchanged(), change),
        };

    // These drills leave siblings, which no serial order explains. So the checker of transactions is not asked.
    private static Mutant OfEdit(
        string name, Action<RacingCluster> drill, ActorRole role, Func<Mutation> make, Func<WorldSeams, WorldSeams>? around = null) =>
        new(Prefix + name, new AcknowledgedWriteChecker().Promise, Mutant.Changing(role, make))
        {
            Drill = seams =>
            {
                var cluster = new RacingCluster(PlainWriteDrills.WithEarlyEdits(around?.Invoke(seams) ?? seams));
                drill(cluster);
                return cluster.World.Violation;
            },
        };

    private static Func<Actor, Mutation?> OfCopies(Predicate<Message> isDropped) =>
        actor => actor.GetType().DeclaringType == typeof(FurtherOwners) ? new DropsOutput(isDropped) : null;

    private static Message FindsNoCopy(IActorContext context, Message message) =>
        message is ReplicaReadResponse read ? read with { Object = default, Digest = null } : message;

    private static LeaderTask ForgesAbsence(LeaderTask task) =>
        task is PipelineTask { OriginVersion: not null } sent ? sent with { OriginVersion = VersionHash.Absent } : task;

    private static Message TakesKeysForLogged(IActorContext context, Message message)
    {
        if (message is not LeaderRequests { Requests: [{ Task: PipelineTask { Steps: [var only] } }] })
            return message;
        return OfLeaders(leader =>
        {
            StoredKeys stored = Get<GroupKeys>(leader, "_keys").Stored;
            if (stored.Find(context, only.Key, overwrites: false) is { } version)
                stored.NoteLogged(only.Key, version);
        }).In(context, message)!;
    }

    private static void ForgetEdits(Leadership leader)
    {
        foreach (object overlaid in Get<IDictionary>(Get<GroupKeys>(leader, "_keys").State, "_overlay").Values)
            Set(overlaid, "<IsEdit>k__BackingField", false);
    }

    private static Mutation ForgetsReplacedStrings() => new ChangesInput(static (context, message) =>
    {
        if (context.Shared.Find<ReplacedStrings>() is { } strings)
            Get<IList>(strings, "_kept").Clear();
        return message;
    });

    // As when newer strings have taken the memory. Otherwise no replica would skip an edit.
    private static WorldSeams WithoutReplacedStrings(WorldSeams seams) => seams with
    {
        ActorPlans = options => [.. seams.ActorPlans(options).Select(static plan =>
            plan.Role == ActorRole.Replica ? plan with { Make = () => new MutantActor(plan.Make(), ForgetsReplacedStrings()) } : plan)],
    };

    private sealed class DropsOutput(Predicate<Message> isDropped) : Mutation
    {
        public override Message? Out(IActorContext context, Address to, Message message) => isDropped(message) ? null : message;
    }
}
