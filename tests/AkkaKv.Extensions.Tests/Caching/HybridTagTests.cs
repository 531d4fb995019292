using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Extensions.Tests.Caching;

[Collection(nameof(ClusterFixture))]
public sealed class HybridTagTests(ClusterFixture cluster)
{
    private readonly string _bucket = StrongNames.Prefix + ClusterFixture.NewName();

    [Theory]
    [InlineData("prices")]
    [InlineData("*")]
    public Task All_servers_see_the_removal_of_a_tag(string removed) => RemoveAsync("prices", removed);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task They_also_see_that_of_a_tag_that_is_stored_under_its_hash() => RemoveAsync("{prices}", "{prices}");

    private async Task RemoveAsync(string tag, string removed)
    {
        await using ServiceProvider first = Server(cluster.Client), second = Server(cluster.Embedded), third = Server(cluster.OverAkka);
        HybridCache[] caches = [.. new[] { first, second, third }.Select(server => server.GetRequiredService<HybridCache>())];
        foreach ((int server, HybridCache cache) in caches.Index())
            (await ReadAsync(cache, server, "old")).ShouldBe("old");

        await caches[0].RemoveByTagAsync(removed);
        List<long> markers = await MarkersAsync();

        foreach ((int server, HybridCache cache) in caches.Index())
            await Wait.UntilAsync($"server {server} has the new value", async () => await ReadAsync(cache, server, "new") == "new");
        markers.Count.ShouldBe(1);
        (await MarkersAsync()).ShouldBe(markers, "only the first server writes the removal");

        ValueTask<string> ReadAsync(HybridCache cache, int server, string fresh) =>
            cache.GetOrCreateAsync<string>($"key-{server}", _ => new(fresh), tags: [tag]);
    }

    private ValueTask<List<long>> MarkersAsync() => cluster.Client.Bucket<byte[]>(_bucket).ScanAsync()
        .Where(entry => !entry.Key.StartsWith("key-", StringComparison.Ordinal)).Select(entry => entry.Version).ToListAsync();

    private ServiceProvider Server(IAkkaKvClient client) =>
        new ServiceCollection().AddSingleton(client).AddAkkaKvCache(_bucket).AddHybridCache().Services.BuildServiceProvider();
}
