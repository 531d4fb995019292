using System.Collections;
using System.Reflection;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Each breaks one rule of docs/internals/log-requests.md.</summary>
internal static partial class LeaderMutants
{
    public const string Prefix = "leaders: ";

    public static Mutant[] All =>
    [
        Of("a plain read passes the tail", LogDrills.ReadBothFollowers, ActorRole.Replica, () => new ReadsAtOnce()),
        Of("a plain read passes a prepare", LogDrills.ReadPreparedKeyPlainly, ActorRole.Replica, () => new ReadsAtOnce()),
        Of("reaps before the applied mark", LogDrills.ApplyAfterReaping, ActorRole.Groups, () => new ChangesInput(MarksEverything)),
        Of("a plain write does not tell the leader", LogDrills.ReadAfterPlainWriteThatMissedTheLeader, ActorRole.Origin,
            () => new ChangesInput(AcknowledgesAtOnce)),
        .. BesidePlainWrites,
        .. AcrossLeaders,
        Of("runs a repeated task again", LogDrills.LoseResponse, ActorRole.Groups, () => ChangesInput.OfRequests(static request =>
            request.First is null ? request : request with { First = null, Id = request.Id with { Origin = request.Id.Origin ^ 1 } })),
        Of("a read waits for no round", LogDrills.ReadAtDeposedLeader, ActorRole.Groups, () => OfLeaders(ConfirmAllRounds)),
        Of("an MGET reads key by key", LogDrills.ReadTwoKeysAcrossCommit, ActorRole.Gateway, () => new ReadsKeyByKey()),
        Of("a write passes a hold", LogDrills.WriteHeldKey, ActorRole.Groups,
            () => OfLeaders(static leader => ReleaseKeys(leader, HoldStage.Running))),
        Of("confirms holds that have ended", LogDrills.WoundInReadGroup, ActorRole.Groups,
            () => ChangesInput.OfTasks(static task => task is CommitTask commit ? commit with { Continues = false } : task)),
        Of("a read passes the changes of a transaction across groups", LogDrills.ReadBetweenConfirmationAndCommit, ActorRole.Groups,
            IgnoresOtherGroups),
        Of("a read passes a prepare", LogDrills.ReadPreparedKey, ActorRole.Groups,
            () => OfLeaders(static leader => ReleaseKeys(leader, HoldStage.Prepared))),
        Of("a new leader reads no slots", LogDrills.ReadPreparedKeyAtNewLeader, ActorRole.Groups,
            () => OfLeaders(static leader => Set(PreparesOf(leader), $"<{nameof(Prepares.IsLoaded)}>k__BackingField", true))),
        Of("a settlement leaves the holds", LogDrills.PrepareAfterSettlement, ActorRole.Groups, SettlesOnlyPrepares),
        Of("forgets a commit at once", LogDrills.InquireAfterCommit, ActorRole.Groups, ForgetsCommits),
        Of("seals a log with prepares", LogDrills.ChangeMembersDuringPrepare, ActorRole.Groups, () => OfLeaders(ForgetPreparesAtTheEnd)),
        Of("a listing passes a prepare", LogDrills.ListDuringCommit, ActorRole.Groups, () => ChangesInput.OfTasks(HoldsAnotherRange)),
        Of("applies a part without its last entry", LogDrills.KillLeaderBetweenParts, ActorRole.Groups,
            () => OfEntries(static all => Array.ConvertAll(all, WholeIfPart)), around: LogDrills.WithFirstPartsOnly),
        Of("a follower does not sync a strong key", LogDrills.CutPowerAfterStrongWrite, ActorRole.Groups,
            () => OfEntries(static all => Array.ConvertAll(all, UnsyncedIfStrong)), Durability.None),
        Of("a forgetful voter counts at once", LogDrills.CutPowerBesideLaggingVoter, ActorRole.Groups,
            () => OfMessages(HidesPowerCuts), Durability.None),
        new(Prefix + "a read passes the changes of a transaction across groups, in a sweep", TransactionChecker.Serial,
            Mutant.Changing(ActorRole.Groups, IgnoresOtherGroups))
        {
            Scenario = static run => Quiet(run) with { Nodes = 5, Transfers = true, Refuse = true },
            Changes = Occurrence.Never,
        },
    ];

    /// <summary>Changes the entries of each request that a follower gets.</summary>
    public static ChangesInput OfEntries(Func<LogEntry[], LogEntry[]> change) => OfMessages(message =>
        message is AppendRequest append ? append with { Entries = change(append.Entries) } : message);

    private static ChangesInput OfMessages(Func<RaftMessage, RaftMessage> change) => new((_, message) => message is RaftEnvelopes batch
        ? batch with { Envelopes = Array.ConvertAll(batch.Envelopes, one => one with { Message = change(one.Message) }) }
        : message);

    private static SimulationOptions Quiet(SimulationOptions run) => run with
    {
        Founded = true, Roomy = true, NoRestore = true, Operations = 20, Faults = [], Ids = Occurrence.Never,
    };

    private static Mutant Of(
        string name, Action<RacingCluster> drill, ActorRole role, Func<Mutation> make, Durability durability = Durability.Always,
        Func<WorldSeams, WorldSeams>? around = null) =>
        new(Prefix + name, TransactionChecker.Serial, Mutant.Changing(role, make))
        {
            Drill = seams =>
            {
                var cluster = new RacingCluster(around?.Invoke(seams) ?? seams, durability: durability);
                drill(cluster);
                return cluster.Violation;
            },
        };

