using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// After healing the cluster must be alive: connected, every key readable from all its replicas and writable to all of
/// them, within bounded virtual time. Where it repairs itself, the replicas agree before any client reads; otherwise
/// reads repair them.
/// </summary>
internal sealed class HealedCluster(
    SimWorld world, SimNetwork network, ReachabilityChecker reachability, WorkloadPlan plan, ClientPool clients, History history)
{
    private const string Promise = "a healed cluster is alive within bounded time";

    /// <summary>The promise about damaged records.</summary>
    public const string DamagedRecordsHeal = "a damaged record is replaced by what the other owners hold";

    /// <summary>The promise about damaged files.</summary>
    public const string DamageIsRemoved = "a damaged file is replaced once its keys are healed";

    private const long RepairTicksMax = 120 * Second;
    private const int TriesMax = 5;

    private readonly RandomSource _random = world.Streams.Of("healed");
    private readonly TreeInspection _trees = new(world);

    /// <summary>Filled once the cluster has converged.</summary>
    public FinalState Final { get; } = new();

    /// <returns>False when a promise was broken.</returns>
    public bool Converge(FaultInjector faults)
    {
        faults.Heal();
        Settle();
        AwaitConnections();
        Require(BecomesQuiet(30 * Second), "requests were still under way 30 s after healing");
        HealRecords();
        if (world.Excuses.Checks("runs, for agreement without reads", world.Shape.RepairsItself ? null : "anti-entropy is off"))
            WaitUntil(ReplicasAgree, "after healing all replicas of every key agree", "replicas still differed, without any read,");
        if (world.Shape.RepairsItself)
            WaitUntil(() => _trees.Look() is null, "after healing all replicas of every key agree", "a Merkle tree was still wrong");
        if (world.Shape.StoresAreItsOwn)
            WaitUntil(HintsAreDrained, StrayChecker.NothingStrays, "hints were still kept");
        if (world.Shape.Changes)
            WaitForClearing();
        if (world.Shape is { RepairsItself: true, WaitsForReaping: true })
            WaitUntil(NothingDeadIsLeft, "deleted keys are reaped in the end", "tombstones were still held");
        AwaitSpace();
        for (int round = 0; round < 2 || (round < TriesMax && MayHaveRefusedRepairs()); round++)
        {
            Final.Reads.Clear();
            foreach (WorkloadKey key in plan.Keys)
            {
                Final.Reads.Add(Ask(key, OperationKind.Get, null));
                Require(BecomesQuiet(10 * Second), "repairs were still under way after 10 s");
            }
        }

        // A read that finds an expired value between its removals from two replicas restores it on one; the next
        // comparison ends that difference. Without comparisons the reaper does.
        Func<bool> agree = world.Shape.RepairsItself ? ReplicasAgree : () => !plan.Keys.Any(IsPartlyReaped);
        WaitUntil(agree, "after healing all replicas of every key agree", "replicas still differed after the last reads,");
        if (world.Violation is null)
            Inspect();
        foreach (WorkloadKey key in plan.Keys)
        {
            if (world.Violation is null)
                Ask(key, OperationKind.Put, Final.Reads[key.Index].Context is null ? null : Final.Reads[key.Index]);
        }

        if (world is { Violation: null, Shape.StoresAreItsOwn: true })
            new ScanInspection(world).Run();
        return world.Violation is null;
    }

    /// <summary>Ends the faults that a check has added.</summary>
    public void Reconnect()
    {
        network.Heal();
        AwaitConnections();
    }

    private void AwaitConnections()
    {
        Require(
            world.RunUntil(() => AllUp() && network.IsWhole, world.Now + (10 * Second)), "nodes and connections did not come back in 10 s");
        world.Wait(Second / 100);
        Require(
            world.RunUntil(() => reachability.AllBelieve(world.Members), world.Now + (10 * Second)),
                "10 s after healing somebody was still believed unreachable");
    }

    // Scrubs find the damaged records that no request reads.
    private void HealRecords()
    {
        HashSet<StoreKey> keys = [.. plan.Keys.Select(static key => key.Store)];
        WaitUntil(() => world.Damaged.FirstLeft(keys) is null, DamagedRecordsHeal, "a damaged record was not replaced");
        WaitUntil(() => !world.Deployed.Any(DamagedRecords.HasRemovableDamage), DamageIsRemoved, "a damaged file was not replaced");
    }

    // A store notices free space at its next measurement. Until then it refuses the repair of a read, and nothing else repairs the
    // further owners of a larger N.
    private void AwaitSpace() => Require(
        world.RunUntil(() => world.Deployed.All(HasSpace), world.Now + (10 * Second)),
        "a store still refused writes 10 s after its disk had space again");

    // The other workloads can still fill a tiny queue, which then refuses the repair of a read. Without comparisons nothing repeats it.
    private bool MayHaveRefusedRepairs() => world.Shape is { IsCrowded: true, RepairsItself: false } && !ReplicasAgree();

    private static bool HasSpace(SimNode node) => node.Life?.Store.Log.Status.Disk?.Shortage is null;

    private void Settle()
    {
        if (world.Shape.Changes)
            world.Wait(3 * Second);
        new SettledCluster(world).Wait();
    }

    private void WaitUntil(Func<bool> done, string promise, string story)
    {
        if (world.Persists(() => !done(), RepairTicksMax, Second / 4))
            world.Fail(promise, $"{story} {RepairTicksMax / Second} s after healing");
    }

    // Anti-entropy knows the cluster's own N; further owners of a larger N are repaired by reads.
    private bool ReplicasAgree()
    {
        foreach (WorkloadKey key in plan.Keys)
        {
            ReadOnlyMemory<byte>? first = null;
            foreach (NodeId owner in OwnersOf(key, world.Ring.ReplicaCount))
            {
                ReadOnlyMemory<byte> found = StoreOf(owner).Look(key.Store).Object;
                first ??= found;
                if (!found.Span.SequenceEqual(first.Value.Span) && !(SiblingSetCodec.TryDecode(found, out SiblingSet one)
                    && SiblingSetCodec.TryDecode(first.Value, out SiblingSet other) && ConvergenceChecker.Agree(one, other)))
                    return false;
            }
        }

        return true;
    }

    private bool IsPartlyReaped(WorkloadKey key)
    {
        ReadOnlyMemory<byte>[] held = [.. OwnersOf(key, LargestN(key)).Select(owner => StoreOf(owner).Look(key.Store).Object)];
        return Array.Exists(held, static one => one.IsEmpty) && Array.Exists(held, static one =>
            SiblingSetCodec.TryDecode(one, out SiblingSet set) && DeadRule.IsDead(set, DateTimeOffset.UnixEpoch, default));
    }

    // A node that was declared dead cannot deliver its hints.
    private bool HintsAreDrained() =>
        world.Deployed.All(node => world.Line.WasDeclaredDead(node) || node.Life!.Store.KeysOf(StoreSpace.Hints).Count == 0);

    // Where requests used a larger N than the cluster's, only a read copies the tombstone to the other owners.
    private bool NothingDeadIsLeft()
    {
        foreach (WorkloadKey key in plan.Keys)
        {
            if (LargestN(key) > world.Ring.ReplicaCount)
                continue;
            foreach (SimNode node in world.Members)
            {
                if (SiblingSetCodec.TryDecode(StoreOf(node.Id).Look(key.Store).Object, out SiblingSet set) && IsWhollyDeleted(set))
                    return false;
            }
        }

        return true;
    }

    private bool IsWhollyDeleted(SiblingSet set)
    {
        bool all = set.Count > 0;
        foreach (VersionedValue value in set.Values)
            all &= value.Content.IsTombstone && (value.Content.ExpiryTime() is not { } expiry || HasPassed(expiry));
        return all;
    }

    // When most clocks have gone back since one owner freed a value, the other owners rightly keep it until it expires again.
    private bool HasPassed(DateTimeOffset time) => world.Members.Count(node => node.Clock.GetUtcNow() >= time) > world.Members.Count / 2;

    private NodeStore StoreOf(NodeId node) => world.NodeOf(node).Life!.Store;

    private int LargestN(WorkloadKey key) => world.Shape.Resizes ? world.Ring.ReplicaCount : key.Replicas;

    private int ReplicasOf(WorkloadKey key) => Math.Min(LargestN(key), world.Ring.MembersInOrder.Count);

    private PreferenceList OwnersOf(WorkloadKey key, int n) => world.Ring.OwnersOf(world.Ring.PartitionOf(key.Store), n);

    private bool AllUp() => world.Deployed.All(static node => node.IsUp);

    private bool BecomesQuiet(long ticksMax)
    {
        world.AwaitsQuiet = true;
        bool isQuiet = world.RunUntil(IsQuiet, world.Now + ticksMax);
        world.AwaitsQuiet = false;
        return isQuiet;
    }

    private bool IsQuiet() =>
        network.UnderWay == 0 && world.Deployed.All(static node => node.Life is { Requests: 0, Store.IsIdle: true });

    private Operation Ask(WorkloadKey key, OperationKind kind, Operation? source)
    {
        Operation? asked = null;
        for (int tries = 0; tries < TriesMax && world.Violation is null; tries++)
        {
            Operation? done = null;
            asked = Make(key, kind, source);
            clients.Invoke(asked, 8, operation => done = operation);
            world.RunUntil(() => done is not null, world.Now + (10 * Second));
            if (done is { Outcome: OperationOutcome.Ok })
                return done;

            // Coordinators leave out a node with a full disk for a second.
            bool wasFull = done?.Error?.Code == KvErrorCode.InsufficientStorage;
            world.Wait(wasFull ? Second / 2 : Second / 10);
        }

        Require(false, $"{asked} did not succeed in {TriesMax} tries: {asked?.Error?.Detail}");
        return asked!;
    }

    private Operation Make(WorkloadKey key, OperationKind kind, Operation? source) => new()
    {
        Number = history.NextNumber,
        Session = -1,
        Kind = kind,
        Key = key,
        Node = world.Members[_random.Next(world.Members.Count)].Index,
        N = ReplicasOf(key),
        R = ReplicasOf(key),
        W = ReplicasOf(key),
        Strict = true,
        Timeout = TimeSpan.FromSeconds(2),
        InvokedAt = world.Now,
        Source = source,
    };

    private void Inspect()
    {
        foreach (WorkloadKey key in plan.Keys)
        {
            var objects = new List<SiblingSet>();
            foreach (NodeId owner in OwnersOf(key, LargestN(key)))
            {
                StoreReadResponse found = StoreOf(owner).Look(key.Store);
                bool whole = SiblingSetCodec.TryDecode(found.Object, out SiblingSet set);
                Require(found.Outcome == StoreOutcome.Done && whole, $"{owner} answers {found.Outcome} for {key.Entry} after healing");
                objects.Add(set);
            }

            Final.Objects.Add([.. objects]);
        }

        Final.Strays.AddRange(FindStrays());
    }

    // A member that returned from a backup, or is alive after it was declared dead, clears late, and no change waits
    // for it. The checker reports what is left then.
    private void WaitForClearing() => world.Persists(() => FindStrays().Count > 0, RepairTicksMax, Second / 4);

    private List<StrayObject> FindStrays()
    {
        var strays = new List<StrayObject>();

        // A node that never completed its join starts empty when it joins again.
        foreach (SimNode node in world.Deployed)
        {
            if (world.Line.WasMember(node) && !world.Line.WasDeclaredDead(node) && HasCleared(node))
                AddStrays(node, strays);
        }

        return strays;
    }

    // A node that left and was restored from a backup holds what it had cleared, and no change waits for it: the
    // operator must clear it.
    private bool HasCleared(SimNode node) => world.Members.Contains(node) || !node.IsRestored;

    private void AddStrays(SimNode node, List<StrayObject> strays)
    {
        foreach (StoreKey held in node.Life!.Store.KeysOf(StoreSpace.Objects))
        {
            bool isOfBuckets = BucketWorkload.Uses(held) || CacheWorkload.Uses(held) || HistoryKeys.Uses(held);
            if (world.Ring.Buckets.IsRetired(held) || (isOfBuckets && world.Ring.Owns(node.Id, world.Ring.PartitionOf(held))))
                continue;
            WorkloadKey? key = plan.Keys.FirstOrDefault(candidate => candidate.Store.Equals(held));
            if ((held.Bucket is StructureSession.Bucket or OrderedCalls.Bucket or MixedClients.Database || held.IsStrong
                || held.IsDecision || held.Bucket is Bank.Bucket or Bank.Database or ChainSession.Bucket)
                && world.Ring.Owns(node.Id, world.Ring.PartitionOf(held)))
                continue;
            if (held.Bucket is Bank.Bucket && world.Shape.OwnQuorum()?.N is { } ownN
                && world.Ring.OwnersOf(world.Ring.PartitionOf(held), ownN).Contains(node.Id))
                continue;

            // Anti-entropy copies a key to all its default owners, also one that was written with a smaller N.
            if (key is null && !world.Shape.StoresAreItsOwn)
                continue;
            if (key is not null && OwnersOf(key, Math.Max(LargestN(key), world.Ring.ReplicaCount)).Contains(node.Id))
                continue;
            SiblingSet set = node.Life.Store.WholeSetOf(held) ?? SiblingSet.Empty;
            strays.Add(new StrayObject(node.Id, key?.Index ?? -1, set));
        }
    }

    private void Require(bool condition, string story)
    {
        if (!condition)
            world.Fail(Promise, story);
    }
}
