using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Commands that go through whole collections work at any size, on nodes with a heap of 256 MiB.</summary>
public sealed class LargeCollectionTests(ITestOutputHelper output, SmallHeapCluster nodes) : IClassFixture<SmallHeapCluster>
{
    [Fact]
    public Task A_sorted_set_of_many_pieces_is_renamed_and_copied() => RenameAndCopyAsync(4000);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_sorted_set_of_100000_is_renamed_and_copied() => RenameAndCopyAsync(100_000);

    [Fact]
    public Task A_long_list_is_searched_and_edited_in_the_order_of_a_pipeline() => RunAsync(client =>
    {
        foreach (int[] numbers in Enumerable.Range(0, 9000).Chunk(1000))
            client.Ask($"rpush a {string.Join(' ', numbers.Select(number => number % 1000 == 0 ? "x" : $"{number}"))}").ShouldStartWith(":");

        client.Pipeline("lpos a 8999", "linsert a before 8999 x", "lrem a 0 x", "llen a").ShouldBe([":8999", ":9001", ":10", ":8991"]);
        client.Pipeline("multi", "lrem a -1 1", "lpos a 8999", "lindex a 0", "exec")[^1].ShouldBe("*3 :1 :8989 $2");
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task LREM_removes_110000_elements_and_leaves_those_between_them() => RunAsync(client =>
    {
        foreach (int[] numbers in Enumerable.Range(0, 121_000).Chunk(2000))
            client.Ask($"rpush a {string.Join(' ', numbers.Select(number => number % 11 == 0 ? $"{number}" : "x"))}").ShouldStartWith(":");

        client.Pipeline("lrem a 0 x", "llen a", "lrange a -2 -1").ShouldBe([":110000", ":11000", "*2 $120978 $120989"]);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Two_sorted_sets_of_100000_are_united_and_intersected() => RunAsync(client =>
    {
        Fill(client, "a", 0, 100_000);
        Fill(client, "b", 50_000, 100_000);

        client.Pipeline("zunionstore c 2 a b", "zinterstore a 2 a b").ShouldBe([":150000", ":50000"]);

        client.Pipeline("zmscore c m1 m50000", "zrange a -1 -1 withscores").ShouldBe(["*2 $1 $100000", "*2 $m99999 $199998"]);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_late_cleaning_removes_110000_members_and_leaves_as_many() => RunAsync(client =>
    {
        Fill(client, "a", 0, 220_000);

        client.Pipeline("zremrangebyscore a 0 (110000", "zrange a 0 0", "zcard a").ShouldBe([":110000", "*1 $m110000", ":110000"]);
    });

    private static void Fill(RawClient client, string key, int first, int count)
    {
        foreach (int[] scores in Enumerable.Range(first, count).Chunk(2000))
            client.Ask($"zadd {key} {string.Join(' ', scores.Select(score => $"{score} m{score}"))}").ShouldBe(":2000");
    }

    private Task RenameAndCopyAsync(int members) => RunAsync(client =>
    {
        Fill(client, "a", 0, members);

        client.Pipeline("expireat a 4000000000", "rename a b", "copy b c", "exists a").ShouldBe([":1", "+OK", ":1", ":0"]);

        client.Pipeline("zcard b", "zcard c", "zrank c m3777", "expiretime c").ShouldBe([$":{members}", $":{members}", ":3777", ":4000000000"]);
    });

    private Task RunAsync(Action<RawClient> test) => nodes.Cluster.RunAsync(output, cluster =>
    {
        using var client = new RawClient(cluster.Nodes[1].ClientPort());
        client.Ask("del a b c").ShouldStartWith(":");
        test(client);
        return Task.CompletedTask;
    });
}

public sealed class SmallHeapCluster : IAsyncLifetime
{
    internal static ClusterShape Shape => RedisCluster.Shape with { Settings = [], Wrapper = static (_, _) => ["env", "DOTNET_GCHeapHardLimit=0x10000000"] };

    internal ProcessCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await ProcessCluster.StartAsync(Shape with { HasLongTimeout = true });

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
}
