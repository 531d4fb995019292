using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The rules of a cluster's datacenters. Their layout changes as N does, and together with it. See ADR 111.</summary>
internal static class DatacenterRules
{
    /// <summary>The layout that is staged, or that a change in progress leads to; null when there is none.</summary>
    public static DatacenterLayout? WantedIn(ClusterConfiguration configuration) => configuration.NextDatacenters
        ?? configuration.Staged.FirstOrDefault(static change => change.Kind == ChangeKind.Replicas)?.Datacenters;

    public static bool AreNamedIn(ClusterConfiguration configuration) => (configuration.Datacenters ?? WantedIn(configuration)) is not null
        || configuration.Staged.Any(static change => change.Member?.Datacenter is not null);

    /// <summary>With the first layout, members that name no datacenter get its first one. So they keep their partitions.</summary>
    public static IReadOnlyList<RingMember> Assign(ClusterConfiguration before, IReadOnlyList<RingMember> next) =>
        before.Datacenters is null && WantedIn(before) is { } first
            ? [.. next.Select(member => member with { Datacenter = member.Datacenter ?? first.Entries[0].Name })]
            : next;

    /// <returns>Null when the datacenters that the configuration names are valid.</returns>
    public static Reason? ProblemOf(ClusterConfiguration configuration)
    {
        (DatacenterLayout? present, DatacenterLayout? wanted) = (configuration.Datacenters, WantedIn(configuration));
        if (present is not null && present.N != configuration.ReplicaCount)
            return ReplicaCountReasons.Malformed();
        if (ReplicaCountRules.WantedIn(configuration) != wanted?.N)
            return DatacenterReasons.PlainN(present?.ToString() ?? "east=3,west=2");
        return wanted is not null && wanted == present ? DatacenterReasons.Same($"{wanted}") : null;
    }

    /// <summary>None when ordered and strong keys survive the loss of any one datacenter, or when there is only one.</summary>
    public static Reason RiskOf(RingTopology ring)
    {
        (string? Datacenter, int Owners)[] counts = [.. DatacenterPlacement.OwnerCounts(ring)];
        int all = counts.Sum(static one => one.Owners);
        return Array.FindAll(counts, one => one.Owners < all && 2 * one.Owners >= all) switch
        {
            [] => Reason.None,
            [var largest] => DatacenterReasons.Indispensable(largest.Datacenter!),
            _ => DatacenterReasons.EvenSplit(),
        };
    }

    public static IEnumerable<Reason> WarningsOf(RingTopology next)
    {
        foreach ((string name, int replicas) in next.Datacenters?.Entries ?? [])
        {
            if (next.Members.Count(member => member.Datacenter == name) is var members && members < replicas)
                yield return DatacenterReasons.FewMembers(name, replicas, members);
        }

        if (RiskOf(next) is { IsNone: false } risk)
            yield return risk;
    }

    /// <summary>The change that removes the datacenters without a survivor, so that the default quorums can be reached again.</summary>
    public static StagedChange[] AfterLoss(RingTopology ring, IReadOnlyList<RingMember> survivors) =>
        ring.Datacenters?.Where(name => survivors.Any(one => one.Datacenter == name)) is { } rest
        && rest != ring.Datacenters && rest.N <= survivors.Count
            ? [StagedChange.OfDatacenters(rest)]
            : [];
}
