using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Topology;

/// <summary>
/// The rules for valid leases of worker numbers and for their succession: two holders of a number have disjoint time
/// ranges.
/// </summary>
internal static class LeaseRules
{
    public static void AddProblems(ClusterConfiguration configuration, List<Reason> problems)
    {
        if (configuration.LeaseEpochs < 0 || configuration.WorkEpoch < configuration.RingEpoch)
        {
            long most = configuration.Epoch - configuration.RingEpoch;
            problems.Add(LeaseReasons.EpochCount(most, configuration.RingEpoch, configuration.LeaseEpochs));
        }

        if (configuration.Workers is { } workers)
            AddProblems(workers, problems);
        else if (configuration.LeaseEpochs != 0 && configuration.Buckets.Epoch != configuration.Epoch)
            problems.Add(LeaseReasons.EpochsWithoutLeases());
    }

    /// <summary>Why <paramref name="after"/> may not follow <paramref name="before"/>; null when it may.</summary>
    public static Reason? WhyNot(WorkerLeases? before, WorkerLeases? after)
    {
        if (after is null)
            return before is null ? null : LeaseReasons.Removed();
        before ??= after with { FloorMillis = 0, Leases = [] };
        if (after.Count != before.Count || after.Layout != before.Layout)
            return LeaseReasons.LayoutChanged(before.Layout, after.Layout);
        if (after.FloorMillis < before.FloorMillis)
            return LeaseReasons.FloorDecreased();
        foreach (WorkerLease old in before.Leases)
        {
            if (after.Of(old.Worker) is null && (old.IsByHand || old.UntilMillis > after.FloorMillis))
                return LeaseReasons.RemovedEarly(old.Worker);
        }

        return after.Leases.Select(lease => WhyNot(before.Of(lease.Worker), lease, before.FloorMillis)).OfType<Reason>().FirstOrDefault();
    }

    private static Reason? WhyNot(WorkerLease? before, WorkerLease after, long floor)
    {
        if (before is null)
            return after.FromMillis >= floor
                ? null
                : LeaseReasons.BeginBeforeFloor(after.Worker, floor, after.FromMillis);
        if (before == after)
            return null;
        if (before.IsOf(after.Node, after.StoreId))
        {
            return after.FromMillis == before.FromMillis && after.UntilMillis >= before.UntilMillis
                ? null
                : LeaseReasons.Shortened(after.Worker);
        }

        // Operators are responsible for manually assigned numbers, also when the node has lost its disk.
        if (before.IsByHand && after.IsByHand && before.Node == after.Node && !before.IsGivenUp)
            return null;
        return after.FromMillis >= before.UntilMillis && !before.IsByHand
            ? null
            : LeaseReasons.Overlap(after.Worker, after.Node.Name, before.Node.Name);
    }

    private static void AddProblems(WorkerLeases workers, List<Reason> problems)
    {
        if (workers.Count is < 1 or > WorkerLeases.CountMax)
            problems.Add(LeaseReasons.WorkerCount(WorkerLeases.CountMax, workers.Count));
        if (workers.Layout.Length == 0 || !ConfigurationCodec.IsText(workers.Layout))
            problems.Add(LeaseReasons.LayoutLength(ConfigurationCodec.TextBytesMax));
        if (workers.FloorMillis < 0)
            problems.Add(LeaseReasons.FloorNegative());
        if (workers.Leases.Count > WorkerLeases.LeasesMax)
            problems.Add(LeaseReasons.LeaseCount(WorkerLeases.LeasesMax, workers.Leases.Count));
        for (int i = 0; i < workers.Leases.Count; i++)
        {
            WorkerLease lease = workers.Leases[i];
            if (i > 0 && workers.Leases[i - 1].Worker >= lease.Worker)
                problems.Add(LeaseReasons.Order(lease.Worker));
            if (lease.Worker < 0 || lease.Worker >= workers.Count)
                problems.Add(LeaseReasons.Worker(workers.Count - 1, lease.Worker));
            if (string.IsNullOrEmpty(lease.Node.Name) || !ConfigurationCodec.IsText(lease.Node.Name) || lease.StoreId == 0)
                problems.Add(LeaseReasons.NoHolder(lease.Worker));
            if (lease.FromMillis < 0 || lease.UntilMillis <= lease.FromMillis)
                problems.Add(LeaseReasons.EndBeforeBegin(lease.Worker, lease.FromMillis, lease.UntilMillis));
        }
    }
}
