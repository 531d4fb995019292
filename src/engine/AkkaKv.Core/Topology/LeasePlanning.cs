using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>
/// Decides which leases of worker numbers the driver proposes; pure. A lease is measured by its holder's clock, which the
/// holder reports, because that clock is in its ids. The driver's clock is not used, and the lease of a silent node is not
/// renewed.
/// </summary>
internal static class LeasePlanning
{
    /// <summary>The configuration with all leases that are due; null when none is.</summary>
    public static ClusterConfiguration? NextOf(
        ClusterConfiguration configuration, IReadOnlyList<RingMember> everyone, MemberStatuses statuses, LeaseTerms terms)
    {
        if ((configuration.Workers ?? FirstLeases(configuration, everyone, statuses)) is not { } workers)
            return null;
        var plan = new LeasePlan(workers, everyone, (long)terms.Length.TotalMilliseconds);
        (TopologyPollResponse Status, WorkerNeed Need)[] needs =
        [
            .. NeedsOf(configuration, everyone, statuses)
                .Where(report => report.Need.Count == workers.Count && report.Need.Layout == workers.Layout)
                .Where(report => statuses.ClockAhead(report.Status.From, terms.Now) == TimeSpan.Zero),
        ];

        // Manually assigned numbers first, so that they are not leased to another node.
        foreach ((TopologyPollResponse status, WorkerNeed need) in needs)
        {
            if (need.ByHand is { } worker)
                plan.Reserve(worker, status.From, status.StoreId, need.Process);
        }

        foreach ((TopologyPollResponse status, WorkerNeed need) in needs)
        {
            if (need.ByHand is null)
                plan.Lease(status.From, status.StoreId, need);
        }

        return plan.IsDue || configuration.Workers is null ? ConfigurationSteps.Lease(configuration, plan.Result()).Configuration : null;
    }

    /// <summary>The id layouts that the members reported, each with the members that use it.</summary>
    public static IReadOnlyList<(string Layout, IReadOnlyList<NodeId> Nodes)> LayoutsOf(
        ClusterConfiguration configuration, IReadOnlyList<RingMember> everyone, MemberStatuses statuses) =>
        [.. NeedsOf(configuration, everyone, statuses)
            .GroupBy(report => report.Need.Layout, report => report.Status.From, StringComparer.Ordinal)
            .Select(group => (group.Key, (IReadOnlyList<NodeId>)[.. group]))];

    // The first leases require that all members have reported their layout and their manually assigned number, so that no
    // number in use is leased to another node.
    private static WorkerLeases? FirstLeases(
        ClusterConfiguration configuration, IReadOnlyList<RingMember> everyone, MemberStatuses statuses)
    {
        bool haveAllReported = everyone.All(
            member => statuses.Of(member.Node) is { Workers: not null, StoreId: not 0 } status && status.Epoch == configuration.Epoch);
        if (!haveAllReported)
            return null;
        IReadOnlyList<(string Layout, IReadOnlyList<NodeId> Nodes)> layouts = LayoutsOf(configuration, everyone, statuses);
        return layouts is [(string Layout, IReadOnlyList<NodeId> Nodes)] && statuses.Of(layouts[0].Nodes[0])!.Workers is { } need
            ? new WorkerLeases(need.Count, layouts[0].Layout, 0, [])
            : null;
    }

    // Only reports of the current epoch count: an older one may describe a lost disk or an outdated clock.
    private static IEnumerable<(TopologyPollResponse Status, WorkerNeed Need)> NeedsOf(
        ClusterConfiguration configuration, IReadOnlyList<RingMember> everyone, MemberStatuses statuses)
    {
        foreach (RingMember member in everyone)
        {
            if (statuses.Of(member.Node) is { StoreId: not 0, Workers: { Count: > 0 } need } status && status.Epoch == configuration.Epoch
                && (member.StoreId == 0 || member.StoreId == status.StoreId))
                yield return (status, need);
        }
    }
}

/// <summary>The terms of new leases.</summary>
/// <param name="Length">The duration of a lease. It is renewed when less than half is left.</param>
/// <param name="Now">The monotonic clock.</param>
internal sealed record LeaseTerms(TimeSpan Length, TimeSpan Now);

/// <summary>The leases of the next configuration while they are computed.</summary>
internal sealed class LeasePlan(WorkerLeases before, IReadOnlyList<RingMember> everyone, long lengthMillis)
{
    private readonly SortedDictionary<int, WorkerLease> _leases = new(before.Leases.ToDictionary(static lease => lease.Worker));
    private readonly List<WorkerLease> _early = [];
    private long _floor = before.FloorMillis;

