using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Explains what a change waits for.</summary>
internal static class ChangeBlockers
{
    private const int ListedMax = 10;

    /// <returns>None when no change is in progress or it is not waiting.</returns>
    public static Reason Of(ClusterConfiguration configuration, IReadOnlyList<RingMember> everyone, MemberStatuses statuses, TimeSpan now)
    {
        if (configuration.ClusterId == 0)
            return WhyNotFounded(configuration, statuses, now);
        var reasons = new List<Reason> { MissingVotes(configuration, statuses, now) };
        if (configuration.Phase != TopologyPhase.Settled)
            reasons.Add(Limited(everyone.Select(member => WhyNotDone(configuration, member.Node, statuses, now))));
        reasons.Add(Limited(LeaseDiagnostics.ProblemsOf(configuration, everyone, statuses, now)));
        return Reason.Join(reasons);
    }

    /// <summary>Why the node serves no requests until the members know its data directory; none when it serves them.</summary>
    public static Reason UnknownDirectory(NodeId self, bool isHeldBack) => isHeldBack ? ProgressReasons.HeldBack(self.Name) : Reason.None;

    /// <summary>Which members can't vote; none when enough of them can.</summary>
    public static Reason MissingVotes(ClusterConfiguration configuration, MemberStatuses statuses, TimeSpan now)
    {
        int needed = DriverRules.QuorumOf(configuration);
        Reason[] missing = [.. configuration.Members
            .Where(member => !statuses.IsReachable(member.Node) || IsOther(configuration, member, statuses))
            .Select(member => IsOther(configuration, member, statuses)
                ? ProgressReasons.OtherDirectory(member.Node.Name)
                : Unreachable(member.Node, statuses, now))];
        int voters = configuration.Members.Count - missing.Length;
        return voters >= needed
            ? Reason.None
            : Reason.Join(ProgressReasons.NoMajority(needed, configuration.Members.Count, voters), Limited(missing));
    }

    /// <summary>Why no change can be staged yet.</summary>
    public static Reason WhyNotFounded(ClusterConfiguration configuration, MemberStatuses statuses, TimeSpan now)
    {
        bool areAllReachable = configuration.Members.All(member => statuses.IsReachable(member.Node));
        Reason missing = Limited(configuration.Members.Select(member => WhyNotReported(member.Node, areAllReachable, statuses, now)));
        return missing.IsNone ? ProgressReasons.Founding() : Reason.Join(ProgressReasons.Unfounded(configuration.Members.Count), missing);
    }

    private static Reason WhyNotReported(NodeId node, bool areAllReachable, MemberStatuses statuses, TimeSpan now)
    {
        if (!statuses.IsReachable(node))
            return Unreachable(node, statuses, now);
        return statuses.Of(node) switch
        {
            null => ProgressReasons.NoAnswer(node.Name),
            { StoreId: 0 } => ProgressReasons.NoDirectoryId(node.Name),
            { Epoch: 1, Work.IsDone: false } when areAllReachable => ProgressReasons.CatchingUp(node.Name),
            _ => Reason.None,
        };
    }

    private static Reason WhyNotDone(ClusterConfiguration configuration, NodeId node, MemberStatuses statuses, TimeSpan now)
    {
        TopologyPollResponse? status = statuses.Of(node);

        // A reachable member with a later epoch sends it soon.
        if ((status?.Epoch > configuration.Epoch && statuses.IsReachable(node)) || DriverRules.IsDone(configuration, status))
            return Reason.None;
        return Reason.Join(
            ProgressOf(configuration, node.Name, status), statuses.IsReachable(node) ? Reason.None : Unreachable(node, statuses, now));
    }

    private static Reason ProgressOf(ClusterConfiguration configuration, string node, TopologyPollResponse? status)
    {
        if (status is null || status.Epoch > configuration.Epoch)
            return ProgressReasons.NoAnswer(node);
        if (status.Epoch < configuration.Epoch)
            return ProgressReasons.Behind(node, status.Epoch);
        if (status.EnteredEpoch < configuration.WorkEpoch)
            return ProgressReasons.NotEntered(node, configuration.WorkEpoch);
        EpochWork work = status.Work;
        return work.Epoch == configuration.WorkEpoch
            ? Reason.Join(ProgressReasons.Working(node, work.PartitionsDone, work.Partitions), work.Waiting)
            : ProgressReasons.NotStarted(node);
    }

    private static Reason Unreachable(NodeId node, MemberStatuses statuses, TimeSpan now) => statuses.UnreachableSince(node) is { } since
        ? NodeReasons.UnreachableFor(node.Name, (long)(now - since).TotalSeconds)
        : NodeReasons.Unreachable(node.Name);

    private static bool IsOther(ClusterConfiguration configuration, RingMember member, MemberStatuses statuses) =>
        member.StoreId != 0 && statuses.Of(member.Node) is { StoreId: not 0 and var storeId } status
        && status.Epoch >= configuration.Epoch && storeId != member.StoreId;

    /// <summary>The first reasons, and the number of the others.</summary>
    public static Reason Limited(IEnumerable<Reason> all)
    {
        Reason[] reasons = [.. all.Where(reason => !reason.IsNone)];
        return reasons.Length <= ListedMax
            ? Reason.Join(reasons)
            : Reason.Join([.. reasons.Take(ListedMax), ProgressReasons.Others(reasons.Length - ListedMax)]);
    }
}
