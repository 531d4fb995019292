using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Tests.Topology;

/// <summary>
/// Checks all leases that were ever decided: no two holders of a number share a timestamp, and no lease is shortened. It is
/// independent of the code that plans leases.
/// </summary>
internal sealed class LeaseHistory
{
    private readonly List<WorkerLease> _all = [];

    public int Count => _all.Count;

    /// <summary>How often a number changed its holder.</summary>
    public int Moves { get; private set; }

    public void Take(ClusterConfiguration decided)
    {
        foreach (WorkerLease lease in decided.Workers?.Leases ?? [])
            Take(lease);
    }

    /// <summary>The leases that no decision has ended.</summary>
    public List<WorkerLease> Held() => _all.FindAll(lease => !lease.IsGivenUp);

    private void Take(WorkerLease lease)
    {
        int index = _all.FindIndex(known => known.Worker == lease.Worker && known.Node == lease.Node && known.StoreId == lease.StoreId
            && (known.FromMillis == lease.FromMillis || !known.IsGivenUp));
        foreach (WorkerLease other in _all)
        {
            if (other.Worker != lease.Worker || (index >= 0 && other == _all[index]))
                continue;

            // The operator is responsible for a number assigned to a node that lost its disk.
            if (other.IsByHand && lease.IsByHand && other.Node == lease.Node)
                continue;
            bool isApart = other.UntilMillis <= lease.FromMillis || lease.UntilMillis <= other.FromMillis;
            isApart.ShouldBeTrue($"{lease} and {other} share a timestamp");
        }

        if (index < 0)
        {
            Moves += _all.Exists(known => known.Worker == lease.Worker) ? 1 : 0;
            _all.Add(lease);
            return;
        }

        lease.FromMillis.ShouldBe(_all[index].FromMillis, $"{lease} was {_all[index]}");
        lease.UntilMillis.ShouldBeGreaterThanOrEqualTo(_all[index].UntilMillis, $"{lease} was {_all[index]}");
        (_all[index].IsGivenUp && !lease.IsGivenUp).ShouldBeFalse($"{lease} was given up");
        _all[index] = lease;
    }
}
