using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>A protocol with one fault, and the promise whose checker must detect it.</summary>
public sealed record Mutant(string Name, string Promise, WorldSeams Seams)
{
    private const string Acknowledged = "no acknowledged write is lost";
    private const string Overlap = "with overlapping strict quorums a read returns what was acknowledged before it, or what covers it";
    private const string Agreement = "after healing all replicas of every key agree";
    private const string Store = "a store holds what it acknowledged, through any crash, and serves nothing else";
    private const string Session = "with the context token writes follow reads";
    private const string Expiry = "a value is returned until it expires and not after, and all replicas hold the same expiry";

    private const string OwnWrites = "with overlapping strict quorums a session reads its own writes";
    private const string Dots = "a dot names exactly one value";
    private const string Deleted = "a deleted key stays deleted";
    private const string QuietClient = "one client doing read-modify-write without faults never sees two siblings";
    private const string OneLine = "no two nodes ever hold different configurations of one epoch, and each follows the one before";
    private const string Barrier = "a change continues only when every member has entered its phase and done its work";
    private const string Silence = "a silent member is seen as unreachable within bounded time, and no other member is";

    public static IReadOnlyList<Mutant> All { get; } =
    [
        OfActor("acknowledges before it is durable", Acknowledged, ActorRole.Replica, () => new AcknowledgesEarly()),
        OfActor("merges by overwriting", Acknowledged, ActorRole.Replica, () => new MergesByOverwriting()),
        OfActor("lets every write replace its siblings", Acknowledged, ActorRole.Replica, () => new TreatsEveryWriteAsLast()),
        OfWrite("hands out a context over unseen siblings", Acknowledged, () => new ContextOverSiblings()),
        OfRead("hides a sibling that its context covers", Acknowledged, () => new HidesSibling()),
        OfActor("waits for one acknowledgement too few", Overlap, ActorRole.Gateway, () => new CountsOneTooFew()),
        OfActor("reads one replica", Overlap, ActorRole.Gateway, () => new ReadsOneReplica()),
        OfRead("believes every digest", Overlap, () => new BelievesEveryDigest()),
        new("quorums: counts one key's acknowledgement for its whole batch", Overlap, Changing(
            ActorRole.Gateway, () => new Unchanged(), actor => actor is QuorumCoordinator ? new SharesAcknowledgements() : null))
        {
            Scenario = options => options with { Batches = true },
        },
        OfWrite("denies a write that it sent", "no read returns a value that was never written or whose write was not attempted",
            () => new DeniesWhatItSent()),
        OfActor("forgets the context", QuietClient, ActorRole.Gateway, () => new ForgetsContext()),
        OfActor("counts a replaced tombstone as a sibling", QuietClient, ActorRole.Replica, () => new CountsReplacedTombstones()),
        OfActor("forgets the context later", Session, ActorRole.Gateway, () => new ForgetsContextLater()),
        OfWrite("hands out a context without the write itself", "with the context token a session's later write replaces its earlier one",
            () => new ContextWithoutOwnWrite()),
        OfActor("waits for no replica but its own", OwnWrites, ActorRole.Gateway, () => new WaitsForItselfAlone()),
        OfActor("reads one replica at times", "with overlapping strict quorums a session's reads do not go back", ActorRole.Gateway,
            () => new ReadsOneReplicaAtTimes()),
        OfRead("judges expiry by a late clock", Expiry, () => new ReadsLateClock()),
        OfRead("judges expiry by an early clock", Expiry, () => new ReadsEarlyClock()),
        OfActor("counts expiry from the arrival", Expiry, ActorRole.Replica, () => new ExpiresFromArrival()),
        new("frees values by its own clock", MarkerChecker.Promise, Changing(ActorRole.Expiry, () => new FreesByOwnClock()) with
        {
            Shape = shape => shape with { FreesExpired = true, Formats = FormatScenario.Newest },
        }),
        OfRead("seals with another secret", Session, () => new SealsWithAnotherSecret()),
        new("shows old values too", "no read returns a value together with one that it covers", new WorldSeams { ActorPlans = WithMemory }),
        OfActor("reaps tombstones at once", Deleted, ActorRole.Replica, () => new ReapsTombstonesAtOnce()),
        new("reaps too early", ReapChecker.Promise,
            Reaping(options => options with { Grace = TimeSpan.Zero }, _ => new AgreesToEverything())),
        new("reaps keys that an absent node still holds", ReapChecker.Promise,
            Reaping(options => options with { Grace = TimeSpan.Zero }, members => new AsksNoOtherMember(members))),
        InDatacenters(OfActor("counts a far node as local", DatacenterChecker.Copies, ActorRole.Gateway, () => new ChangesInput(
            static (_, message) => message is GatewayPutRequest { Options.W: Quorums.Local } put ? put with { Options = put.Options with { W = 2 } } : message))),
        InDatacenters(OfActor("counts the votes of each without their datacenters", DatacenterChecker.Copies, ActorRole.Groups, () => ChangesInput.OfRequests(
            static request => request with { W = 0, NeedsEachDatacenter = false })) with { Ordered = true }),
        InDatacenters(new("reaps a tombstone during a cut", DatacenterChecker.Tombstones,
            Reaping(options => options with { Grace = TimeSpan.Zero }, members => new ReapsAlone(members))), FaultKind.DatacenterCut),
        InDatacenters(new("reaps without asking the members behind a cut", ReapChecker.Promise,
            Reaping(options => options with { Grace = TimeSpan.Zero }, members => new AsksNoOtherMember(members))), FaultKind.DatacenterCut),
        OfActor("overwrites with hints", Overlap, ActorRole.Replica, () => new OverwritesWithHints()),
        OfActor("forgets hints", "a hint that a node acknowledged is kept", ActorRole.Hints, () => new ForgetsHints()),
        OfActor("counts a fallback as an owner", Overlap, ActorRole.Gateway, () => new CountsFallbacksAsOwners()),
        new("forwards a write without asking, and again without a response", QuietClient, new WorldSeams { ActorPlans = PassingOnUnasked }),
        OfRead("repairs no replica", Agreement, () => new SkipsRepair()),
        OfActor("heals no damaged record", HealedCluster.DamagedRecordsHeal, ActorRole.Replica, () => new HealsNothing()),
        new("never scrubs", HealedCluster.DamageIsRemoved, new WorldSeams { Store = options => options with { ScrubDelay = TimeSpan.MaxValue } }),
        OfActor("leaves a key out of a scan", ScanInspection.Promise, ActorRole.Replica, () => new ListsOneKeyLess()),
        OfListing("hides the end of a listing", () => new HidesTheEndOfItsListing()),
        OfListing("confirms every listing", () => new ConfirmsEveryListing()),
        OfListing("lists unexamined keys as live", () => new TakesUnexaminedKeysForLive()),
        OfListing("lists expired keys", () => new ListsExpiredKeys()),
        new("empties a replaced file that a backup still reads", BackupDrill.Promise, new WorldSeams { Disk = disk => new EmptiesDeletedFiles(disk) }),
        OfBackup("syncs no file of a backup", disk => new SyncsNoFile(disk)),
        OfBackup("does not sync the nodes' folders in a backup", disk => new SyncsOnlyTheTopFolder(disk)),
        OfBackup("writes the manifest of a backup in place", disk => new WritesTheManifestInPlace(disk)),
        OfBackup("deletes a failed backup in any order", disk => new KeepsTheManifest(disk)),
        new("restores a key without its context", RestoreDrill.Promise, new WorldSeams { RestoreContext = _ => null }),

        // The peers' marks are a second defence, so the mutant lacks that too. A dot repeats only if it was reserved after the backup.
        new("keeps the writer id of a restored directory", Dots, DirectoryMutants.ForgetsMarks with
        {
            Store = options => options with { RenewWriter = false },
            Shape = shape => shape with { DotsPerBlock = 1, Durability = Durability.Always, LostDisksMax = 1 },
        })
        {
            Scenario = options => options with { Ids = Occurrence.Never, Faults = [FaultKind.Restore] },
        },
        OfActor("does not update its Merkle tree", Agreement, ActorRole.Replica, () => new LeavesTreeAsItWas()),
        OfActor("compares no replicas", Agreement, ActorRole.AntiEntropy, () => new ComparesNothing()),
        OfActor("compares replicas and moves nothing", Agreement, ActorRole.AntiEntropy, () => new MovesNothing()),
        OfActor("forwards to a node that is not an owner", "hints drain after healing, and nothing stays where it does not belong",
            ActorRole.Replica, () => new PassesOnToFirstNode()),
        OfRead("swallows failed reads", "every request is answered by its deadline", () => new ForgetsToAnswer()),
        OfActor("ignores the return of a peer", "a healed cluster is alive within bounded time", ActorRole.Membership,
            () => new NeverForgives()),
        OfActor("takes old heartbeats for new ones", Silence, ActorRole.Membership, () => new TakesOldHeartbeatsForNew()),
        new("suspects others because of its own pause", Silence, new WorldSeams
        {
            ActorPlans = options => NodeBuilder.Of(options with { Membership = options.Membership with { LateTickMin = TimeSpan.FromDays(1) } }),
        }),
        OfActor("stays behind a forged heartbeat of itself", "a healed cluster is alive within bounded time", ActorRole.Membership,
            () => new StaysBehindForgedHeartbeats()),
        new("adopts a configuration from one faulty peer", OneLine, new WorldSeams
        {
            ActorPlans = options =>
                NodeBuilder.Of(options with { TopologyOptions = options.TopologyOptions with { UnconfirmedEpochsMax = int.MaxValue } }),
        })
        {
            Changes = Occurrence.Always,
        },
        OfActor("never raises its heartbeat", Silence, ActorRole.Membership, () => new NeverRaisesHeartbeat()),
        new("keeps its identity after a wipe", Dots, new WorldSeams
        {
            Store = options => options with { DrawId = () => StableHash.Of(Encoding.ASCII.GetBytes(options.Node)) },
        }),
        new("has a disk that lies about syncs", Store, new WorldSeams { Disk = disk => new LyingDisk(disk) }),
        new("has a disk that returns other bytes", Store, new WorldSeams { Disk = disk => new ForgingDisk(disk) }),
        OfChange("skips the epoch in which both rings are written to", Overlap, ActorRole.Gateway, () => new SkipsWritingBoth()),
        new("proposes another value than the accepted one", OneLine,
            Changing(ActorRole.Topology, () => new Unchanged(), actor => actor is ProposalActor ? new IgnoresAcceptedValues() : null))
        {
            Changes = Occurrence.Always,
        },
        OfChange("drops the last batch and does not compare", Overlap, ActorRole.Transfer, () => new DropsTheLastBatch()),
        OfChange("compares before every member has entered", Barrier, ActorRole.Transfer, () => new DoesNotWaitForAllToEnter()),
        WithNodesDeclaredDeadWhileAlive(OfChange("does not fence", OwnWrites, ActorRole.Replica, () => new DoesNotFence())),
        OfChange("takes every key for one written with a larger N", StrayChecker.NothingStrays, ActorRole.TransferSource,
            () => new LeavesWhatIsToBeCleared()),
        OfChange("continues without a member", Barrier, ActorRole.Topology, () => new TakesEveryAnswerForDone()),
        .. ResizeMutants.All,
        .. GenerationMutants.All,
        OfUpgrade("ignores older members", FormatChecker.Allowed, () => new IgnoresOlderMembers()),
        OfUpgrade("activates a level before all have stored it", FormatChecker.Stored, () => new ActivatesBeforeAllHaveStored()),
        new(
            "formats: keeps the secret that it has proposed itself",
            SecretChecker.Promise,
            Changing(ActorRole.RingManager, () => new KeepsOwnSecret()) with { Shape = shape => shape with { Formats = FormatScenario.Previous } }),
        new("touches the sequence before it looks for a rollback", IdChecker.Unique,
            IdMutations.Changing(layout => new TouchesTheSequenceFirst(layout))),
        new("writes the mark after the issue", IdChecker.Durable, IdMutations.Changing(_ => new MarksAfterTheIssue())),
        new("uses a worker number beyond its lease", IdChecker.Granted, IdMutations.Changing(_ => new OutlivesItsLease())),
        new("uses a worker number before its lease", IdChecker.Granted,
            IdMutations.Changing(_ => new AnticipatesItsLease())) { Changes = Occurrence.Always },
        new("uses the lease of the process before it", IdChecker.Confirmed, IdMutations.Changing(_ => new TakesTheEarlierLease())),
        new("never trusts the clock again", IdRevival.Promise, IdMutations.Changing(_ => new NeverTrustsTheClockAgain())),
        new("returns fewer ids than requested", IdChecker.Delivered, IdMutations.Changing(_ => new GivesTooFew())),
        new("has a disk that forgets removals", Store,
            new WorldSeams { Disk = disk => new ForgetsRemovals(disk), ActorPlans = StoreExerciser.ActorPlans }),
        OfActor("acknowledges what its full disk refused", Overlap, ActorRole.Replica, () => new AcknowledgesWithoutSpace()),
        new("takes a full disk for a broken one", FullDiskChecker.Promise,
            new WorldSeams { Disk = disk => new HidesThatItIsFull(disk) }),
        new("never accepts writes again after its disk was full", "a healed cluster is alive within bounded time",
            new WorldSeams { Disk = disk => new ForgetsFreeSpace(disk) }),
        OfCompaction("forgets removals when it compacts", Store, RecordType.Removed, RecordType.HintRemoved),
        OfCompaction("loses objects when it compacts", Store, RecordType.Put),
        OfCompaction("forgets facts when it compacts", IdChecker.Durable, RecordType.Fact),
        new("keeps a segment listed that is gone", "a store opens again after any crash",
            new WorldSeams { Disk = disk => new DeletesIndexedFiles(disk) }),
        new("forgets removals in its indexes", Store,
            new WorldSeams { Disk = disk => new ForgetsInIndexes(disk), ActorPlans = StoreExerciser.ActorPlans }),
        new("uses an index although its data file has changed", Store, new WorldSeams { Disk = disk => new KeepsItsFirstIndex(disk) }),
        .. ChurnMutants.All,
        .. PageMutants.All,
        .. InstantMutants.All,
        OfStructure("merges no structured values", StructureChecker.Agreement, () => new MergesNoStructures()),
        OfStructure("ignores the id of a structured update", StructureChecker.Once, ChangesUpdates.IgnoresIds),
        OfStructure("ages the ids of updates by leaps of the time", StructureChecker.Once, () => new AgesIdsByLeaps()),
        OfStructure("overwrites a structured counter", StructureChecker.Increments, () => ChangesUpdates.Overwrites("/counter", "$counter")),
        OfStructure("overwrites a structured set", StructureChecker.Additions, () => ChangesUpdates.Overwrites("/set", "$set")),
        OfStructure("removes a structured member before it has arrived", StructureChecker.Removals, ChangesUpdates.IgnoresContexts),
        OfStructure("pushes a structured element before the earlier one has arrived", StructureChecker.Order, ChangesUpdates.IgnoresContexts),
        .. BucketMutants.All,
        .. CacheMutants.All,
        .. UpgradeMutants.All,
        .. PurgeMutants.All,
        .. HistoryMutants.All,
        .. WatchMutants.All,
        .. OrderMutants.All,
        .. TransactionMutants.All,
        .. CommandMutants.All,
        .. ScenarioMutants.All,
        .. PipelineMutants.All,
        .. LeaderMutants.All,
        .. StrongMutants.All,
    ];

