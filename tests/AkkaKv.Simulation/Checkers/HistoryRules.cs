using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// The configurations that may follow another one, derived from the design independently of the product.
/// </summary>
internal static class HistoryRules
{
    /// <returns>Null when it may follow; otherwise the reason why not.</returns>
    public static string? WhyNot(ClusterConfiguration before, ClusterConfiguration after)
    {
        if (after.Partitions != before.Partitions)
            return "Q never changes";
        if ((after.ReplicaCount, after.NextReplicaCount) != ReplicasAfter(before, after.Phase))
            return "N changes only at the end of a change that was staged with it";
        if (before.ClusterId != 0 && after.ClusterId != before.ClusterId)
            return "a cluster keeps its id";
        if (before.ClusterId == 0 && (after.ClusterId == 0 || !IsSameRing(before with { Formats = after.Formats }, after)))
            return "the first step founds the cluster and changes nothing else";
        if (after.Formats.Required < before.Formats.Required || after.Formats.Active < before.Formats.Active)
            return "a format level never falls";

        // A member that only moves to another address changes no owner, and still takes the cluster through all phases.
        bool movesRing = before.ClusterId == 0 || !IsSameRing(before, after) || before.Secret != after.Secret
            || (before.Generation == 0 && (after.Generation > 0 || LateIn(after) > LateIn(before)))
            || (before.Phase != after.Phase && after.Phase != TopologyPhase.Settled);
        if (after.RingEpoch != (movesRing ? after.Epoch : before.RingEpoch))
            return "the ring's epoch changes exactly when the ring does";
        if (after.WorkEpoch != (IsOnlyOfLeases(before, after) ? before.WorkEpoch : after.Epoch))
            return "the epoch of the work stays exactly when nothing but leases or buckets change";
        return IsStep(before, after) ? null : $"{after.Phase} does not follow {before.Phase} like this";
    }

    /// <summary>
    /// Whether every member must have entered the first configuration before the second: when a change continues or
    /// ends, aborted ones included.
    /// </summary>
    public static bool WaitsForAll(ClusterConfiguration before, ClusterConfiguration after) => (before.Phase, after.Phase) switch
    {
        (TopologyPhase.WriteBothReadOld, TopologyPhase.WriteBothReadNew) => true,
        (TopologyPhase.WriteBothReadNew, TopologyPhase.WriteNew) => true,
        (TopologyPhase.WriteNew, TopologyPhase.Settled) => true,
        (TopologyPhase.WriteBothReadOld, TopologyPhase.WriteNew) => before.IsTakenBack,
        _ => false,
    };

    private static int LateIn(ClusterConfiguration configuration) => configuration.Members.Count(UpgradeRules.IsLate);

    private static (int N, int? Next) ReplicasAfter(ClusterConfiguration before, TopologyPhase phase) => (before.Phase, phase) switch
    {
        (_, TopologyPhase.Settled) => (before.IsTakenBack ? before.ReplicaCount : before.NextReplicaCount ?? before.ReplicaCount, null),
        (TopologyPhase.Settled, _) => (before.ReplicaCount, before.Staged.Max(static change => change.ReplicaCount)),
        _ => (before.ReplicaCount, before.NextReplicaCount),
    };

    private static bool IsStep(ClusterConfiguration before, ClusterConfiguration after)
    {
        bool staysMembers = AreAlike(before.Members, after.Members);
        bool staysNext = AreAlike(before.Next, after.Next);
        return (before.Phase, after.Phase) switch
        {
            (TopologyPhase.WriteNew, TopologyPhase.Settled) =>
                after.Next is null && !after.IsTakenBack && AreAlike(before.IsTakenBack ? before.Members : before.Next, after.Members),
            (TopologyPhase.Settled, TopologyPhase.Settled) => staysMembers,
            (TopologyPhase.Settled, TopologyPhase.WriteBothReadOld) => staysMembers && after.Next is not null,
            (TopologyPhase.WriteBothReadOld, TopologyPhase.WriteBothReadNew) => staysMembers && staysNext && !before.IsTakenBack,
            (TopologyPhase.WriteBothReadNew, TopologyPhase.WriteNew) => staysMembers && staysNext,
            (TopologyPhase.WriteBothReadNew, TopologyPhase.WriteBothReadOld) => staysMembers && staysNext && after.IsTakenBack,
            (TopologyPhase.WriteBothReadOld, TopologyPhase.WriteNew) => staysMembers && staysNext && after.IsTakenBack,
            _ => before.Phase == after.Phase && staysMembers && staysNext && after.IsTakenBack == before.IsTakenBack,
        };
    }

    private static bool IsOnlyOfLeases(ClusterConfiguration before, ClusterConfiguration after) =>
        ConfigurationText.Of(before) != ConfigurationText.Of(after with { Epoch = before.Epoch, LeaseEpochs = before.LeaseEpochs })
        && ConfigurationText.Of(Bare(before)) == ConfigurationText.Of(Bare(after));

    private static ClusterConfiguration Bare(ClusterConfiguration configuration) =>
        configuration with { Epoch = 1, LeaseEpochs = 0, Workers = null, Buckets = BucketCatalog.Empty };

    private static bool IsSameRing(ClusterConfiguration before, ClusterConfiguration after)
    {
        RingTopology old = before.Ring;
        RingTopology now = after.Ring;
        return old.Formats == now.Formats && AreAlike(old.Members, now.Members) && AreAlike(old.SecondMembers, now.SecondMembers)
            && old.ReplicaCount == now.ReplicaCount;
    }

    private static bool AreAlike(IReadOnlyList<RingMember>? left, IReadOnlyList<RingMember>? right) =>
        left is null || right is null ? left is null && right is null : left.Select(ShareOf).SequenceEqual(right.Select(ShareOf));

    private static (NodeId, double, string) ShareOf(RingMember member) => (member.Node, member.Weight, member.Zone);
}
