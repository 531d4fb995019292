using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Promise 11: both rings of every configuration that any node has are valid.</summary>
internal static class RingRules
{
    public const string Promise = "every partition always has min(N, S) distinct owners, as evenly spread over zones as they can be";

    /// <returns>Null when both rings are valid; otherwise the reason why not.</returns>
    public static string? WhyUnsound(ClusterConfiguration configuration)
    {
        RingTopology topology = configuration.Ring;
        return WhyUnsound(topology) ?? (topology.SecondHalf() is { } second ? WhyUnsound(second) : null);
    }

    private static string? WhyUnsound(RingTopology topology)
    {
        IReadOnlyList<RingMember> members = topology.Members;
        var ring = RingSnapshot.Of(topology with { SecondMembers = null });
        int expected = Math.Min(topology.ReplicaCount, members.Count);
        HashSet<NodeId> names = [.. members.Select(static member => member.Node)];
        for (int partition = 0; partition < topology.Partitions; partition++)
        {
            NodeId[] owners = [.. ring.OwnersOf(partition)];
            if (owners.Length != expected || owners.Distinct().Count() != expected || !owners.All(names.Contains))
                return $"in epoch {topology.Epoch} partition {partition} is owned by [{string.Join(", ", owners)}]; {expected} " +
                    "different members should";
            if (!members.GroupBy(static member => member.Datacenter).All(datacenter => HasItsShare(topology, datacenter, owners)))
                return $"in epoch {topology.Epoch} partition {partition} is owned by [{string.Join(", ", owners)}], all in too few zones";
        }

        return null;
    }

    private static bool HasItsShare(RingTopology topology, IGrouping<string?, RingMember> datacenter, NodeId[] owners)
    {
        Dictionary<NodeId, string> zoneOf = datacenter.ToDictionary(static member => member.Node, static member => member.Zone);
        NodeId[] own = Array.FindAll(owners, zoneOf.ContainsKey);
        int replicas = topology.Datacenters?.Entries.Single(one => one.Name == datacenter.Key).Replicas ?? topology.ReplicaCount;
        return own.Length >= Math.Min(replicas, zoneOf.Count) && IsSpread(own, zoneOf);
    }

    // A zone that has two owners fewer than the fullest one has no member left.
    private static bool IsSpread(NodeId[] owners, Dictionary<NodeId, string> zoneOf)
    {
        Dictionary<string, int> used = owners.CountBy(owner => zoneOf[owner]).ToDictionary();
        Dictionary<string, int> sizes = zoneOf.Values.CountBy(static zone => zone).ToDictionary();
        int most = used.Values.Max();
        return sizes.All(zone => used.GetValueOrDefault(zone.Key) >= most - 1 || used.GetValueOrDefault(zone.Key) == zone.Value);
    }
}
