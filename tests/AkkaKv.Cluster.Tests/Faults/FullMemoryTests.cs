using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>A node at a limit keeps running, and gets its space back by deletes, expiry or eviction.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class FullMemoryTests(ITestOutputHelper output)
{
    private static readonly ParallelOptions Clients = new() { MaxDegreeOfParallelism = 48 };
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    [Fact]
    public Task Nodes_with_a_heap_of_128_MiB_full_of_names_refuse_writes_until_keys_are_deleted() =>
        FillAndDeleteAsync("log", keyBytes: 1000, valueBytes: 1);

    [Fact]
    public Task Nodes_with_a_heap_of_128_MiB_full_of_values_refuse_writes_until_keys_are_deleted() =>
        FillAndDeleteAsync("memory", keyBytes: 10, valueBytes: 10_000);

    private Task FillAndDeleteAsync(string kind, int keyBytes, int valueBytes) =>
        ProcessCluster.RunAsync(output, ShapeOf(3, $"--Store:Kind={kind}"), async cluster =>
        {
            (KvHttp http, string value, int keys) = (cluster.Nodes[0].Http, new string('v', valueBytes), 0);
            await cluster.Nodes[0].WaitFoundedAsync();
            await Wait.UntilAsync("the nodes vote", async () => (await http.PutAsync("/kv/strong:s/old", "v")).Status == 204, Soon);
            await Task.WhenAll(Enumerable.Range(0, Clients.MaxDegreeOfParallelism).Select(async _ =>
            {
                while ((await http.PutAsync(PathOf(Interlocked.Increment(ref keys)), value)).Status != 507)
                    keys.ShouldBeLessThan(100_000);
            }));
            output.WriteLine($"{keys} keys; {(await http.GetAsync("/ready")).Json.GetProperty("store").GetProperty("memoryWarning")}");
            (await http.PutAsync(PathOf(0), value)).Outcome.ShouldBe("not-attempted");
            KvAnswer strong = await http.PutAsync("/kv/strong:s/new", value);
            (strong.Status, strong.Outcome).ShouldBe((507, "not-attempted"), strong.Text);
            (await http.GetAsync("/kv/strong:s/old")).Texts.ShouldBe(["v"]);
            using var redis = new RawClient(cluster.Nodes[0].ClientPort());
            const string Contents = @"node-\d is short of space: its memory \(.* MB\) holds [\d,]+ user keys";
            redis.Ask("set new v").ShouldMatch($"^-OOM {Contents}");
            strong.Text.ShouldMatch(Contents);
            (await http.PutAsync(PathOf(0), value)).Text.ShouldMatch(Contents);
            redis.Ask($"del {NameOf(keys / 2)}").ShouldBe(":1");
            (await http.GetAsync("/cluster/overview")).Text.ShouldContain("memory is full");
            (await http.GetAsync("/metrics", accept: null)).Text.ShouldMatch(@"akkakv_store_memory_full\S* 1");

            await cluster.Nodes[2].KillAsync();
            await cluster.Nodes[2].RestartAsync();
            await cluster.WaitWholeAsync();
            (await cluster.Nodes[2].Http.GetAsync(PathOf(keys / 3))).Texts.ShouldBe([value]);
            await Parallel.ForAsync(1, keys / 10, Clients, async (key, _) => (await http.DeleteAsync(PathOf(key), null)).Status.ShouldBe(204));
            await Wait.UntilAsync("all accept writes", async () => (await http.PutAsync(PathOf(++keys) + "?w=3", value)).Status == 204, Soon);
            await Wait.UntilAsync("commands are accepted", () => redis.Ask("set new v") == "+OK", Soon);
            cluster.Nodes.ShouldAllBe(node => !node.Life.HasExited && node.Text.Contains(" 1019 ") && node.Text.Contains(" 1014 "));

            string NameOf(int key) => $"{key}".PadLeft(keyBytes, 'k');
            string PathOf(int key) => KvHttp.PathOf("db0", NameOf(key));
        });

    [Fact]
    public Task A_disk_that_is_full_of_expired_values_takes_writes_again_after_a_restart() =>
        ProcessCluster.RunAsync(output, ShapeOf(3, "--Store:BytesMax=50331648"), async cluster =>
        {
            (KvHttp http, string value, int keys) = (cluster.Nodes[0].Http, new string('v', 100_000), 0);
            await Wait.UntilAsync("the disks are full", async () =>
                (await Task.WhenAll(Enumerable.Range(0, 24).Select(_ => http.PutAsync($"/kv/b/{++keys}?ttl=5s", value)))).Any(put => put.Status == 507),
                Soon);
            await cluster.Nodes[2].KillAsync();
            await cluster.Nodes[2].RestartAsync();
            foreach (NodeProcess node in cluster.Nodes)
                await Wait.UntilAsync($"{node.Name} has freed the values", async () => await FactAsync(node, "liveBytes") < 100_000, 2 * Soon);
            await Wait.UntilAsync("all accept writes", async () => (await http.PutAsync($"/kv/b/{++keys}?w=3", value)).Status == 204, Soon);
        });

    [Fact]
    public Task A_single_cache_evicts_instead_of_refusing() => ProcessCluster.RunAsync(
        output, ShapeOf(1, "--Store:Kind=memory", "--Store:Eviction=lru", "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"), async cluster =>
        {
            (NodeProcess node, string value) = (cluster.Nodes[0], new string('v', 10_000));
            (await node.Http.PutAsync("/kv/strong:s/k", "v")).Status.ShouldBe(204);
            using var redis = new RawClient(node.ClientPort());
            for (int first = 0; first < 15_000; first += 100)
            {
                redis.Pipeline([.. Enumerable.Range(first, 100).Select(key => $"set k{key} {value}")]).ShouldAllBe(reply => reply == "+OK");
                redis.Ask("get k0").ShouldEndWith(value);
            }

            redis.Pipeline("exists k1", "exists k12000", "append k1 x").ShouldBe([":0", ":1", ":1"]);
            redis.Ask("config get maxmemory-policy").ShouldEndWith("allkeys-lru");
            (await node.Http.GetAsync("/kv/strong:s/k")).Texts.ShouldBe(["v"]);
            (await FactAsync(node, "isMemoryLow")).ShouldBe(0);
        });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task An_evicted_key_is_invalidated_in_the_caches_of_clients() => ProcessCluster.RunAsync(
        output, ShapeOf(1, "--Store:Kind=memory", "--Store:Eviction=lru", "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"), cluster =>
        {
            using RawClient writer = new(cluster.Nodes[0].ClientPort()), cache = new(cluster.Nodes[0].ClientPort());
            cache.Pipeline("set cached 1", "hello 3", "client tracking on", "get cached");

            // Few large writes, because lost events would invalidate all keys.
            for (int key = 0; key < 600; key++)
                writer.Ask($"setrange k{key} 200000 x").ShouldBe(":200001");

            cache.Read().ShouldBe(">2 $invalidate *1 $cached");
            cache.Ask("exists cached").ShouldBe(":0");
            return Task.CompletedTask;
        });

    private static async Task<long> FactAsync(NodeProcess node, string name) => long.Parse(
        (await node.Http.GetAsync("/ready")).Json.GetProperty("store").GetProperty(name).GetString()!, provider: null);

    private static ClusterShape ShapeOf(int nodes, params string[] settings) => RedisCluster.Shape with
    {
        Nodes = nodes,
        Settings = [.. RedisCluster.Shape.Settings, .. settings],
        Wrapper = static (_, _) => ["env", "DOTNET_GCHeapHardLimit=0x8000000"],
    };
}
