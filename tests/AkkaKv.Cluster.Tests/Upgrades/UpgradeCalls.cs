using System.Text.Json;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Watches, channels, scripts of locks and the dashboard work between all pairs of nodes.</summary>
internal static class UpgradeCalls
{
    public static async Task CheckAsync(ProcessCluster cluster)
    {
        await Wait.UntilAsync("a watch reports the writes through all nodes on each node", () => TryWatchAsync(cluster));
        (await cluster.Nodes[0].Http.PutAsync("/kv/shown/k?w=3&quorum=strict", "v")).Status.ShouldBe(204);
        foreach (NodeProcess node in cluster.Nodes)
        {
            (await node.Http.GetAsync("/cluster/replicas/shown?key=k")).Json.GetProperty("replicas").EnumerateArray()
                .Count(replica => replica.GetProperty("versions").GetArrayLength() > 0).ShouldBe(cluster.Nodes.Count, node.Name);

            string channel = $"{Guid.NewGuid()}";
            using RawClient subscriber = cluster.ConnectRedis(node);
            subscriber.Ask($"SUBSCRIBE {channel}");
            foreach (NodeProcess other in cluster.Nodes)
            {
                using RawClient publisher = cluster.ConnectRedis(other);
                publisher.Ask($"PUBLISH {channel} {other.Name}").ShouldBe(":1", $"from {other.Name} to {node.Name}");
                subscriber.Read().ShouldBe($"*3 $message ${channel} ${other.Name}");
                await ReleaseLockAsync(publisher, $"{channel}-{other.Name}");
            }
        }
    }

    // The script is that of DistributedLock.Redis.
    private static async Task ReleaseLockAsync(RawClient redis, string key)
    {
        const string Release = """EVAL "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0" 1""";
        await Wait.UntilAsync("a strong key is written", () => redis.Pipeline("SELECT 16", $"SET {key} mine PX 60000")[1] == "+OK");
        redis.Pipeline($"{Release} {key} other", $"{Release} {key} mine", $"EXISTS {key}").ShouldBe([":0", ":1", ":0"]);
    }

    // False after a loss: a feed may still have had the log of a node's former process.
    private static async Task<bool> TryWatchAsync(ProcessCluster cluster)
    {
        JsonElement start = (await cluster.Nodes[1].Http.GetAsync("/watch/watched")).Json;
        string[] keys = [.. cluster.Nodes.Select(node => $"{node.Name}-{Guid.NewGuid()}")];
        foreach ((NodeProcess node, string key) in cluster.Nodes.Zip(keys))
            (await node.Http.PutAsync($"/kv/watched/{key}", "v")).Status.ShouldBe(204);
        foreach (NodeProcess node in cluster.Nodes)
        {
            HashSet<string> owed = [.. keys];
            for (JsonElement page = start; owed.Count > 0;)
            {
                page = (await node.Http.GetAsync($"/watch/watched?wait=2s&cursor={page.GetProperty("cursor")}")).Json;
                JsonElement[] events = [.. page.GetProperty("events").EnumerateArray()];
                if (events.Length == 0 || events[0].GetProperty("kind").ValueEquals("lost"))
                    return false;
                owed.ExceptWith(events.Select(one => $"{one.GetProperty("key")}"));
            }
        }

        return true;
    }
}
