namespace AkkaKv.Node.Settings;

/// <summary>Finds the settings that weaken the order of writes, although that is not their purpose.</summary>
internal static class OrderWarnings
{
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
        foreach ((string name, BucketOptions bucket) in settings.Buckets.OrderBy(static one => one.Key, StringComparer.Ordinal))
        {
            if (bucket.N is { } own && own != cluster.N)
                yield return $"Buckets:{name}:N is not the cluster's N. Its conditional puts and deletes have no order.";
        }
    }
}
