using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>A staged change that waits for its commit.</summary>
/// <param name="Node">The node that it changes.</param>
/// <param name="Member">The new description of the member; null for a leave.</param>
/// <param name="IsDead">For leave and replace: the node is dead. The change neither fetches from it nor waits for it.</param>
public sealed record StagedChange(ChangeKind Kind, NodeId Node, RingMember? Member, bool IsDead = false)
{
    /// <summary>The new N of <see cref="ChangeKind.Replicas"/>; null for the other kinds.</summary>
    public int? ReplicaCount { get; init; }

    /// <summary>Divides that N among datacenters; null for none.</summary>
    public DatacenterLayout? Datacenters { get; init; }

    public static StagedChange OfReplicas(int n) => new(ChangeKind.Replicas, new NodeId(ClusterChange.AllNodes), null) { ReplicaCount = n };

    public static StagedChange OfDatacenters(DatacenterLayout layout) => OfReplicas(layout.N) with { Datacenters = layout };
}
