using System.Globalization;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Three nodes that listen for Redis or memcached clients.</summary>
internal static class RedisCluster
{
    public static ClusterShape Shape => Listening("Node:RedisListen");

    public static ClusterShape WithSlots => Shape with { Settings = [.. Shape.Settings, "--Node:RedisCluster=true"] };

    public static ClusterShape Listening(string setting) =>
        new() { Prepare = node => node.Arguments = [.. node.Arguments, $"--{setting}=127.0.0.1:{FreePorts.Take(1)[0]}"] };

    public static int ClientPort(this NodeProcess node) => int.Parse(node.Arguments[^1].Split(':')[^1], CultureInfo.InvariantCulture);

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
