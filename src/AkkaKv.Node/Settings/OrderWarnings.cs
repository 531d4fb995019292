using AkkaKv.Core.Coordination;

namespace AkkaKv.Node.Settings;

/// <summary>Finds the settings that weaken the order of writes, although that is not their purpose.</summary>
internal static class OrderWarnings
{
    private const string Consequence = "Concurrent commands and conditional writes can then undo each other, and a transaction can be "
        + "half done. See docs/concepts/guarantees.md.";

    /// <summary>The default buckets of the open ports.</summary>
    public static IEnumerable<string> CommandBucketsOf(NodeSettings settings)
    {
        if (settings.Node.RedisListen is not null)
            yield return "db0";
        if (settings.Node.MemcachedListen is not null)
            yield return "memcached";
    }

    /// <summary>The warnings for the start of a node.</summary>
    public static IEnumerable<string> Of(NodeSettings settings)
    {
        ClusterOptions cluster = settings.Cluster;
        if (!cluster.CapabilitiesMax.Primaries)
            yield return $"No write is ordered while Cluster:FormatLevelMax keeps the cluster at level 1. {Consequence}";
        if (OfQuorums(cluster, new BucketOptions(), "The cluster") is { } general)
            yield return general;
        foreach ((string name, BucketOptions bucket) in settings.Buckets.OrderBy(static one => one.Key, StringComparer.Ordinal))
        {
            if (bucket.N is { } own && own != cluster.N)
                yield return $"Buckets:{name}:N is not the cluster's N. 'akkakv status' says which writes then have no order.";
            else if (OfQuorums(cluster, bucket, $"The bucket {name}") is { } warning)
                yield return warning;
        }
    }

    private static string? OfQuorums(ClusterOptions cluster, BucketOptions bucket, string subject)
    {
        (int r, int w) = (Quorum.CountOf(bucket.R ?? cluster.R, cluster.N), Quorum.CountOf(bucket.W ?? cluster.W, cluster.N));
        return cluster.CapabilitiesMax is { Primaries: true, Turns: false } && r + w <= cluster.N
            ? $"{subject} has R + W <= N, so its writes are not ordered while Cluster:FormatLevelMax keeps level 2. {Consequence}"
            : null;
    }
}
