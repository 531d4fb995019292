using System.Diagnostics;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Security;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>node-redis listens to one Sentinel, and to other channels than the clients of <see cref="SentinelClientTests"/>.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class NodeRedisFailoverTests(ITestOutputHelper output)
{
    private const string SentinelListen = "Node:SentinelListen";
    private const string Probe = "node -e \"require('redis')\"";
    private const string Password = "the-password-of-shop";
    private const string Write = "akkakv_node:";

    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(10);

    private enum Fault
    {
        Kill,
        Cut,
        Silence,
    }

    [ToolFact(Probe)]
    public Task It_leaves_a_killed_master() => RunAsync(Fault.Kill, hasLogins: false);

    [ToolFact(Probe)]
    public Task It_leaves_a_killed_master_with_logins() => RunAsync(Fault.Kill, hasLogins: true);

    [ToolFact(Probe)]
    public Task It_leaves_a_master_that_is_cut_off() => RunAsync(Fault.Cut, hasLogins: false);

    [ToolFact(Probe)]
    public Task It_leaves_a_master_that_is_cut_off_with_logins() => RunAsync(Fault.Cut, hasLogins: true);

    [ToolFact(Probe)]
    public Task It_leaves_a_silent_master() => RunAsync(Fault.Silence, hasLogins: false);

    [ToolFact(Probe)]
    public Task It_leaves_a_silent_master_with_logins() => RunAsync(Fault.Silence, hasLogins: true);

    private static string[] WritesOf(ChildProcess client) => client.HasExited
        ? throw new IOException(client.Text)
        : [.. client.Text.Split('\n', StringSplitOptions.TrimEntries).Where(line => line.StartsWith(Write, StringComparison.Ordinal))];

    private static async Task<NodeProcess> MasterOfAsync(ProcessCluster cluster, ChildProcess client)
    {
        await Wait.UntilAsync("node-redis writes", () => WritesOf(client).Length > 0);
        string write = WritesOf(client)[^1];
        return cluster.Nodes.Single(node => write == Write + node.Name);
    }

    private async Task RunAsync(Fault fault, bool hasLogins)
    {
        await using var mesh = new PeerMesh();
        ClusterShape shape = RedisCluster.Listening(SentinelListen, RedisCluster.RedisListen) with { Settings = [], MemberFor = mesh.MemberFor };
        await ProcessCluster.RunAsync(output, hasLogins ? shape.Secured() : shape, async cluster =>
        {
            var variables = new Dictionary<string, string>(StringComparer.Ordinal);
            if (hasLogins)
            {
                await cluster.ChangeAccessAsync(new { action = "set-role", name = "counters", grants = new[] { "read,write@db0" } });
                await cluster.ChangeAccessAsync(new { action = "set-user", name = "shop", password = Password, roles = new[] { "counters" } });
                (variables["PASSWORD"], variables["AUTHORITY"]) = (Password, cluster.Certificates().AuthorityPath);
            }

            NodeProcess master;
            await using (ChildProcess probe = Start(cluster.Nodes, RedisCluster.RedisListen, "defaults"))
                master = await MasterOfAsync(cluster, probe);
            NodeProcess[] others = [.. cluster.Nodes.Except([master])];

            // A client whose Sentinel is the master needs the settings of the manual.
            await using ChildProcess atMaster = Start([master, .. others], RedisCluster.RedisListen, "manual");
            await using ChildProcess atOwnPort = Start([master, .. others], SentinelListen, "manual");
            await using ChildProcess atOther = Start([.. others, master], RedisCluster.RedisListen, "defaults");
            ChildProcess[] clients = [atMaster, atOwnPort, atOther];
            (await Task.WhenAll(clients.Select(client => MasterOfAsync(cluster, client)))).ShouldAllBe(node => node == master);

            await (fault switch
            {
                Fault.Kill => master.KillAsync(),
                Fault.Cut => Task.Run(() => mesh.Partition([master], others)),
                _ => Task.Run(() => master.Life.Signal(Signals.Stop)),
            });
            TimeSpan[] outages = await Task.WhenAll(clients.Select(client => TimeOutageAsync(client, master)));
            await (fault == Fault.Kill ? Task.CompletedTask : master.KillAsync());
            outages.ShouldAllBe(outage => outage < OutageMax);

            ChildProcess Start(IEnumerable<NodeProcess> sentinels, string port, string settings) => ChildProcess.Start(
                ["env", $"SETTINGS={settings}", "node", "Redis/Scripts/node-redis-sentinel.mjs", .. sentinels.Select(node => $"{node.ClientPort(port)}")],
                AppContext.BaseDirectory,
                variables);
        });
    }

    private async Task<TimeSpan> TimeOutageAsync(ChildProcess client, NodeProcess master)
    {
        (int before, var clock) = (WritesOf(client).Length, Stopwatch.StartNew());
        await Wait.UntilAsync("node-redis writes again", () => WritesOf(client).Skip(before).Count(write => write != Write + master.Name) >= 3);
        output.WriteLine($"node-redis writes again after {clock.Elapsed.TotalSeconds:F1} s");
        return clock.Elapsed;
    }
}
