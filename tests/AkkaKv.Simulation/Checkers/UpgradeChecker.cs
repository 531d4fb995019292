using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks on the disks that the logs of an upgraded cluster begin with one state, and that no earlier write changes it.</summary>
/// <remarks>Linearizability would allow that: a write without a reply may take effect at any later time.</remarks>
/// <param name="earlier">The last object that the earlier release has made for each key.</param>
internal sealed class UpgradeChecker(SimWorld world, IReadOnlyDictionary<StoreKey, SiblingSet> earlier) : IWorldObserver
{
    public const string OneStart = "the logs begin with the same ordered writes on all owners that are not late";
    public const string NoLateWrite = "after the logs have begun, a key gets only ballots above all earlier ones";

    // The ballot of its keys when the logs began, if an owner was up; null before.
    private Dictionary<StoreKey, ulong>? _start;

    // The loss of most copies takes their ballots with it.
    private bool HasMajorities => 2 * world.Disks.Losses.Count < world.Ring.ReplicaCount;

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is not StoreWriteRequest { Space: StoreSpace.Objects } write || !ObjectHead.TryDecode(write.Object, out var head))
            return;
        ulong ballot = BallotOf(write.Key, head.Set);
        if (HasMajorities && _start?.TryGetValue(write.Key, out ulong first) is true
            && ballot > first && ballot <= BallotOf(write.Key, earlier[write.Key])
            && StoredConfiguration.Of(process.Store) is { Generation: > 0 } known && !UpgradeRules.IsLate(known, process.Node.Id))
        {
            world.Fail(NoLateWrite, $"{write.Key} began with the ballot {first:x}, and {process.Node.Id} has now stored {head.Set}");
        }
    }

    public void ConfigurationSeen(ClusterConfiguration configuration)
    {
        if (_start is not null || configuration.Generation == 0)
            return;
        _start = [];
        var ring = RingSnapshot.Of(configuration.Ring);
        foreach (StoreKey key in earlier.Keys.Where(key => !ring.Buckets.IsRetired(key)))
        {
            SiblingSet[] copies = [.. ring.OwnersOf(ring.PartitionOf(key)).Select(world.NodeOf)
                .Where(owner => owner.IsUp && !configuration.KnowsOther(owner.Id, owner.StoreId))
                .Select(owner => CopyOf(owner, key)).OfType<SiblingSet>()];
            if (copies.MaxBy(copy => BallotOf(key, copy)) is not { } latest)
                continue;
            _start[key] = BallotOf(key, latest);

            // The owners reap a dead key one by one.
            if (Array.Exists(copies, copy => BallotOf(key, copy) != _start[key] && (!copy.Seen.IsEmpty || HasLastingValue(key, latest))))
                world.Fail(OneStart, $"{key} has the copies {string.Join<SiblingSet>(" and ", copies)}");
        }
    }

    // A register that has only a promise shows the ballot 1.
    private static ulong BallotOf(StoreKey key, SiblingSet set) =>
        !key.IsStrong ? set.Ballot : RegisterState.Of(set).Accepted is > 1 and var accepted ? accepted : 0;

    private static bool HasLastingValue(StoreKey key, SiblingSet set) => !set.Intent.IsEmpty
        || (!key.IsStrong && Array.Exists([.. set.Plain], static one => one.Content is { IsTombstone: false, ExpiresAtMillis: 0 }));

    private static SiblingSet? CopyOf(SimNode owner, StoreKey key) =>
        owner.Life!.Store.Look(key, StoreSpace.Objects) is { Outcome: StoreOutcome.Done } found
        && ObjectHead.TryDecode(found.Object, out ObjectHead head)
            ? head.Set
            : null;
}