    /// <summary>Whether clients update structured values in the seeds that search for it.</summary>
    public bool Structures { get; init; }

    /// <summary>Whether clients use strong keys in the seeds that search for it.</summary>
    public bool Strong { get; init; }

    public bool Watches { get; init; }

    public bool Ordered { get; init; }

    /// <summary>Whether the members change in the seeds that search for it.</summary>
    public Occurrence Changes { get; init; }

    public override string ToString() => Name;

    internal static WorldSeams Changing(ActorRole role, Func<Mutation> make, Func<Actor, Mutation?>? ofSpawned = null) => new()
    {
        ActorPlans = options => [.. NodeBuilder.Of(options).Select(plan => plan.Role == role
            ? plan with { Make = () => new MutantActor(plan.Make(), make(), ofSpawned) }
            : plan)],
    };

    // All reads of a gateway share one memory of returned values.
    private static IReadOnlyList<ActorPlan> WithMemory(NodeOptions options) => [.. NodeBuilder.Of(options).Select(plan =>
    {
        if (plan.Role != ActorRole.Gateway)
            return plan;
        var shown = new Dictionary<StoreKey, Queue<Sibling>>();
        return plan with
        {
            Make = () => new MutantActor(plan.Make(), new Unchanged(), actor => actor is QuorumCoordinator { Keys: [QuorumRead] } ? new ShowsOldValues(shown) : null),
        };
    })];

