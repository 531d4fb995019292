using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Node.Hosting;
using AkkaKv.Testing;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Extensions.Tests.Clients;

public sealed class TestStoreTests(ITestOutputHelper output)
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");

    [Fact]
    public async Task A_datacenter_that_is_cut_off_stays_ready_and_serves_its_local_buckets()
    {
        await using TestStore store = await TestStore.StartAsync(new() { Datacenters = "east=3,west=2" });
        var local = new BucketSettings { R = Quorums.Local, W = Quorums.Local };
        (await store.Client.Buckets.ConfigureAsync("b", local)).Error.ShouldBeNull();
        TestNode west = store.Nodes[4];

        await store.CutDatacenterAsync(west.Datacenter!);
        (await west.Api.HealthAsync()).Value.Ready.ShouldBeTrue();
        await west.Client.Bucket<int>("b").PutAsync("k", 1);
        (await store.Client.PutAsync(Key, new PutRequest("2"u8.ToArray()))).Error.ShouldBeNull();
        await store.HealAsync();

        (await west.Client.GetAsync(Key)).Value.Siblings.Count.ShouldBe(2);
        (await west.Client.Buckets.GetAsync("b")).Value.Settings.ShouldBe(local);
    }

    [Fact]
    public async Task Writes_on_both_sides_of_a_cut_reach_the_resolver_after_the_heal()
    {
        await using TestStore store = await TestStore.StartAsync();
        var options = new BucketOptions<int> { Resolver = ConflictResolver.Merge<int>((a, b) => a | b), Requests = RequestOptions.One };

        await store.CutAsync(store.Nodes[0]);
        await store.Nodes[0].Client.Bucket("b", options).PutAsync("k", 1);
        await store.Client.Bucket("b", options).PutAsync("k", 2);
        (await store.Nodes[0].Api.GetAsync(Key)).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.NotEnoughReplicas);
        (await store.Client.Bucket<int>("b").GetAsync("k")).ShouldBe(2);
        await store.HealAsync();

        foreach (TestNode node in store.Nodes)
            await store.CutAsync(node);
        foreach (TestNode node in store.Nodes)
            (await node.Client.Bucket("b", options).GetAsync("k")).ShouldBe(3);
    }

    [Theory]
    [InlineData("b")]
    [InlineData("strong:b")]
    public async Task Values_survive_the_stop_of_one_node_and_the_restart_of_all(string name)
    {
        await using TestStore store = await TestStore.StartAsync();
        IBucket<int> bucket = store.Client.Bucket<int>(name);
        await bucket.PutAsync("k", 1);

        await store.StopAsync(store.Nodes[0]);
        (await store.Nodes[0].Client.GetAsync(Key)).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.NotReady);
        (await bucket.UpdateAsync("k", old => old + 1)).ShouldBe(2);
        foreach (TestNode node in store.Nodes)
            await store.StopAsync(node);
        foreach (TestNode node in store.Nodes)
            await store.RestartAsync(node);

        (await bucket.UpdateAsync("k", old => old + 1)).ShouldBe(3);
    }

    [Theory]
    [InlineData("b")]
    [InlineData("strong:b")]
    public async Task Values_expire_by_the_clock_of_the_test(string name)
    {
        var clock = new FakeTimeProvider();
        await using TestStore store = await TestStore.StartAsync(new() { Clock = clock });
        IBucket<string> bucket = store.Client.Bucket<string>(name);

        for (int round = 0; round < 2; round++)
        {
            await bucket.PutAsync("k", "value", TimeSpan.FromDays(30));
            clock.Advance(TimeSpan.FromDays(30) - TimeSpan.FromMilliseconds(1));
            (await bucket.GetAsync("k")).ShouldBe("value");
            clock.Advance(TimeSpan.FromMilliseconds(1));
            (await bucket.GetAsync("k")).ShouldBeNull();
        }
    }

    [Fact]
    public async Task Ids_have_the_time_of_the_test()
    {
        var clock = new FakeTimeProvider();
        await using TestStore store = await TestStore.StartAsync(new() { Clock = clock });

        for (int round = 0; round < 2; round++)
        {
            long id = long.Parse((await store.Client.Ids.NextAsync(IdScheme.Snowflake)).Value.Ids[0]);
            (await store.Client.Ids.DecodeAsync(id)).Value.Time.ShouldBe(clock.GetUtcNow());
            clock.Advance(TimeSpan.FromDays(30));
        }
    }

    [Fact]
    public async Task One_line_replaces_the_client_of_a_web_application()
    {
        await using var factory = new WebApplicationFactory<ShopCart.Cart>();
        using HttpClient shop = factory.WithWebHostBuilder(web => web
            .UseContentRoot(AppContext.BaseDirectory)
            .ConfigureTestServices(services => services.AddAkkaKvTestStore())).CreateClient();

        (await shop.PostAsync("/carts/ada/milk", null)).EnsureSuccessStatusCode();

        (await shop.GetStringAsync("/carts/ada")).ShouldBe("""{"milk":1}""");
        (await shop.GetStringAsync("/health")).ShouldBe("Healthy");
    }

    [Fact]
    public async Task It_replaces_a_single_node_and_takes_the_clock_of_the_program()
    {
        (string directory, var clock) = (Path.Combine(Path.GetTempPath(), ClusterFixture.NewName()), new FakeTimeProvider());
        clock.SetUtcNow(DateTimeOffset.UtcNow.AddYears(1));
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkkaKvSingleNode(directory).AddAkkaKvCache().AddSingleton<TimeProvider>(clock).AddAkkaKvTestStore();
        using IHost host = builder.Build();
        await host.StartAsync();
        var cache = host.Services.GetRequiredService<IDistributedCache>();

        await cache.SetStringAsync("k", "value", new DistributedCacheEntryOptions().SetAbsoluteExpiration(TimeSpan.FromHours(1)));

        (await cache.GetStringAsync("k")).ShouldBe("value");
        host.Services.GetRequiredService<IKeyValueStore>().Clock.GetUtcNow().ShouldBe(clock.GetUtcNow());
        Directory.Exists(directory).ShouldBeFalse();
    }

    [Fact]
    public async Task Invalid_options_are_named()
    {
        (await Should.ThrowAsync<ArgumentException>(() => TestStore.StartAsync(new() { Nodes = 0 }))).Message.ShouldContain("Nodes");
        (await Should.ThrowAsync<AkkaKvConfigurationException>(() => TestStore.StartAsync(new() { Settings = { ["Cluster:W"] = "4" } })))
            .Message.ShouldContain("Cluster:W");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Each_further_store_is_empty(int nodes)
    {
        List<long> started = [], written = [];
        for (int run = 0; run < 12; run++)
        {
            var watch = Stopwatch.StartNew();
            await using TestStore store = await TestStore.StartAsync(new() { Nodes = nodes });
            started.Add(watch.ElapsedMilliseconds);
            (await store.Client.Bucket<int>("b").UpdateAsync("k", old => old + 1)).ShouldBe(1);
            written.Add(watch.ElapsedMilliseconds);
        }

        output.WriteLine($"{nodes} nodes, ms until started: {string.Join(' ', started)}; until updated: {string.Join(' ', written)}");
    }
}
