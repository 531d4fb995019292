using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>The current ring and reachability, as types of the Api.</summary>
internal sealed class ClusterView(RingSnapshot ring, ReachabilitySnapshot reachability, IReadOnlyList<MemberPlace> places, NodeId self)
{
    public IReadOnlyList<MemberInfo> Members()
    {
        // During a membership change: the members of both rings.
        IEnumerable<RingMember> everyone = ring.MembersInOrder.UnionBy(ring.Second?.MembersInOrder ?? [], static member => member.Node);
        return everyone.OrderBy(static member => member.Node).Select(Describe).ToList();
    }

    public RingInfo Ring()
    {
        List<IReadOnlyList<string>> owners =
            [.. Enumerable.Range(0, ring.Partitions).Select(at => ring.OwnersOf(at).Select(node => node.Name).ToArray())];
        return new RingInfo(ring.OwnersEpoch, ring.Partitions, ring.ReplicaCount, owners, Members());
    }

    public PlacementInfo Placement(EntryKey entry, StoreKey key, int n)
    {
        int partition = ring.PartitionOf(key);
        return new PlacementInfo(
            entry, key.Hash, partition, Describe(ring.OwnersOf(partition, n)), Describe(ring.FallbacksOf(partition, n)));
    }

    private MemberInfo[] Describe(PreferenceList nodes) =>
        [.. nodes.Select(node => Describe(ring.MembersInOrder.First(member => member.Node == node)))];

    private MemberInfo Describe(RingMember member)
    {
        MemberPlace? place = places.FirstOrDefault(candidate => candidate.Node == member.Node);
        return new MemberInfo(
            member.Node.Name,
            member.Endpoint.Length > 0 ? member.Endpoint : place?.Endpoint ?? "",
            member.Http.Length > 0 ? member.Http : place?.HttpEndpoint,
            member.Zone,
            member.Weight,
            reachability.IsReachable(member.Node),
            member.Node == self,
            ring.ReplicasOf(member.Node))
        {
            Datacenter = ring.DatacenterOf(member.Node),
        };
    }
}
