using AkkaKv.Cluster.Tests.Moving;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Caches;

/// <summary>Three caches for as many keys take the same reads, and store what they miss. Every third key lives for half a second.</summary>
/// <remarks>They take turns, so that each sees as many expiries, however fast it is.</remarks>
[Trait(Tier.Name, Tier.Full)]
public sealed class HitRateTests(ITestOutputHelper output)
{
    private const int Keys = 30_000;
    private const int CachedKeys = 2000;
    private const int Rounds = 360;
    private const int Reads = 100;
    private const int LifeMillis = 500;

    private static readonly string Value = new('v', 400);

    [ToolFact(RealRedis.IsInstalled)]
    public Task With_expiring_keys_the_hit_rates_by_HTTP_and_by_Redis_are_within_five_points_of_those_of_Redis() =>
        ProcessCluster.RunAsync(output, CacheCluster.ShapeOf(), async cluster =>
        {
            await cluster.Nodes[0].WaitFoundedAsync();
            await using var redis = new RealRedis();
            await redis.StartAsync(RealRedis.Programs[^1], "--maxmemory-policy", "allkeys-lru");
            using RawClient real = new(redis.Port), first = new(cluster.Nodes[0].ClientPort());
            using RawClient second = new(cluster.Nodes[1].ClientPort()), third = new(cluster.Nodes[2].ClientPort());
            RawClient[] ours = [first, second, third];
            Func<int, int[], Task<int>>[] caches =
            [
                (_, keys) => Task.FromResult(MissesOf(real, keys)),
                (node, keys) => Task.FromResult(MissesOf(ours[node], keys)),
                (node, keys) => MissesOfAsync(cluster.Nodes[node], keys),
            ];
            await LimitAsync(cluster, real, caches);

            double[] rates = await HitRatesAsync(caches);

            output.WriteLine($"{redis.Run("info server").Split("\r\n")[1]}: {rates[0]:P1} with {real.Ask("dbsize")} keys; "
                + $"by Redis {rates[1]:P1} with {first.Ask("dbsize")}; by HTTP {rates[2]:P1}");

            // The expiries and the clients' buffers of Redis count against its limit too, so it ends with fewer keys.
            int.Parse(real.Ask("dbsize")[1..], provider: null).ShouldBeInRange(CachedKeys * 85 / 100, CachedKeys * 11 / 10);
            rates[1..].ShouldAllBe(rate => Math.Abs(rate - rates[0]) < 0.05);
        });

    // Each gets the size that it has with so many lasting keys, which are never read.
    private static async Task LimitAsync(ProcessCluster cluster, RawClient real, Func<int, int[], Task<int>>[] caches)
    {
        foreach (int[] some in Enumerable.Range(Keys, CachedKeys).Select(static key => (3 * key) + 1).Chunk(Reads))
            await Task.WhenAll(caches.Select(cache => cache(0, some)));
        real.Ask($"config set maxmemory {real.InfoOf("memory", "used_memory")}").ShouldBe("+OK");
        foreach (string bucket in new[] { "db0", "pages" })
            await cluster.EvictAboveAsync((await cluster.Nodes[0].Http.GetAsync($"/buckets/{bucket}")).Json.GetProperty("bytes").GetInt64(), bucket);
    }

    // Zipf's distribution with the exponent 1. The first third of the reads fills the caches.
    private static async Task<double[]> HitRatesAsync(Func<int, int[], Task<int>>[] caches)
    {
        (var random, double sum, int[] misses) = (new Random(1), 0, new int[caches.Length]);
        double[] cumulative = [.. Enumerable.Range(1, Keys).Select(rank => sum += 1.0 / rank)];
        for (int round = 0; round < Rounds; round++)
        {
            int[] keys = [.. Enumerable.Range(0, Reads).Select(_ => ~Array.BinarySearch(cumulative, random.NextDouble() * sum))];
            foreach ((int at, Func<int, int[], Task<int>> cache) in caches.Index())
                misses[at] += await cache(round % 3, keys) * (round < Rounds / 3 ? 0 : 1);
        }

        return Array.ConvertAll(misses, static missed => 1 - (missed / (Rounds * 2.0 / 3 * Reads)));
    }

    private static bool Expires(int key) => key % 3 == 2;

    private static int MissesOf(RawClient client, int[] keys)
    {
        string[] replies = client.Pipeline([.. keys.Select(static key => $"get k{key:d6}")]);
        int[] missed = [.. keys.Where((_, at) => replies[at] == "$-1")];
        string[] writes = [.. missed.Distinct().Select(static key => $"set k{key:d6} {Value}{(Expires(key) ? $" px {LifeMillis}" : "")}")];
        if (writes.Length > 0)
            client.Pipeline(writes).ShouldAllBe(reply => reply == "+OK");
        return missed.Length;
    }

    private static async Task<int> MissesOfAsync(NodeProcess node, int[] keys)
    {
        int[] statuses = await Task.WhenAll(keys.Select(async key => (await node.Http.GetAsync($"/kv/pages/k{key:d6}")).Status));
        statuses.ShouldAllBe(status => status == 200 || status == 404);
        int[] missed = [.. keys.Where((_, at) => statuses[at] == 404)];
        await Task.WhenAll(missed.Distinct().Select(async key =>
            (await node.Http.PutAsync($"/kv/pages/k{key:d6}{(Expires(key) ? $"?ttl={LifeMillis}ms" : "")}", Value)).Status.ShouldBe(204)));
        return missed.Length;
    }
}
