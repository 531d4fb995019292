using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Buckets;

/// <summary>Decides how many members a change of buckets may leave behind; pure.</summary>
internal static class AbsenceRules
{
    /// <summary>For an emptying, fewer than any quorum of the buckets: then each request meets a node that refuses retired keys.</summary>
    /// <remarks>Any request may name a W of 1, and a member that is cut off acknowledges it. Only the caller can rule that out.</remarks>
    /// <param name="own">The node's options without agreed settings, which a member that is behind may not know.</param>
    public static int AbsentMax(BucketEditRequest request, ClusterConfiguration configuration, GatewayOptions own)
    {
        int absentMax = (configuration.Everyone.Count - 1) / 2;
        foreach (string bucket in request.Edit.Empties ? request.Edit.Buckets : [])
        {
            int agreed = BucketRules.LowestQuorumOf(configuration.Buckets.Find(bucket) ?? new BucketEntry(bucket)) ?? int.MaxValue;
            int replicas = Math.Min(configuration.ReplicaCount, configuration.NextReplicaCount ?? int.MaxValue);
            Quorum usual = own.QuorumOf(bucket, RequestOptions.Default, replicas), named = own.QuorumOf(bucket, request.Clients, replicas);
            if (usual.Named.IsByDatacenter || named.Named.IsByDatacenter)
                return 0;
            absentMax = Math.Min(absentMax, new[] { agreed, usual.R, usual.W, named.R, request.Clients.W ?? 1 }.Min() - 1);
        }

        return absentMax;
    }
}
