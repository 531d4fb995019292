using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Explains why a node has no worker number and what to do about it.</summary>
internal static class LeaseDiagnostics
{
    /// <summary>The reason for the node itself; null when nothing prevents a decision.</summary>
    public static Reason? WhyNoLease(
        NodeId self, ulong storeId, WorkerSettings? settings, ClusterConfiguration current, MemberStatuses statuses, TimeSpan now)
    {
        if (settings is null)
            return WorkerReasons.StartedWithoutIds();
        if (storeId == 0)
            return WorkerReasons.NoDirectory();
        if (current.ClusterId == 0)
            return Reason.Join(WorkerReasons.NotFounded(), ChangeBlockers.WhyNotFounded(current, statuses, now));
        if (!StagedChanges.Has(current.Everyone, self))
            return WorkerReasons.NotMember(self.Name);
        if (current.KnowsOther(self, storeId))
            return Reason.Join(WorkerReasons.UnknownDirectory(), ChangeBlockers.MissingVotes(current, statuses, now));
        if (current.Workers is not { } workers)
            return WorkerReasons.NoLayout();
        if (workers.Layout != settings.Layout)
            return WorkerReasons.OwnLayout(workers.Layout, settings.Layout);
        if (settings.ByHand is { } worker && ConflictOf(workers, worker, self, storeId, current.Everyone) is { } conflict)
            return conflict;
        return Exhausted(workers, current.Everyone)
            ?? (ChangeBlockers.MissingVotes(current, statuses, now) is { IsNone: false } missing ? missing : null);
    }

    /// <summary>The problems of all nodes that an operator must solve.</summary>
    public static IReadOnlyList<Reason> ProblemsOf(
        ClusterConfiguration configuration, IReadOnlyList<RingMember> everyone, MemberStatuses statuses, TimeSpan now)
    {
        var problems = new List<Reason>();
        foreach (RingMember member in everyone)
        {
            if (statuses.ClockAhead(member.Node, now) is { TotalSeconds: > 0 } ahead)
                problems.Add(WorkerReasons.ClockAhead(member.Node.Name, (long)ahead.TotalSeconds));
        }

        IReadOnlyList<(string Layout, IReadOnlyList<NodeId> Nodes)> layouts = LeasePlanning.LayoutsOf(configuration, everyone, statuses);
        if (layouts.Count == 0)
            return problems;
        if (configuration.Workers is { } workers)
            AddMemberProblems(configuration, workers, everyone, statuses, problems);
        else if (layouts.Count > 1)
        {
            problems.Add(WorkerReasons.LayoutsDiffer());
            problems.AddRange(layouts.Select(layout => WorkerReasons.Layout(layout.Layout, [.. layout.Nodes.Select(node => node.Name)])));
        }
        else if (NamesOf(everyone, member => !statuses.IsReachable(member.Node)) is { Length: > 0 } silent)
            problems.Add(WorkerReasons.LayoutsUnknown(silent));
        return problems;
    }

    private static string[] NamesOf(IReadOnlyList<RingMember> members, Func<RingMember, bool> isMeant) =>
        [.. members.Where(isMeant).Select(member => member.Node.Name)];

    private static void AddMemberProblems(
        ClusterConfiguration configuration, WorkerLeases workers, IReadOnlyList<RingMember> everyone, MemberStatuses statuses,
        List<Reason> problems)
    {
        bool isAnyWithout = false;
        foreach (RingMember member in everyone)
        {
            if (statuses.Of(member.Node) is not { Workers: { Count: > 0 } need, StoreId: var storeId } status
                || status.Epoch != configuration.Epoch)
                continue;
            if (need.Layout != workers.Layout)
                problems.Add(WorkerReasons.OtherLayout(member.Node.Name, need.Layout, workers.Layout));
            else if (need.ByHand is { } worker && ConflictOf(workers, worker, member.Node, storeId, everyone) is { } conflict)
                problems.Add(Reason.Join(WorkerReasons.NoIds(member.Node.Name), conflict));
            else
                isAnyWithout |= need.ByHand is null && workers.Of(member.Node, storeId) is null;
        }

        if (isAnyWithout && Exhausted(workers, everyone) is { } exhausted)
            problems.Add(exhausted);
    }

    private static Reason? ConflictOf(WorkerLeases workers, int worker, NodeId self, ulong storeId, IReadOnlyList<RingMember> everyone)
    {
        if (workers.Of(worker) is not { } found || found.IsOf(self, storeId))
            return null;
        if (found.IsByHand)
            return found.Node == self ? null : WorkerReasons.Assigned(worker, found.Node.Name);
        return found.IsHeldBy(everyone) ? WorkerReasons.Leased(worker, found.Node.Name) : null;
    }

    private static Reason? Exhausted(WorkerLeases workers, IReadOnlyList<RingMember> everyone)
    {
        int taken = workers.Leases.Count(lease => lease.IsByHand || lease.IsHeldBy(everyone));
        return taken < workers.Count ? null : WorkerReasons.Exhausted(workers.Count, workers.Layout, everyone.Count);
    }
}
