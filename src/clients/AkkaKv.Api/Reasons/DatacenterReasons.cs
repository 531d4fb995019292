namespace AkkaKv.Api.Reasons;

/// <summary>The refusals and warnings of a cluster with datacenters.</summary>
internal static class DatacenterReasons
{
    public static Reason Unlisted(string node, string datacenter) => new(
        $"{node} is in the datacenter {datacenter}, which has no replicas. Stage them, as in 'akkakv cluster replicas east=3,west=2', "
            + $"or let the member leave.");

    public static Reason Unnamed(string node) => new($"{node} names no datacenter, but the cluster has datacenters. Give it one.");

    public static Reason Same(string layout) => new($"The replicas are {layout} already.");

    public static Reason PlainN(string layout) => new($"The cluster has datacenters. Name the replicas of each, as in {layout}.");

    public static Reason FewMembers(string datacenter, long replicas, long members) => new(
        $"The datacenter {datacenter} has {replicas} replicas but {members} members. The other datacenters hold the rest where they can.");

    public static Reason EvenSplit() => new(
        $"Each datacenter has half of the replicas, so a cut or the loss of either stops ordered and strong keys in both. "
            + $"Give one of them more replicas, or add a third datacenter.");

    public static Reason Indispensable(string datacenter) =>
        new($"The loss of the datacenter {datacenter} stops ordered and strong keys, because the others have no majority of the replicas.");
}
