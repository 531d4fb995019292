using System.Text.Json;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Launch;

public sealed class KeyCountTests
{
    [Fact]
    public async Task The_status_counts_the_keys_of_users_apart_from_dead_and_internal_ones()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();

        // A read of an expired value leaves the leader's time in an internal key.
        await Wait.UntilAsync("an internal key exists", async () =>
        {
            await cluster.RedisAsync("get a", "set a 1 px 1");
            return await CountAsync("internalKeys") > 0;
        });
        await cluster.RedisAsync("set a 1", "set b 1", "del b", "sadd c m", "spop c", "select 16", "set d 1", "set e 1", "del e");

        await Wait.UntilAsync("the writes are applied", async () => (await CountAsync("userKeys"), await CountAsync("deadKeys")) == (2, 3));
        (await CountAsync("keys")).ShouldBe(2 + 3 + await CountAsync("internalKeys"));
        (await cluster.RunAsync("status")).ShouldMatch(@"KEYS +DEAD +INTERNAL .*\n.* 2 +3 +[1-9]");

        async Task<int> CountAsync(string kind) => int.Parse(
            JsonElement.Parse((await cluster.TryAsync("status", "-o", "json")).Out)[0].GetProperty("store").GetProperty(kind).GetString()!);
    }
}
