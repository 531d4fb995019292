using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Caches;

/// <summary>A cache evicts before a node refuses a write, and other buckets keep their keys.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class FullCacheTests(ITestOutputHelper output)
{
    private const long Unreachable = 1L << 40;

    [Theory]
    [InlineData("--Store:Kind=memory --Store:MemoryBytesMax=20000000", 1000, 50_000_000)]
    [InlineData("--Store:MemoryBytesMax=4000000", 20, 1_600_000)]
    [InlineData("--Store:BytesMax=60000000", 4000, 120_000_000)]
    public Task A_cache_stays_within_the_space_of_its_nodes(string settings, int valueBytes, long bytes) =>
        ProcessCluster.RunAsync(output, CacheCluster.ShapeOf(settings.Split(' ')), cluster => FillAsync(cluster, valueBytes, bytes));

    [Fact]
    public Task The_smallest_node_decides_how_much_a_cache_holds()
    {
        ClusterShape usual = CacheCluster.ShapeOf("--Store:Kind=memory");
        ClusterShape shape = usual with
        {
            Prepare = node =>
            {
                node.Arguments = [.. node.Arguments, $"--Store:MemoryBytesMax={(node.Name.EndsWith('1') ? 20_000_000 : 200_000_000)}"];
                usual.Prepare(node);
            },
        };
        return ProcessCluster.RunAsync(output, shape, cluster => FillAsync(cluster, valueBytes: 1000, bytes: 50_000_000));
    }

    [Theory]
    [InlineData("setrange {0} 200000 x")]
    [InlineData("eval \"for i=1,200 do redis.call('hset',KEYS[1],i,string.rep('v',1000)) end\" 1 {0}")]
    public Task Large_values_displace_small_ones_without_a_refusal(string write) => ProcessCluster.RunAsync(
        output, CacheCluster.ShapeOf("--Store:Kind=memory", "--Store:MemoryBytesMax=20000000"), async cluster =>
        {
            await cluster.EvictAboveAsync(Unreachable);
            await cluster.WriteAsync([.. Enumerable.Range(0, 4).Select(id => new CacheWriter(id, valueBytes: 20))], 1_500_000);

            await Task.WhenAll(Enumerable.Range(0, 8).Select(id => Task.Run(() =>
            {
                using var redis = new RawClient(cluster.Nodes[id % 3].ClientPort());
                for (int key = 0; key < 50; key++)
                    redis.Ask(string.Format(provider: null, write, $"large{id}:{key}")).ShouldNotStartWith("-");
            })));

            output.WriteLine($"{await cluster.Nodes[0].StoreFactAsync("evictableBytes"):N0} B");
            (await cluster.Nodes[0].StoreFactAsync("evictableBytes")).ShouldBeGreaterThan(8_000_000);
        });

    private async Task FillAsync(ProcessCluster cluster, int valueBytes, long bytes)
    {
        await cluster.EvictAboveAsync(Unreachable);
        using var other = new RawClient(cluster.Nodes[0].ClientPort());
        other.Pipeline(["select 1", .. Enumerable.Range(0, 1000).Select(key => $"set kept{key} 1")]).ShouldAllBe(reply => reply == "+OK");
        CacheWriter[] writers = [.. Enumerable.Range(0, 4).Select(id => new CacheWriter(id, valueBytes))];

        await cluster.WriteAsync(writers, bytes);

        foreach (NodeProcess node in cluster.Nodes)
        {
            output.WriteLine($"{node.Name}: cache {await node.StoreFactAsync("evictableBytes"):N0} B, "
                + $"memory {await node.StoreFactAsync("memoryBytes"):N0} B, log {await node.StoreFactAsync("logBytes"):N0} B");
        }

        writers.SelectMany(one => one.Errors).Distinct().ShouldBeEmpty();
        cluster.Nodes.ShouldAllBe(node => !node.Text.Contains("refuses writes", StringComparison.Ordinal));
        other.Ask("dbsize").ShouldBe(":1000");
        other.Ask("select 0");
        long.Parse(other.Ask("dbsize")[1..], provider: null).ShouldBeInRange(2000, bytes / valueBytes / 2);
    }
}
