using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Decides which member drives a change and which step it proposes next; pure.</summary>
internal static class DriverRules
{
    /// <summary>The first reachable member by name that is not declared dead; null when there is none.</summary>
    public static NodeId? DriverOf(ClusterConfiguration configuration, Func<NodeId, bool> isReachable) =>
        configuration.Members.FirstOrDefault(member => !configuration.Gone.Contains(member.Node) && isReachable(member.Node))?.Node;

    /// <summary>The configuration to propose now; null when the driver must wait.</summary>
    /// <param name="secret">This node's proposal for a cluster that has none.</param>
    public static ClusterConfiguration? NextOf(
        ClusterConfiguration configuration,
        IReadOnlyList<RingMember> everyone,
        MemberStatuses statuses,
        LeaseTerms terms,
        RandomSource random,
        ClusterSecret? secret)
    {
        Func<NodeId, ulong> storeIdOf = node => statuses.StoreIdOf(node, configuration.Epoch);
        if (configuration.ClusterId == 0)
        {
            if (!CanFound(configuration, statuses))
                return null;
            ClusterConfiguration founded = ConfigurationSteps.Found(configuration, Math.Max(1, random.NextUInt64()), storeIdOf);
            return SecretRules.Founded(FormatRules.FoundedAt(founded, FormatRules.AllowedByAll(configuration, statuses)), secret);
        }

        if (configuration.Members.Any(member => IsOther(configuration, member, statuses))
            || configuration.Next?.Any(member => member.StoreId != 0 && IsOther(configuration, member, statuses)) == true)
            return ConfigurationSteps.Reidentify(configuration, storeIdOf);

        // A change that waits for a member must not let the others' leases expire.
        if (configuration.Phase == TopologyPhase.Settled || !everyone.All(member => IsDone(configuration, statuses.Of(member.Node))))
        {
            return FormatRules.NextOf(configuration, statuses) ?? SecretRules.NextOf(configuration, secret)
                ?? LeasePlanning.NextOf(configuration, everyone, statuses, terms);
        }

        return ConfigurationSteps.Advance(configuration, storeIdOf);
    }

    /// <summary>Whether all members have entered the configuration's work epoch. Once true it stays true.</summary>
    public static bool HaveAllEntered(
        ClusterConfiguration configuration, IReadOnlyList<RingMember> everyone, MemberStatuses statuses, int aheadMax) =>
        everyone.All(member => statuses.Of(member.Node) is { } status
            && ReportedEpochs.Reaches(status.EnteredEpoch, configuration.WorkEpoch, configuration.Epoch, aheadMax));

    /// <summary>
    /// Whether the node has entered the epoch and done its work. It must report this very epoch, so that its data directory
    /// is known. A later epoch is either false, or shows that the next step is decided already.
    /// </summary>
    public static bool IsDone(ClusterConfiguration configuration, TopologyPollResponse? status) =>
        status is not null && ReportedEpochs.Reaches(status.Epoch, configuration.Epoch, known: configuration.Epoch, aheadMax: 0)
        && status.EnteredEpoch >= configuration.WorkEpoch
        && (!configuration.HasWork || (status.Work.Epoch == configuration.WorkEpoch && status.Work.IsDone));

    /// <summary>The number of votes that decide the next epoch: all members to found a cluster, otherwise a majority.</summary>
    public static int QuorumOf(ClusterConfiguration configuration) =>
        configuration.ClusterId == 0 ? configuration.Members.Count : (configuration.Members.Count(Refounding.Votes) / 2) + 1;

    /// <summary>
    /// Whether so many members lost their data directories that no quorum remains, so that nothing newer can have been decided:
    /// all living members have reported their directories for this epoch.
    /// </summary>
    /// <param name="storeId">The data directory of this node, which is one of those that lost theirs.</param>
    public static bool IsMemoryLost(ClusterConfiguration configuration, NodeId self, ulong storeId, MemberStatuses statuses)
    {
        int unchanged = 0;
        foreach (RingMember member in configuration.Members)
        {
            if (configuration.Gone.Contains(member.Node))
                continue;
            ulong reported = member.Node == self ? storeId : statuses.StoreIdOf(member.Node, configuration.Epoch);
            if (reported == 0)
                return false;
            unchanged += reported == member.StoreId ? 1 : 0;
        }

        return unchanged < QuorumOf(configuration);
    }

    // A member at a later epoch prevents founding: this node may have lost its disk and must fetch that epoch instead.
    // So does one whose level is in doubt, because the cluster is founded at the level that all allow.
    // So does one that still catches up: if another founder then died, the two that are left might not be a majority of voters.
    private static bool CanFound(ClusterConfiguration configuration, MemberStatuses statuses) => configuration.Members.All(
        member => statuses.CurrentOf(member.Node) is { StoreId: not 0, Work.IsDone: true } status && status.Epoch == configuration.Epoch);

    private static bool IsOther(ClusterConfiguration configuration, RingMember member, MemberStatuses statuses) =>
        !configuration.Gone.Contains(member.Node) && statuses.StoreIdOf(member.Node, configuration.Epoch) is var storeId and not 0
            && storeId != member.StoreId;
}
