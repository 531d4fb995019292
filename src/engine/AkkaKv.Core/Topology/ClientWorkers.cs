using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Topology;

/// <summary>
/// The worker numbers that are reserved for clients. They are assigned permanently to a name that no node can have, so
/// <see cref="LeaseRules"/> keeps them from the members. See ADR 15.
/// </summary>
public static class ClientWorkers
{
    /// <summary>The most numbers for clients: half of the leases that a configuration lists.</summary>
    public const int CountMax = WorkerLeases.LeasesMax / 2;

    private const ulong StoreId = 1;

    private static readonly NodeId Owner = new("(clients)");

    public static IReadOnlyList<WorkerLease> Of(WorkerLeases? workers) => [.. (workers?.Leases ?? []).Where(lease => lease.Node == Owner)];

    /// <summary>Whether another number can be reserved.</summary>
    public static bool CanGrow(ClusterConfiguration configuration) =>
        configuration.Workers is { } workers && Unused(configuration, workers).Any();

    /// <summary>Reserves numbers until the clients have <paramref name="total"/>, or all that they may have.</summary>
    internal static ConfigurationStep Reserve(ClusterConfiguration before, int total)
    {
        if (before.Workers is not { } workers)
            return ConfigurationStep.Refused(WorkerReasons.NoLayout());
        var plan = new LeasePlan(workers, before.Everyone, lengthMillis: 0);
        foreach (int worker in Unused(before, workers).Take(total - Of(workers).Count))
            plan.Reserve(worker, Owner, StoreId, process: 0);
        return plan.IsDue ? ConfigurationSteps.Lease(before, plan.Result()) : ConfigurationStep.Refused(WorkerReasons.NoneForClients());
    }

    // Members count up from 0, so clients count down. The members keep a quarter, and at least a spare number for each.
    private static IEnumerable<int> Unused(ClusterConfiguration configuration, WorkerLeases workers)
    {
        var everyone = configuration.Everyone;
        HashSet<int> used = [.. workers.Leases.Where(lease => lease.IsByHand || lease.IsHeldBy(everyone)).Select(lease => lease.Worker)];
        int lowest = Math.Max(workers.Count - CountMax, Math.Max(workers.Count / 4, 2 * everyone.Count));
        return Enumerable.Range(lowest, Math.Max(0, workers.Count - lowest)).Reverse().Where(worker => !used.Contains(worker));
    }
}

/// <summary>Reserves worker numbers for clients, up to a total. Answered by <see cref="TopologyChangeResponse"/>.</summary>
public sealed record ReserveWorkersRequest(int Total, Address ReplyTo) : Message;
