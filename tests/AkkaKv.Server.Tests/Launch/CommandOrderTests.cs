using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Launch;

/// <summary>A command sees the commands before it, and none after it.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CommandOrderTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public async Task Listings_and_watches_see_exactly_the_earlier_writes(int database)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3);

        await CheckAsync("*2 :1 $1 s", "eval \"redis.call('set', 's', 1) return {redis.call('dbsize'), redis.call('randomkey')}\" 0");
        await CheckAsync("*3 :1 :0 $-1", "multi", "del s", "dbsize", "randomkey", "exec");
        await CheckAsync("*3 +OK *1 $3 m:a +OK", "multi", "set m:a 1", "keys m:*", "set m:b 1", "exec");
        await CheckAsync("*5 +OK :1 :3 :1 :2", "multi", "set m:a 2", "rpush l x", "dbsize", "del m:b", "dbsize", "exec");
        await CheckAsync("*3 +OK *2 $1 0 *1 $1 l $1 x", "multi", "set m:a 3", "scan 0 count 9999 type list", "lpop l", "exec");
        await CheckAsync("*-1", "watch absent", "set absent 1", "del absent", "multi", "incr n", "exec");
        await CheckAsync("*1 :1", "watch absent", "multi", "incr n", "exec");

        async Task CheckAsync(string lastReply, params string[] lines) =>
            (await cluster.RedisAsync([$"select {database}", .. lines])).ShouldEndWith($"{lastReply} +OK ");
    }

    [Fact]
    public async Task A_short_removal_does_not_overtake_a_long_one_in_its_pipeline()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.RedisAsync(LocalCluster.CommandOf(["rpush", "long", .. Enumerable.Repeat("x", 12_000)]), "rpush short x");

        Task<string> removing = cluster.RedisAsync("lrem long 0 x", "lrem short 0 x");
        while (!removing.IsCompleted)
        {
            // A plain read does not wait for the key of a running transaction.
            if (await cluster.RedisAsync("llen short") == ":0 +OK ")
                (await cluster.RedisAsync("kv.get long")).ShouldNotContain("\"x\"");
        }

        (await removing).ShouldBe(":12000 :1 +OK ");
    }
}
