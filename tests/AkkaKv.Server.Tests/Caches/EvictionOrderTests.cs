using System.Net;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Eviction;
using AkkaKv.Node.Runtime;
using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Caches;

/// <summary>Each test has a cache of its own, for about 500 keys, on three nodes with two event loops.</summary>
public sealed class EvictionOrderTests(EvictionOrderTests.Nodes nodes) : IClassFixture<EvictionOrderTests.Nodes>
{
    // Together the bursts have three times the size, and one alone passes the marks of all owners.
    private const int Bursts = 15;
    private const int BurstKeys = 100;

    private static readonly string Value = new('v', 900);

    private LocalCluster Cluster => nodes.Cluster;

    [Theory]
    [InlineData(0, "set # VALUE px 1")]
    [InlineData(1, "hset # field VALUE; pexpire # 1")]
    public async Task Expired_keys_push_no_live_key_out(int database, string commands)
    {
        await LimitAsync($"db{database}");
        await RunAsync(database, "set # VALUE", "lasting", keys: 200);

        for (int burst = 0; burst < 2 * Bursts; burst++)
            await RunAsync(database, commands, $"short-{burst}", BurstKeys / 2);

        (await CountAsync(database, "lasting", keys: 200)).ShouldBe(200);
    }

    [Fact]
    public async Task Keys_that_are_read_by_HTTP_stay_through_bursts_of_new_ones()
    {
        using var http = new HttpClient { BaseAddress = new Uri(Cluster.Url) };
        await LimitAsync("pages");
        await PutAsync("hot", keys: 60);

        for (int burst = 0; burst < Bursts; burst++)
        {
            await PutAsync($"new-{burst}", BurstKeys);
            (await ReadAsync("hot", keys: 60)).ShouldBe(60, $"after burst {burst}");
        }

        (await ReadAsync("new-0", BurstKeys)).ShouldBe(0);

        Task PutAsync(string prefix, int keys) => Task.WhenAll(Enumerable.Range(0, keys).Select(async key =>
            (await Cluster.Api.PutAsync(EntryKey.FromText("pages", $"{prefix}-{key}"), new PutRequest(new byte[900]))).Error.ShouldBeNull()));

        async Task<int> ReadAsync(string prefix, int keys) => (await Task.WhenAll(Enumerable.Range(0, keys).Select(async key =>
        {
            using HttpResponseMessage read = await http.GetAsync(new Uri($"/kv/pages/{prefix}-{key}", UriKind.Relative));
            return read.StatusCode;
        }))).Count(static status => status == HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_command_is_a_use_of_its_key_exactly_if_it_is_one_in_Redis()
    {
        const int Keys = 6;
        string[] uses =
        [
            "get #", "mget # other", "setnx # other", "multi; strlen #; exists other; exec", "eval \"return redis.call('strlen', KEYS[1])\" 1 #",
            "client no-touch on; touch #", "client no-touch on; client no-touch off; get #",
        ];
        string[] others =
        [
            "ttl #; pttl #; expiretime #; exists #; type #; object encoding #; memory usage #", "multi; ttl #; exists other; exec",
            "watch #; multi; exec", "client no-touch on; get #; mget # other; kv.get #; multi; strlen #; exists other; exec",
        ];
        string[] all = [.. uses, .. others];
        await LimitAsync("db2");
        await Task.WhenAll(all.Select((_, group) => RunAsync(2, "set # VALUE", $"{group}", Keys)));

        for (int burst = 0; burst < Bursts; burst++)
        {
            await RunAsync(2, "set # VALUE", $"new-{burst}", BurstKeys);
            await Task.WhenAll(all.Select((commands, group) => RunAsync(2, commands, $"{group}", Keys, node: (group + burst) % 3)));
        }

        int[] kept = await Task.WhenAll(all.Select((_, group) => CountAsync(2, $"{group}", Keys)));
        all.Zip(kept).ShouldBe(all.Select(commands => (commands, uses.Contains(commands, StringComparer.Ordinal) ? Keys : 0)));
    }

    private async Task LimitAsync(string bucket)
    {
        (await Cluster.Api.Buckets.ConfigureAsync(bucket, new BucketSettings { EvictAboveBytes = 500_000 })).Error.ShouldBeNull();
        await Wait.UntilAsync("each node evicts", () => Cluster.Nodes.TrueForAll(node => node.Ring!.Buckets.Find(bucket) is not null));
    }

    /// <summary>Runs the commands for each key of a group, whose name replaces #.</summary>
    private async Task<string> RunAsync(int database, string commands, string group, int keys, int node = 0)
    {
        IEnumerable<string> lines = Enumerable.Range(0, keys).SelectMany(key => commands
            .Replace("#", $"{group}:{key}", StringComparison.Ordinal).Replace("VALUE", Value, StringComparison.Ordinal).Split("; "));
        string replies = await Cluster.RedisAtAsync(node, [$"select {database}", .. lines]);
        replies.ShouldNotMatch("(^| )-");
        return replies;
    }

    private async Task<int> CountAsync(int database, string group, int keys) =>
        (await RunAsync(database, "exists #", group, keys)).Split(' ').Count(static reply => reply == ":1");

    public sealed class Nodes : IAsyncLifetime
    {
        internal LocalCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await LocalCluster.StartAsync(nodes: 3, TimeProvider.System, change: WithEviction);

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();

        private static KvNodePlan WithEviction(KvNodePlan plan) => plan with
        {
            Node = plan.Node with
            {
                Loops = 2,
                Actors = plan.Node.Actors with { Eviction = EvictionScope.Caches, Gateway = plan.Node.Actors.Gateway with { Gateways = 2 } },
            },
            Runtime = plan.Runtime with { Loops = 2 },
        };
    }
}