    /// <summary>Whether any lease must change.</summary>
    public bool IsDue { get; private set; }

    /// <summary>Leases a manually assigned number permanently, unless another node holds or held it.</summary>
    /// <param name="process">The process of the node that may use it; 0 permits every process.</param>
    public void Reserve(int worker, NodeId node, ulong storeId, ulong process)
    {
        if (worker < 0 || worker >= before.Count)
            return;
        if (!_leases.TryGetValue(worker, out WorkerLease? found))
            Take(new WorkerLease(worker, node, storeId, _floor, long.MaxValue) { Process = process });
        else if (found.Node == node && !found.IsGivenUp && (found.IsByHand || found.StoreId == storeId))
            Reserve(found, found with { StoreId = storeId, UntilMillis = long.MaxValue, Process = process });
        else if (!found.IsByHand && !found.IsHeldBy(everyone))
            Set(new WorkerLease(worker, node, storeId, found.UntilMillis, long.MaxValue) { Process = process });
    }

    private void Reserve(WorkerLease found, WorkerLease reserved)
    {
        if (found != reserved)
            Set(reserved);
    }

    /// <summary>
    /// Renews the data directory's lease when it is due, confirms a new process for it, exchanges its number, or grants it one.
    /// </summary>
    /// <param name="need">What the node reported, with its own clock.</param>
    public void Lease(NodeId node, ulong storeId, WorkerNeed need)
    {
        if (before.Of(node, storeId) is not { } held)
        {
            if (Free(node, storeId, need) is { } first)
                Take(first);
            return;
        }

        if (need.GivesUp == held.Worker && Free(node, storeId, need) is { } other && other.FromMillis < need.NowMillis)
        {
            Exchange(node, storeId, other);
            return;
        }

        long until = Math.Max(held.UntilMillis, need.NowMillis + lengthMillis);
        WorkerLease renewed = held with { UntilMillis = until, Process = need.Process };
        if (held.Process != need.Process || held.UntilMillis - need.NowMillis < lengthMillis / 2)
            Set(renewed);
        else if (held.UntilMillis - need.NowMillis < lengthMillis * 3 / 4)
            _early.Add(renewed);
    }

    /// <summary>The result. Leases that will be due soon are renewed as well, to save decisions.</summary>
    public WorkerLeases Result()
    {
        foreach (WorkerLease lease in _early)
            _leases[lease.Worker] = lease;
        return before with { FloorMillis = _floor, Leases = [.. _leases.Values] };
    }

    // The node has never used the new number in the new range, and never uses the old one again.
    private void Exchange(NodeId node, ulong storeId, WorkerLease other)
    {
        foreach (WorkerLease old in before.Leases.Where(lease => lease.IsOf(node, storeId)))
            Set(old with { IsGivenUp = true });
        Take(other);
    }

    // A number that was never leased, otherwise the one whose lease ended first; null when all are in use.
    private WorkerLease? Free(NodeId node, ulong storeId, WorkerNeed need)
    {
        int free = 0;
        while (_leases.ContainsKey(free))
            free++;
        WorkerLease? ended = EndedFirst();
        bool isUnused = free < before.Count && (ended is null || _floor <= ended.UntilMillis);
        if (!isUnused && ended is null)
            return null;
        long from = isUnused ? _floor : ended!.UntilMillis;
        return new WorkerLease(isUnused ? free : ended!.Worker, node, storeId, from, Math.Max(from, need.NowMillis) + lengthMillis)
        {
            Process = need.Process,
        };
    }

    private void Take(WorkerLease lease)
    {
        if (!_leases.ContainsKey(lease.Worker) && _leases.Count >= WorkerLeases.LeasesMax)
        {
            if (EndedFirst() is not { } forgotten)
                return;
            _leases.Remove(forgotten.Worker);
            _floor = Math.Max(_floor, forgotten.UntilMillis);
        }

        Set(lease);
    }

    private WorkerLease? EndedFirst() =>
        _leases.Values.Where(lease => !lease.IsByHand && !lease.IsHeldBy(everyone)).MinBy(static lease => lease.UntilMillis);

    private void Set(WorkerLease lease)
    {
        _leases[lease.Worker] = lease;
        IsDue = true;
    }
}
