using System.Diagnostics;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Moving;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Caches;

[Trait(Tier.Name, Tier.Full)]
public sealed class ReplicatedCacheTests(ITestOutputHelper output)
{
    private const long Size = 10_000_000;

    [Fact]
    public Task A_cache_on_disk_takes_ten_times_its_size_while_a_node_is_killed_and_returns() =>
        WriteTenTimesItsSizeAsync("log", kills: true);

    [Fact]
    public Task A_cache_on_disk_takes_ten_times_its_size_while_a_node_is_cut_off_and_returns() =>
        WriteTenTimesItsSizeAsync("log", kills: false);

    [Fact]
    public Task A_cache_in_memory_takes_ten_times_its_size_while_a_node_is_killed_and_returns() =>
        WriteTenTimesItsSizeAsync("memory", kills: true);

    [Fact]
    public Task A_cache_in_memory_takes_ten_times_its_size_while_a_node_is_cut_off_and_returns() =>
        WriteTenTimesItsSizeAsync("memory", kills: false);

    private async Task WriteTenTimesItsSizeAsync(string store, bool kills)
    {
        await using var mesh = new PeerMesh();
        ClusterShape shape = CacheCluster.ShapeOf($"--Store:Kind={store}") with { HasLongTimeout = true };
        await ProcessCluster.RunAsync(output, kills ? shape : shape with { MemberFor = mesh.MemberFor }, async cluster =>
        {
            await cluster.EvictAboveAsync(Size);
            CacheWriter[] writers = [.. Enumerable.Range(0, 8).Select(id => new CacheWriter(id, valueBytes: 1000))];
            await cluster.WriteAsync(writers, 3 * Size / 2);

            long whole = await WatchAsync(cluster, writers, "whole", 3 * Size);
            Task<long> away = WatchAsync(cluster, writers, "away", 8 * Size);
            if (kills)
                await cluster.Nodes[2].KillAsync();
            else
                mesh.Partition([cluster.Nodes[0], cluster.Nodes[1]], [cluster.Nodes[2]]);
            await away;
            mesh.Heal();
            Task back = kills ? cluster.Nodes[2].RestartAsync() : cluster.WaitWholeAsync();
            while (!back.IsCompleted)
                await WatchAsync(cluster, writers, "returning", writers.Sum(one => one.Bytes) + Size);
            await back;
            long returned = await WatchAsync(cluster, writers, "returned", writers.Sum(one => one.Bytes) + (2 * Size));

            (await cluster.Nodes[2].StoreFactAsync("evictableBytes")).ShouldBeLessThan(Size * 6 / 5);
            using var throughReturned = new RawClient(cluster.Nodes[2].ClientPort());
            Array.ForEach(writers, writer => writer.ReadAll(throughReturned));
            string[] errors = [.. writers.SelectMany(one => one.Errors)];
            output.WriteLine($"{writers.Sum(one => one.Hits)} hits, {writers.Sum(one => one.Misses)} misses, {errors.Length} errors");
            output.WriteLine(string.Join('\n', errors.CountBy(one => one)));

            // Only the writes that were in flight at the lost node have an unknown outcome. A write that its primary sends back
            // is refused if a later one of its pipeline may have run; see ADR 98.
            errors.ShouldAllBe(reply => reply.StartsWith("-INDETERMINATE", StringComparison.Ordinal) || CacheWriter.IsOvertaken(reply));
            writers.Sum(one => one.Hits).ShouldBeGreaterThan(5000);

            // The hints that have not moved to the disk yet take about 7 MB, however much is written.
            Math.Max(await away, returned).ShouldBeLessThan(whole + 10_000_000);
        });
    }

    // With its own N, each node has only the keys of some partitions.
    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public Task A_bucket_of_plain_puts_stays_at_its_size_and_keeps_the_key_that_is_read(int n) => ProcessCluster.RunAsync(
        output, CacheCluster.ShapeOf($"--Buckets:b:N={n}", $"--Buckets:b:R={(n / 2) + 1}", $"--Buckets:b:W={(n / 2) + 1}"), async cluster =>
        {
            await cluster.EvictAboveAsync(Size / 10, "b");
            string value = new('v', 4000);
            (await cluster.Nodes[0].Http.PutAsync("/kv/b/read", value)).Status.ShouldBe(204);

            await Parallel.ForAsync(0, 2500, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (key, _) =>
            {
                (await cluster.Nodes[key % 3].Http.PutAsync($"/kv/b/{key}", value)).Status.ShouldBe(204);
                if (key % 10 == 0)
                    (await cluster.Nodes[key % 3].Http.GetAsync("/kv/b/read")).Status.ShouldBe(200);
            });

            long bytes = (await cluster.Nodes[0].Http.GetAsync("/buckets/b")).Json.GetProperty("bytes").GetInt64();
            output.WriteLine($"{bytes:N0} B");
            bytes.ShouldBeInRange(Size / 10 * 4 / 5, Size / 10 * 6 / 5);
        });