    private static ChangesInput OfLeaders(Action<Leadership> change) => new((context, message) =>
    {
        Get<List<Leadership>>(context.Shared.Find<Leaderships>()!, "_all").ForEach(change);
        return message;
    });

    private static Mutation IgnoresOtherGroups() => ChangesInput.OfTasks(static task => task is HoldTask hold ? hold with { IsSpanning = false } : task);

    // For any other transaction, the tasks of a settlement name none.
    private static Mutation SettlesOnlyPrepares()
    {
        HashSet<ulong> prepared = [];
        return ChangesInput.OfTasks(task =>
        {
            if (task is CommitTask commit)
                prepared.Add(commit.Transaction.Number);
            return task switch
            {
                InquireTask inquiry when !prepared.Contains(inquiry.Transaction) => new InquireTask(0),
                DecideTask decision when !prepared.Contains(decision.Transaction) => decision with { Transaction = 0 },
                _ => task,
            };
        });
    }

    // An inquiry about a transaction that this node has applied names none.
    private static Mutation ForgetsCommits()
    {
        HashSet<ulong> applied = [];
        return ChangesInput.OfTasks(task =>
        {
            if (task is DecideTask { Commits: true } decision)
                applied.Add(decision.Transaction);
            return task is InquireTask inquiry && applied.Contains(inquiry.Transaction) ? new InquireTask(0) : task;
        });
    }

    private static Message MarksEverything(IActorContext context, Message message)
    {
        if (message is ApplyResponse applied)
            Set(applied.Applier, "_markedBallot", ulong.MaxValue);
        return message;
    }

    private static Message? AcknowledgesAtOnce(IActorContext context, Message message)
    {
        if (message is not PlainWriteStored write)
            return message;
        context.Send(write.ReplyTo, write.Response);
        return null;
    }

    private static LeaderTask HoldsAnotherRange(LeaderTask task) =>
        task is HoldTask { Steps: [var only] } hold && HeldRanges.IsRange(only.Operation)
            ? hold with { Steps = [only with { Operation = RacingCluster.RangeOf("other") }] }
            : task;

    private static LogEntry WholeIfPart(LogEntry entry) =>
        entry.Kind == EntryKind.Part ? new LogEntry(entry.Id, EntryKind.Data, entry.Body, entry.Outcomes) : entry;

    private static LogEntry UnsyncedIfStrong(LogEntry entry) =>
        entry.Kind == EntryKind.Data && EntryBody.Of(entry)!.Writes.Any(static write => write.Key.IsStrong)
            ? new LogEntry(entry.Id, entry.Kind, entry.Body, entry.Outcomes) { NeedsSync = false }
            : entry;

    private static RaftMessage HidesPowerCuts(RaftMessage message) =>
        message is VoteResponse vote ? vote with { Responder = vote.Responder with { IsForgetful = false } } : message;

    private static void ConfirmAllRounds(Leadership leader) =>
        Set(Get<Leader>(leader, "_leader"), $"<{nameof(Leader.ConfirmedRound)}>k__BackingField", ulong.MaxValue);

    private static void ReleaseKeys(Leadership leader, HoldStage stage)
    {
        var held = Get<Dictionary<StoreKey, KeyCopy>>(Get<GroupKeys>(leader, "_keys").Holds, "_byKey");
        foreach (KeyCopy copy in held.Values.Where(copy => copy.Owner.Stage == stage).ToArray())
            held.Remove(copy.Key);
    }

    private static void ForgetPreparesAtTheEnd(Leadership leader)
    {
        if (leader.IsClosing)
            Get<IDictionary>(PreparesOf(leader), "_used").Clear();
    }

    private static Prepares PreparesOf(Leadership leader) => Get<TaskRuns>(leader, "_tasks").Prepares;

    // These rules are within one actor, so no message can break them.
    private static T Get<T>(object owner, string field) => (T)FieldOf(owner, field).GetValue(owner)!;

    private static void Set(object owner, string field, object value) => FieldOf(owner, field).SetValue(owner, value);

    private static FieldInfo FieldOf(object owner, string name) =>
        owner.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic) ?? throw new MissingFieldException(name);
}

/// <summary>A gateway sends one task for each key of an atomic read, and joins the results. It takes one such read at a time.</summary>
internal sealed class ReadsKeyByKey : Mutation
{
    private readonly List<KvResult<OperationResult>> _results = [];
    private GatewayRunRequest? _run;

    public override Message? In(IActorContext context, Message message)
    {
        if (message is GatewayRunRequest { IsAtomic: true } run)
            _run = run;
        else if (_run is not null && message is GatewayRunResponse done)
            _results.Add(done.Results[0]);
        else
            return message;

        if (_results.Count < _run.Commands.Length)
            return _run with { Commands = [_run.Commands[_results.Count]], ReplyTo = context.Self };
        context.Send(_run.ReplyTo, new GatewayRunResponse([.. _results]));
        _results.Clear();
        return null;
    }
}

/// <summary>A plain read waits for no entry and no prepare.</summary>
internal sealed class ReadsAtOnce : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not TailWaitRequest wait)
            return message;
        context.Send(context.Self, new TailPassed(wait.Request, IsLate: false));
        return null;
    }
}
