using System.Text.Json;
using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Launch;

public sealed class KeyCountTests
{
    [Fact]
    public async Task The_status_counts_the_keys_of_users_apart_from_dead_and_internal_ones()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.RedisAsync("set a 1", "set b 1", "del b", "sadd c m", "spop c", "select 16", "set d 1", "set e 1", "del e");

        JsonElement store = JsonElement.Parse((await cluster.TryAsync("status", "-o", "json")).Out)[0].GetProperty("store");

        (Count("userKeys"), Count("deadKeys")).ShouldBe((2, 3));
        Count("internalKeys").ShouldBeGreaterThan(0);
        Count("keys").ShouldBe(2 + 3 + Count("internalKeys"));
        (await cluster.RunAsync("status")).ShouldMatch(@"KEYS +DEAD +INTERNAL .*\n.* 2 +3 +[1-9]");

        int Count(string kind) => int.Parse(store.GetProperty(kind).GetString()!);
    }
}