    private static WorldSeams Reaping(Func<ReapOptions, ReapOptions> change, Func<NodeId[], Mutation> make) => new()
    {
        ActorPlans = options =>
        {
            NodeId[] members = [.. options.Topology.Members.Select(member => member.Node)];

            // From format level 4 on, the reaper spawns the actors that ask and answer.
            return
            [
                .. NodeBuilder.Of(options with { Reaping = change(options.Reaping) }).Select(plan => plan.Role == ActorRole.Reaper
                    ? plan with { Make = () => new MutantActor(plan.Make(), make(members), ofSpawned: _ => make(members)) }
                    : plan),
            ];
        },
    };

    private static IReadOnlyList<ActorPlan> PassingOnUnasked(NodeOptions options)
    {
        var ring = RingSnapshot.Of(options.Topology);
        return Changing(ActorRole.Gateway, () => new Unchanged(), actor => actor is ForwardCoordinator ? new PassesOnUnasked(ring) : null)
            .ActorPlans(options);
    }

    private static Mutant OfCompaction(string name, string promise, params RecordType[] forgotten) => new(name, promise, new WorldSeams
    {
        Disk = disk => new ForgetsInCompactions(disk, forgotten),
        ActorPlans = StoreExerciser.ActorPlans,
    });

    private static Mutant OfActor(string name, string promise, ActorRole role, Func<Mutation> make) =>
        new(name, promise, Changing(role, make));

