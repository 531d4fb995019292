using System.Globalization;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Three nodes that listen for Redis or memcached clients.</summary>
internal static class RedisCluster
{
    public const string RedisListen = "Node:RedisListen";
    public const string MemcachedListen = "Node:MemcachedListen";

    public static ClusterShape Shape => Listening(RedisListen);

    public static ClusterShape WithSlots => Shape with { Settings = [.. Shape.Settings, "--Node:RedisCluster=true"] };

    public static ClusterShape Listening(params string[] settings) => new()
    {
        Prepare = node => node.Arguments = [.. node.Arguments, .. settings.Select(name => $"--{name}=127.0.0.1:{FreePorts.Take(1)[0]}")],
    };

    /// <summary>The port in a setting of the node; by default in its last one.</summary>
    public static int ClientPort(this NodeProcess node, string setting = "") => int.Parse(
        node.Arguments.Last(flag => flag.Contains(setting, StringComparison.Ordinal)).Split(':')[^1], CultureInfo.InvariantCulture);

    /// <summary>Runs a check while all nodes are up, after the last one was killed, and after its return.</summary>
    public static async Task AcrossKillAsync(this ProcessCluster cluster, Func<string, Task> check)
    {
        await check("whole");
        await cluster.Nodes[2].KillAsync();
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => ProcessCluster.WaitReachableAsync(node, 2)));
        await check("killed");
        await cluster.Nodes[2].RestartAsync();
        await cluster.WaitWholeAsync();
        await check("returned");
    }
}
