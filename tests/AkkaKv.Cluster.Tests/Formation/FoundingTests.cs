using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Strong;
using AkkaKv.Tests;

namespace AkkaKv.Cluster.Tests.Formation;

/// <summary>A new cluster gives each request what it asks for, or a refusal.</summary>
public sealed class FoundingTests(ITestOutputHelper output)
{
    private const int Sets = 30;

    private static readonly ClusterShape WithoutLast = RedisCluster.Shape with { Start = StartAllButLastAsync };

    [Fact]
    public Task Without_a_founder_only_plain_requests_are_served() => ProcessCluster.RunAsync(output, WithoutLast, async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        using var client = AkkaKvClient.Connect(node.Url);

        // Only the plain requests have a long timeout, because the refusal of a transaction takes two timeouts.
        var patient = new RequestOptions(Timeout: ClusterShape.LongTimeout);
        string plain = $"/kv/b/plain?timeout={ClusterShape.LongTimeout.TotalSeconds}s";
        (await node.Http.PutAsync(plain, "kept")).Status.ShouldBe(204);
        (await cluster.Nodes[1].Http.GetAsync(plain)).Texts.ShouldBe(["kept"]);
        (await client.UpdateAsync(EntryKey.FromText("b", "sum"), new Update().Increment("/n"), patient, default)).Error.ShouldBeNull();

        KvAnswer ready = await node.Http.GetAsync("/ready");
        ready.Status.ShouldBe(503);
        ready.Text.ShouldContain("It waits for node-3");
        (await ClaimAsync(node, "name")).Text.ShouldContain("Start node-3");
        IStrongBucket strong = client.StrongBucket("strong:b");
        (await strong.PutAsync("k", "v"u8.ToArray())).Error.ShouldNotBeNull().Nodes.ShouldBe(["node-3"]);
        (await strong.ExecuteAsync([new(StepKind.Put, "a"u8.ToArray()), new(StepKind.Put, "b"u8.ToArray())])).Error.ShouldNotBeNull().Nodes.ShouldBe(["node-3"]);
        (await node.Http.GetAsync("/kv/strong:b/k")).Detail.ShouldContain("Start node-3");
        using var redis = new RawClient(node.ClientPort());
        string[] commands = ["set k 1", "set k 1 nx", "incr n", "get k", "mset a 1 b 1", "flushdb", RawClient.Resp("eval", "return redis.call('incr', KEYS[1])", "1", "n")];
        foreach (string command in commands)
            redis.Ask(command).ShouldContain("Start node-3", customMessage: command);
        redis.Pipeline("multi", "set a 1", "set b 1", "exec")[^1].ShouldContain("Start node-3");
        (await node.Http.GetAsync("/kv/db0/a")).Status.ShouldBe(404);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Four_of_five_founders_order_no_key_although_they_own_all_copies_of_some() =>
        ProcessCluster.RunAsync(output, WithoutLast with { Nodes = 5 }, async cluster =>
    {
        for (int key = 0; key < Sets; key++)
        {
            (await cluster.Nodes[key % 4].Http.PutAsync($"/kv/strong:b/{key}", "v")).Detail.ShouldContain("Start node-5");
            (await ClaimAsync(cluster.Nodes[key % 4], $"{key}")).Detail.ShouldContain("Start node-5");
        }
    });

    [Fact]
    public Task While_a_founder_comes_no_transaction_is_seen_in_part_and_no_condition_succeeds_twice() =>
        ProcessCluster.RunAsync(output, WithoutLast, async cluster =>
    {
        var race = new Race();
        using var stop = new CancellationTokenSource();
        Task clients = Task.WhenAll(cluster.Nodes.Take(2).SelectMany(node => (Task[])
            [race.ClaimAllAsync(node, stop.Token), Task.Factory.StartNew(() => race.WritePairs(node, stop.Token), TaskCreationOptions.LongRunning)]));
        await Wait.UntilAsync("the clients are refused", () => clients.IsCompleted || (race.RefusedClaims >= 100 && race.RefusedPairs >= 2));
        (race.Claimed.Count, race.PairsRead.Count).ShouldBe((0, 0));

        cluster.Nodes[2].Start();
        await Wait.UntilAsync("the clients are served", () => clients.IsCompleted || (race.Claimed.Count >= 100 && race.PairsRead.Count >= Sets));
        await stop.CancelAsync();
        await clients;

        race.Claimed.ShouldBeUnique();
        race.PairsRead.ShouldAllBe(pair => pair[1] == pair[2]);
    });

    [Fact]
    public Task A_cluster_is_founded_without_a_lost_founder_keeps_its_data_and_refuses_that_founder() =>
        ProcessCluster.RunAsync(output, WithoutLast with { HasLongTimeout = true }, async cluster =>
    {
        (NodeProcess node, NodeProcess late) = (cluster.Nodes[0], cluster.Nodes[2]);
        for (int key = 0; key < Sets; key++)
            (await node.Http.PutAsync($"/kv/b/{key}", $"{key}")).Status.ShouldBe(204);

        string plan = await cluster.RunToolAsync(0, "cluster", "refound");
        plan.ShouldContain("Lost: node-3");
        plan.ShouldContain("never founded");
        await cluster.RunToolAsync(0, "cluster", "refound", "--confirm", Regex.Match(plan, "(?<=--confirm )[0-9a-f]{16}").Value);
        await Task.WhenAll(cluster.Nodes.Take(2).Select(survivor => survivor.WaitReadyAsync()));

        for (int key = 0; key < Sets; key++)
            (await cluster.Nodes[1].Http.GetAsync($"/kv/b/{key}")).Texts.ShouldBe([$"{key}"]);
        CountServedSets(node).ShouldBe(Sets);
        late.Start();
        await Wait.UntilAsync("node-3 is refused", async () =>
            await late.Http.TryGetAsync("/ready") is { Status: 503 } ready && ready.Text.Contains("founded without node-3", StringComparison.Ordinal));
        (await late.Http.PutAsync("/kv/b/0?w=1", "of the late founder")).Status.ShouldBe(503);
    });

    [FactExcept(Systems.Windows, "needs SIGSTOP")]
    public Task Once_a_slow_founder_is_ready_another_can_die() => ProcessCluster.RunAsync(output, WithoutLast, async cluster =>
    {
        NodeProcess slow = cluster.Nodes[2];
        slow.Start();
        await Wait.UntilAsync("node-3 has met the others", async () => (await ProcessCluster.ReachableAsync(cluster.Nodes[0]))?.Count == 3);
        Task ready = cluster.WaitWholeAsync();

        // The founder runs for a fifth of the time.
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (int tick = 0; !ready.IsCompleted && await ticks.WaitForNextTickAsync(); tick++)
            slow.Life.Signal(tick % 5 == 0 ? Signals.Continue : Signals.Stop);
        await ready;
        await cluster.Nodes[1].KillAsync();
        slow.Life.Signal(Signals.Continue);

        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 2);
        CountServedSets(cluster.Nodes[0]).ShouldBe(Sets);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [Trait(Tier.Name, Tier.Full)]
    public Task Once_all_founders_are_ready_any_one_can_die(int dead) => ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
    {
        await cluster.Nodes[dead].KillAsync();
        NodeProcess survivor = cluster.Nodes[(dead + 1) % 3];
        await ProcessCluster.WaitReachableAsync(survivor, 2);
        CountServedSets(survivor).ShouldBe(Sets);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task While_a_member_is_dead_a_restarted_node_gets_ready_and_a_wiped_one_does_not() =>
        ProcessCluster.RunAsync(output, new ClusterShape { Nodes = 5 }, async cluster =>
    {
        (NodeProcess restarted, NodeProcess wiped, NodeProcess dead) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[4]);
        (await restarted.Http.GetAsync("/ready")).Json.GetProperty("store").GetProperty("keys").GetString().ShouldBe("0", "trials store nothing");
        await dead.KillAsync();
        await restarted.KillAsync();
        await restarted.RestartAsync();

        await wiped.KillAsync();
        Directory.Delete(wiped.DataDirectory, recursive: true);
        wiped.Start();
        await Wait.UntilAsync("node-2 names the dead member", async () =>
            await wiped.Http.TryGetAsync("/ready") is { Status: 503 } ready && ready.Text.Contains("caught up with node-5.", StringComparison.Ordinal));
        dead.Start();
        await cluster.WaitWholeAsync();
    });

    private static Task StartAllButLastAsync(ProcessCluster cluster)
    {
        NodeProcess[] nodes = [.. cluster.Nodes.SkipLast(1)];
        Array.ForEach(nodes, static node => node.Start());
        return Wait.UntilAsync("the founders reach each other", async () =>
        {
            if (Array.Find(nodes, static node => node.Life.HasExited) is { } ended)
                throw new NodeEndedException(ended.Name, await ended.Life.WaitForExitAsync(), ended.Life.Text);
            return (await Task.WhenAll(nodes.Select(ProcessCluster.ReachableAsync))).All(reached => reached?.Count == nodes.Length);
        });
    }

    private static int CountServedSets(NodeProcess node)
    {
        using var client = new RawClient(node.ClientPort());
        return Enumerable.Range(0, Sets).Count(key => client.Ask($"set {key} v") == "+OK");
    }

    private static Task<KvAnswer> ClaimAsync(NodeProcess node, string name) => node.Http.PutIfAbsentAsync($"/kv/names/{name}", node.Name);

    /// <summary>Clients at different nodes claim the same names, and write and read the same pair of keys.</summary>
    private sealed class Race
    {
        private int _refusedClaims;
        private int _refusedPairs;

        public ConcurrentQueue<int> Claimed { get; } = [];

        public ConcurrentQueue<string[]> PairsRead { get; } = [];

        public int RefusedClaims => Volatile.Read(ref _refusedClaims);

        public int RefusedPairs => Volatile.Read(ref _refusedPairs);

        // A client goes to the next name only when this one is taken, so the clients stay together.
        public async Task ClaimAllAsync(NodeProcess node, CancellationToken stop)
        {
            for (int name = 0; !stop.IsCancellationRequested;)
            {
                int status = (await ClaimAsync(node, $"{name}")).Status;
                if (status == 204)
                    Claimed.Enqueue(name);
                if (status is 204 or 412)
                    name++;
                else
                    Interlocked.Increment(ref _refusedClaims);
            }
        }

        public void WritePairs(NodeProcess node, CancellationToken stop)
        {
            using var client = new RawClient(node.ClientPort());
            for (int number = 0; !stop.IsCancellationRequested; number++)
            {
                if (client.Ask($"mset left {node.Name}-{number} right {node.Name}-{number}") != "+OK")
                    Interlocked.Increment(ref _refusedPairs);
                if (client.Ask("mget left right").Split(' ') is ["*2", _, _] pair)
                    PairsRead.Enqueue(pair);
            }
        }
    }
}