    private static Mutant InDatacenters(Mutant mutant, FaultKind fault = FaultKind.Partition) => mutant with
    {
        Name = $"datacenters: {mutant.Name}",
        Changes = Occurrence.Never,
        Scenario = run => run with { Datacenters = true, Faults = [fault], NoRestore = true, Ids = Occurrence.Never },
    };

    private static Mutant OfStructure(string name, string promise, Func<Mutation> make) =>
        OfActor(name, promise, ActorRole.Replica, make) with { Structures = true };

    /// <summary>Takes the place of the search over seeds, and returns the promise that a cluster has broken; null for none.</summary>
    internal Func<WorldSeams, Violation?>? Drill { get; init; }

    /// <summary>Narrows the runs to those in which the fault can show.</summary>
    public Func<SimulationOptions, SimulationOptions> Scenario { get; init; } = options => options;

    private static Mutant OfChange(string name, string promise, ActorRole role, Func<Mutation> make) =>
        OfActor(name, promise, role, make) with { Changes = Occurrence.Always };

    // In all its seeds a node declared dead stays alive for a long time; otherwise detection takes thousands of seeds.
    private static Mutant WithNodesDeclaredDeadWhileAlive(Mutant mutant) => mutant with
    {
        Seams = mutant.Seams with { Shape = shape => shape with { DeclaresLiving = true, FarewellTime = 20 * TimeSpan.TicksPerSecond } },
    };

    private static Mutant OfUpgrade(string name, string promise, Func<Mutation> make) => new(
        $"formats: {name}",
        promise,
        Changing(ActorRole.Topology, make) with { Shape = shape => shape with { Formats = FormatScenario.Previous } });

    private static Mutant OfBackup(string name, Func<IStoreDisk, IStoreDisk> disk) =>
        new(name, BackupCrashDrill.Promise, new WorldSeams { BackupDisk = disk });

    private static Mutant OfListing(string name, Func<Mutation> mutation) =>
        new(name, ListingChecker.Promise, Changing(ActorRole.Replica, mutation) with { Shape = shape => shape with { Lists = true } });

    private static Mutant OfRead(string name, string promise, Func<Mutation> make) =>
        new(name, promise, Changing(ActorRole.Gateway, () => new Unchanged(), actor => actor is QuorumCoordinator { Keys: [QuorumRead] } ? make() : null));

    private static Mutant OfWrite(string name, string promise, Func<Mutation> make) =>
        new(name, promise, Changing(ActorRole.Gateway, () => new Unchanged(), actor => actor is QuorumCoordinator { Keys: [QuorumWrite] } ? make() : null));
}

/// <summary>Changes nothing.</summary>
internal sealed class Unchanged : Mutation;
