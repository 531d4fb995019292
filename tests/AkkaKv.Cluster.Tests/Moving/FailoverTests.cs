using System.Diagnostics;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using StackExchange.Redis;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>Clients with the settings of docs/using/redis.md. The output has the times until each works again.</summary>
public sealed class FailoverTests(ITestOutputHelper output)
{
    private const string SentinelListen = "Node:SentinelListen";

    private static readonly ClusterShape Shape = RedisCluster.Listening(SentinelListen, RedisCluster.RedisListen) with
    {
        Settings = [.. RedisCluster.Shape.Settings, "--Cluster:WithoutMajority=refuse"],
    };

    [ToolFact("node -e \"require('ioredis'); require('redis')\" && /usr/bin/python3 -c 'import redis'")]
    public Task Caches_follow_all_writes_and_Sentinel_clients_survive_their_node() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        string[] ports = [.. cluster.Nodes.Select(node => $"{node.ClientPort()}")];
        (int code, string text) = await ChildProcess.RunAsync(
            ["node", "Redis/Scripts/cached.js", ports[0], ports[1], cluster.Nodes[2].Url.GetLeftPart(UriPartial.Authority)], AppContext.BaseDirectory);
        code.ShouldBe(0, text);

        NodeProcess master = MasterAt(cluster.Nodes[0]);
        NodeProcess[] others = [.. cluster.Nodes.Except([master])], all = [master, .. others];
        ports = [.. all.Select(node => $"{node.ClientPort()}")];
        await using var node = ChildProcess.Start(["node", "Redis/Scripts/sentinel.js", .. ports], AppContext.BaseDirectory);
        await using var python = ChildProcess.Start(["/usr/bin/python3", "Redis/Scripts/sentinel.py", .. ports], AppContext.BaseDirectory);
        await using var dotnet = await ConnectionMultiplexer.ConnectAsync(
            $"{string.Join(',', all.Select(one => $"127.0.0.1:{one.ClientPort(SentinelListen)}"))},serviceName=any-name,abortConnect=false,connectTimeout=1000",
            options => options.BacklogPolicy = BacklogPolicy.FailFast);
        (await WritesAsync()).ShouldBeTrue();
        await Task.WhenAll(node.WaitForTextAsync(master.Name), python.WaitForTextAsync(master.Name));
        using var tracking = new RawClient(others[0].ClientPort());
        tracking.Pipeline("hello 3", "client tracking on");

        var clock = Stopwatch.StartNew();
        await master.KillAsync();
        await Task.WhenAll(
            TimeAsync("ioredis", () => HasMovedAsync(node)), TimeAsync("redis-py", () => HasMovedAsync(python)), TimeAsync("StackExchange.Redis", WritesAsync));
        MasterAt(others[0]).ShouldNotBe(master);
        tracking.Read().ShouldBe(">2 $invalidate _");

        Task<bool> HasMovedAsync(ChildProcess client) => Task.FromResult(others.Any(other => client.Text.Contains(other.Name, StringComparison.Ordinal)));

        Task<bool> WritesAsync() => dotnet.GetDatabase().StringIncrementAsync("dotnet").ContinueWith(write => write.Exception is null, TaskScheduler.Default);

        async Task TimeAsync(string client, Func<Task<bool>> works)
        {
            await Wait.UntilAsync($"{client} works again", works);
            output.WriteLine($"{client} works again after {clock.Elapsed}");
        }

        NodeProcess MasterAt(NodeProcess asked)
        {
            using var client = new RawClient(asked.ClientPort());
            string address = client.Ask("sentinel get-master-addr-by-name any");
            return cluster.Nodes.Single(one => address == $"*2 $127.0.0.1 ${one.ClientPort()}");
        }
    });
}
