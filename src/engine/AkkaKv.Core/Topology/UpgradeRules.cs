using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>This node's late directory has only ordered writes that the logs have too. Sent only within a node.</summary>
internal sealed record LateDirectoryReverted : Message;

/// <summary>The decisions by which a cluster of an earlier release gets its logs; pure. See docs/internals/upgrade.md.</summary>
/// <remarks>
/// Invariant: the members that are not late include a majority of each partition's owners, and so have each committed write.
/// A late member is listed with another directory, so it counts as one that has lost its disk until the members accept its directory again.
/// </remarks>
internal static class UpgradeRules
{
    // In place of the id of a late member's directory.
    private const ulong LateStore = ulong.MaxValue - 1;

    /// <summary>The work of the epoch is to make the copies equal. A change of the members ends first.</summary>
    public static bool IsComparing(ClusterConfiguration configuration) =>
        configuration is { LacksLogs: true, Phase: TopologyPhase.Settled };

    public static bool IsLate(RingMember member) => member.StoreId == LateStore;

    public static bool IsLate(ClusterConfiguration configuration, NodeId node) =>
        StagedChanges.Find(configuration.Members, node) is { } member && IsLate(member);

    /// <summary>The logs have begun without the node, so its directory may have writes that must never appear.</summary>
    public static bool HasMissedStart(ClusterConfiguration configuration, NodeId node) =>
        configuration.Generation > 0 && IsLate(configuration, node);

    /// <summary>The step to propose now; null when there is none.</summary>
    /// <param name="isAbsent">The driver has waited long enough for the node.</param>
    public static ClusterConfiguration? NextOf(ClusterConfiguration configuration, MemberStatuses statuses, Func<NodeId, bool> isAbsent)
    {
        if (!IsComparing(configuration))
            return null;
        RingMember[] awaited = [.. configuration.Members.Where(static member => !IsLate(member))];
        if (Array.TrueForAll(awaited, member => HasCompared(configuration, statuses.Of(member.Node))))
            return BeginLogs(configuration);
        NodeId[] absent = [.. awaited.Select(static member => member.Node).Where(isAbsent)];
        return absent.Length > 0 && Without(configuration, absent) is var next && HasMajorities(next) ? next : null;
    }

    public static bool IsStep(ClusterConfiguration before, ClusterConfiguration after) => IsComparing(before) && HasMajorities(after)
        && ConfigurationRules.AreEqual(after, after.LacksLogs
            ? Without(before, [.. after.Members.Where(IsLate).Select(static member => member.Node)])
            : BeginLogs(before));

    // Both steps begin a ring, so the replicas refuse a node that has not heard of them.
    private static ClusterConfiguration BeginLogs(ClusterConfiguration before) => FormatRules.WithNewRing(before) with { Generation = 1 };

    private static ClusterConfiguration Without(ClusterConfiguration before, NodeId[] late) => FormatRules.WithNewRing(before) with
    {
        Members = [.. before.Members.Select(member => late.Contains(member.Node) ? member with { StoreId = LateStore } : member)],
    };

    private static bool HasCompared(ClusterConfiguration configuration, TopologyPollResponse? status) =>
        DriverRules.IsDone(configuration, status) && status!.Work.IsDone && status.Work.Epoch == configuration.WorkEpoch;

    private static bool HasMajorities(ClusterConfiguration configuration)
    {
        NodeId[] late = [.. configuration.Members.Where(IsLate).Select(static member => member.Node)];
        var ring = RingSnapshot.Of(configuration.Ring);
        return configuration.Members.Count - late.Length >= DriverRules.QuorumOf(configuration)
            && Enumerable.Range(0, ring.Partitions).Select(partition => ring.OwnersOf(partition))
                .All(owners => 2 * owners.Count(late.Contains) < owners.Count);
    }
}
