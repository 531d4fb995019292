using System.Globalization;
using AkkaKv.Cluster.Tests.Moving;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Caches;

/// <summary>Three nodes whose database 0 evicts.</summary>
internal static class CacheCluster
{
    public static ClusterShape ShapeOf(params string[] settings) =>
        RedisCluster.Shape with { Settings = [.. RedisCluster.Shape.Settings, .. settings] };

    public static async Task EvictAboveAsync(this ProcessCluster cluster, long bytes, string bucket = "db0")
    {
        await cluster.Nodes[0].WaitFoundedAsync();
        await cluster.ExpectAsync(0, "bucket", "set", bucket, "--evict-above", $"{bytes}B");
    }

    public static async Task<long> StoreFactAsync(this NodeProcess node, string name) =>
        (await node.Http.GetAsync("/ready")).Json.GetProperty("store").TryGetProperty(name, out var fact)
            ? long.Parse(fact.GetString()!, CultureInfo.InvariantCulture)
            : 0;

    public static long InfoOf(this RawClient redis, string section, string name) =>
        long.Parse(redis.Ask($"info {section}").Split($"\n{name}:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    /// <summary>Runs the writers through the first two nodes, until they have written so many bytes in all.</summary>
    public static Task WriteAsync(this ProcessCluster cluster, CacheWriter[] writers, long bytes) =>
        Task.WhenAll(writers.Select((writer, at) => Task.Factory.StartNew(
            () =>
            {
                using var redis = new RawClient(cluster.Nodes[at % 2].ClientPort());
                while (writers.Sum(static one => one.Bytes) < bytes)
                    writer.RunPipeline(redis);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
}
