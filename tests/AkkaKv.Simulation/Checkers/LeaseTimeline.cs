using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Every lease of a worker number that any node adopted. Configurations may come in any order.</summary>
internal sealed class LeaseTimeline
{
    public const string Promise = "no two data directories hold one worker number at the same time";

    private readonly Dictionary<int, List<WorkerLease>> _known = [];
    private readonly HashSet<(int Worker, ulong StoreId, ulong Process)> _confirmed = [];

    /// <returns>Null when all leases are disjoint.</returns>
    public string? WhyNot(ClusterConfiguration configuration)
    {
        foreach (WorkerLease lease in configuration.Workers?.Leases ?? [])
        {
            if (WhyNot(lease) is { } why)
                return $"{why}, in epoch {configuration.Epoch}";
        }

        return null;
    }

    /// <summary>Whether a directory was ever granted a number for a time.</summary>
    public bool Covers(int worker, NodeId node, ulong storeId, long millis) =>
        LeasesAt(worker, storeId, millis).Any(lease => lease.Node == node);

    /// <summary>Whether the members ever confirmed a process for a directory's number, or permitted every process.</summary>
    public bool IsConfirmed(int worker, ulong storeId, ulong process) =>
        _confirmed.Contains((worker, storeId, process)) || _confirmed.Contains((worker, storeId, 0));

    /// <summary>Whether a directory exchanged the number that it had at a time.</summary>
    public bool IsGivenUp(int worker, ulong storeId, long millis) => LeasesAt(worker, storeId, millis).Any(static lease => lease.IsGivenUp);

    /// <summary>The cluster lost all its disks and starts again.</summary>
    public void Clear()
    {
        _known.Clear();
        _confirmed.Clear();
    }

    private IEnumerable<WorkerLease> LeasesAt(int worker, ulong storeId, long millis) =>
        _known.GetValueOrDefault(worker, []).Where(one => one.StoreId == storeId && one.FromMillis < millis && millis <= one.UntilMillis);

    private string? WhyNot(WorkerLease lease)
    {
        _confirmed.Add((lease.Worker, lease.StoreId, lease.Process));
        if (!_known.TryGetValue(lease.Worker, out List<WorkerLease>? holders))
            _known.Add(lease.Worker, holders = []);

        // A directory may be leased a number again after another directory had it, for the time after that lease: this
        // is a separate lease.
        int own = holders.FindIndex(
            holder => holder.Node == lease.Node && holder.StoreId == lease.StoreId && holder.FromMillis == lease.FromMillis);
        for (int i = 0; i < holders.Count; i++)
        {
            WorkerLease other = holders[i];
            bool isSuccessor = other.Node == lease.Node && other.StoreId != lease.StoreId && other.UntilMillis == long.MaxValue;
            if (i != own && !isSuccessor && other.FromMillis < lease.UntilMillis && lease.FromMillis < other.UntilMillis)
                return $"{lease} and {other}";
        }

        if (own < 0)
            holders.Add(lease);
        else
            holders[own] = holders[own] with
            {
                UntilMillis = Math.Max(holders[own].UntilMillis, lease.UntilMillis),
                IsGivenUp = holders[own].IsGivenUp || lease.IsGivenUp,
            };
        return null;
    }
}
