using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The rules of a change of N, which passes through the phases of a change of the members. See ADR 88.</summary>
internal static class ReplicaCountRules
{
    /// <summary>The N that is staged, or that a change in progress leads to; null when there is none.</summary>
    public static int? WantedIn(ClusterConfiguration configuration) =>
        configuration.NextReplicaCount ?? configuration.Staged.FirstOrDefault(IsOfReplicas)?.ReplicaCount;

    /// <returns>Null when the configuration changes N validly, or not at all.</returns>
    public static Reason? ProblemOf(ClusterConfiguration configuration)
    {
        StagedChange[] staged = [.. configuration.Staged.Where(IsOfReplicas)];
        if (staged.Length > 1)
            return ReplicaCountReasons.Twice();
        if (configuration is { NextReplicaCount: not null, Next: null }
            || (staged is [var change] && change with { Datacenters = null } != StagedChange.OfReplicas(change.ReplicaCount ?? 0)))
            return ReplicaCountReasons.Malformed();
        if (DatacenterRules.AreNamedIn(configuration))
            return DatacenterRules.ProblemOf(configuration);
        return WantedIn(configuration) switch
        {
            int n and (< 1 or > RingTopology.ReplicaCountMax) => RingReasons.ReplicaCount(RingTopology.ReplicaCountMax, n),
            int n when n == configuration.ReplicaCount => ReplicaCountReasons.Same(n),
            _ => null,
        };
    }

    /// <summary>Writes are ordered only at the ring's N, and a change clears the copies beyond it.</summary>
    /// <returns>Null when no bucket with its own N loses either by the wanted N.</returns>
    public static Reason? HarmOf(ClusterConfiguration configuration, IReadOnlyList<(string Name, int N)> buckets)
    {
        int before = configuration.ReplicaCount;
        foreach ((string name, int own) in buckets)
        {
            if (WantedIn(configuration) is { } wanted && wanted != before && (own == before || wanted < Math.Min(own, before)))
                return ReplicaCountReasons.BucketStays(name, own, wanted);
        }

        return null;
    }

    private static bool IsOfReplicas(StagedChange change) => change.Kind == ChangeKind.Replicas;
}
