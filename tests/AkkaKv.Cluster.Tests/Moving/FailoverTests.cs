using System.Diagnostics;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>Clients with the settings of docs/using/redis.md. The output has the times until each works again.</summary>
public sealed class FailoverTests(ITestOutputHelper output)
{
    private const string SentinelListen = "Node:SentinelListen";

    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(5);

    // Lettuce moves only this long after an announcement.
    private static readonly TimeSpan DelayOfLettuce = TimeSpan.FromSeconds(5);

    private static readonly ClusterShape Defaults = RedisCluster.Listening(SentinelListen, RedisCluster.RedisListen) with { Settings = [] };

    private static readonly ClusterShape Shape = Defaults with { Settings = [.. RedisCluster.Shape.Settings, "--Cluster:WithoutMajority=refuse"] };

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Clients_that_only_listen_lose_no_call_in_a_rolling_restart_and_leave_a_killed_node() => ProcessCluster.RunAsync(output, Defaults, async cluster =>
    {
        int[] ports = [.. cluster.Nodes.Select(node => node.ClientPort())];
        await using ListeningClient once = new("asks-once", ports, "subscribe +switch-master"),
            jedis = new("like-jedis", ports, "subscribe +switch-master") { AsksAgain = true };
        await using var lettuce = new ListeningClient(
            "like-lettuce", [.. cluster.Nodes.Select(node => node.ClientPort(SentinelListen))], "psubscribe *", DelayOfLettuce);
        ListeningClient[] clients = [once, jedis, lettuce];
        foreach (NodeProcess node in cluster.Nodes)
        {
            await SettleAsync();
            (await node.TerminateAsync()).ShouldBe(0);
            clients.ShouldAllBe(client => client.Master != node.ClientPort());
            await node.RestartAsync();
            await cluster.WaitWholeAsync();
        }

        await SettleAsync();
        clients.SelectMany(client => client.Errors).ShouldBeEmpty();
        output.WriteLine($"{clients.Sum(client => client.Writes)} calls without an error");

        (int killed, var clock) = (once.Master, Stopwatch.StartNew());
        await cluster.Nodes.Single(node => node.ClientPort() == killed).KillAsync();
        foreach (ListeningClient client in clients)
        {
            int before = client.Writes + 1;
            await Wait.UntilAsync($"{client.Name} writes again", () => client.Master != killed && client.Writes > before);
            output.WriteLine($"{client.Name} writes again after {clock.Elapsed}");
            clock.Elapsed.ShouldBeLessThan(client == lettuce ? OutageMax + DelayOfLettuce : OutageMax, client.Name);
        }

        Task SettleAsync() => Task.WhenAll(
            from client in clients
            let before = client.Writes
            select Wait.UntilAsync($"{client.Name} writes and listens", () => client.Subscriptions == 3 && client.Writes > before + 100));
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_Sentinel_has_only_its_own_messages_and_names_no_stopping_node() => ProcessCluster.RunAsync(
        output, Shape with { Settings = [.. Shape.Settings, "--Node:RedisVersion=7.4.0"] }, async cluster =>
    {
        using var asked = new RawClient(cluster.Nodes[0].ClientPort());
        string address = asked.Ask("sentinel get-master-addr-by-name mymaster");
        NodeProcess master = cluster.Nodes.Single(node => address == $"*2 $127.0.0.1 ${node.ClientPort()}"), other = cluster.Nodes.First(node => node != master);
        using RawClient sentinel = new(other.ClientPort(SentinelListen)), app = new(other.ClientPort()), cache = new(other.ClientPort()), old = new(master.ClientPort());
        Array.ForEach([sentinel, app], client => client.Ask("psubscribe *"));
        cache.Pipeline("hello 3", "client tracking on", "get k")[0].ShouldContain("$server $redis $version $7.4.0");
        old.Ask("publish news 1").ShouldBe(":1");

        Task stopping = master.TerminateAsync();

        // A node that stalls on a busy machine is announced as lost too.
        const string Switch = "*4 $pmessage $* $+switch-master $mymaster 127.0.0.1 ";
        while (sentinel.Read() is var heard && !heard.StartsWith($"{Switch}{master.ClientPort()} 127.0.0.1 ", StringComparison.Ordinal))
            heard.ShouldStartWith(heard.Contains("+sdown", StringComparison.Ordinal) ? "*4 $pmessage $* $+sdown $master mymaster " : Switch);
        old.Pipeline("sentinel get-master-addr-by-name mymaster", "publish news 2", "quit")[0].ShouldMatch($@"^\*2 \S+ \$(?!{master.ClientPort()})");
        (app.Read(), app.Read()).ShouldBe(("*4 $pmessage $* $news $1", "*4 $pmessage $* $news $2"));
        await stopping;
        (cache.Read(), cache.Read()).ShouldBe((">2 $invalidate *1 $k", ">2 $invalidate _"));
    });

    [ToolFact("node -e \"require('ioredis'); require('redis')\" && /usr/bin/python3 -c 'import redis'")]
    public Task Caches_follow_all_writes_and_Sentinel_clients_survive_their_node() =>
        ProcessCluster.RunAsync(output, Shape with { HasLongTimeout = true }, async cluster =>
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