    [ToolFact(RealRedis.IsInstalled)]
    public Task The_hit_rate_is_within_five_points_of_that_of_Redis() => ProcessCluster.RunAsync(output, CacheCluster.ShapeOf(), async cluster =>
    {
        await cluster.EvictAboveAsync(5_000_000);
        (double ours, long keys) = HitRateOf([.. cluster.Nodes.Select(node => node.ClientPort())]);

        await using var redis = new RealRedis();
        await redis.StartAsync("redis-server", "--maxmemory-policy", "allkeys-lru");
        using var admin = new RawClient(redis.Port);
        foreach (int[] some in Enumerable.Range(0, (int)keys).Chunk(100))
            admin.Pipeline([.. some.Select(key => $"set o{key:d6} {new string('v', 400)}")]);
        admin.Pipeline($"config set maxmemory {admin.InfoOf("memory", "used_memory")}", "flushall");
        (double theirs, long theirKeys) = HitRateOf([redis.Port]);

        output.WriteLine($"{ours:P1} with {keys} keys; Redis has {theirs:P1} with {theirKeys}");
        theirKeys.ShouldBeInRange(keys * 95 / 100, keys * 105 / 100);
        ours.ShouldBeGreaterThan(theirs - 0.05);
    });

    // Zipf's distribution with the exponent 1. The first third of the reads fills the cache.
    private static (double Rate, long Keys) HitRateOf(int[] ports)
    {
        const int Keys = 100_000, Rounds = 3000, Reads = 100;
        (var random, double sum, int misses, string value) = (new Random(1), 0, 0, new string('v', 400));
        double[] cumulative = [.. Enumerable.Range(1, Keys).Select(rank => sum += 1.0 / rank)];
        RawClient[] clients = [.. ports.Select(port => new RawClient(port))];
        for (int round = 0; round < Rounds; round++)
        {
            RawClient client = clients[round % clients.Length];
            string[] keys = [.. Enumerable.Range(0, Reads).Select(_ => $"k{~Array.BinarySearch(cumulative, random.NextDouble() * sum):d6}")];
            string[] replies = client.Pipeline([.. keys.Select(key => $"get {key}")]);
            string[] missed = [.. keys.Where((_, at) => replies[at] == "$-1")];
            if (missed.Length > 0)
                client.Pipeline([.. missed.Select(key => $"set {key} {value}")]).ShouldAllBe(reply => reply == "+OK");
            misses += round < Rounds / 3 ? 0 : missed.Length;
        }

        long held = long.Parse(clients[0].Ask("dbsize")[1..], provider: null);
        Array.ForEach(clients, static client => client.Dispose());
        return (1 - (misses / (Rounds * 2.0 / 3 * Reads)), held);
    }

    /// <summary>Checks the size on the first two nodes while the writers run.</summary>
    /// <returns>The most memory that a store has used.</returns>
    private async Task<long> WatchAsync(ProcessCluster cluster, CacheWriter[] writers, string phase, long bytes)
    {
        (long before, var time, List<long> sizes, long memory) = (writers.Sum(one => one.Bytes), Stopwatch.StartNew(), [], 0);
        Task writing = cluster.WriteAsync(writers, bytes);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        do
        {
            foreach (NodeProcess node in cluster.Nodes.Take(2))
            {
                sizes.Add(await node.StoreFactAsync("evictableBytes"));
                memory = Math.Max(memory, await node.StoreFactAsync("memoryBytes"));
            }
        }
        while (!writing.IsCompleted && await ticks.WaitForNextTickAsync());

        await writing;
        double rate = (bytes - before) / 1000 / time.Elapsed.TotalSeconds;
        sizes.Add((await cluster.Nodes[0].Http.GetAsync("/buckets/db0")).Json.GetProperty("bytes").GetInt64());
        using var redis = new RawClient(cluster.Nodes[0].ClientPort());
        output.WriteLine($"{phase}: {rate:N0} new keys/s; size {sizes.Min() * 100 / Size} to {sizes.Max() * 100 / Size} %, at the end "
            + $"{sizes[^1] * 100 / Size} %; store {memory:N0} B, process {redis.InfoOf("memory", "used_memory_rss"):N0} B, "
            + $"log {await cluster.Nodes[0].StoreFactAsync("logBytes"):N0} B, backlog {await cluster.Nodes[0].StoreFactAsync("backlogKeys"):N0} keys");
        sizes.ShouldAllBe(size => size > Size * 4 / 5 && size < Size * 6 / 5);
        return memory;
    }
}
