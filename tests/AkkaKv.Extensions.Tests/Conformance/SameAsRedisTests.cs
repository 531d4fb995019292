using System.Buffers;
using System.Security.Cryptography;
using Akka.Actor;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Node.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using StackExchange.Redis;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace AkkaKv.Extensions.Tests.Conformance;

/// <summary>The same assertions hold for Microsoft's packages on a real Redis, and for ours over the network and in process.</summary>
[Collection(nameof(ClusterFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class SameAsRedisTests(ClusterFixture cluster, RedisServer redis) : IClassFixture<RedisServer>, IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _name = ClusterFixture.NewName();
    private readonly List<WebApplication> _shops = [];

    [Theory, OnRedis, OnAkkaKv]
    public async Task A_value_is_shared_replaced_and_removed(Backend backend)
    {
        (IDistributedCache first, IDistributedCache second) = await TwoAsync<IDistributedCache>(backend);
        first.Set("key", [1]);
        second.Get("key").ShouldBe([1]);
        await second.SetAsync("key", []);
        (await first.GetAsync("key")).ShouldNotBeNull().ShouldBeEmpty();

        var buffer = new ArrayBufferWriter<byte>();
        ((IBufferDistributedCache)first).Set("key", new ReadOnlySequence<byte>([0, 255]), new() { SlidingExpiration = Hour });
        ((IBufferDistributedCache)second).TryGet("key", buffer).ShouldBeTrue();
        first.Remove("key");
        first.Remove("key");
        second.Refresh("key");
        ((IBufferDistributedCache)second).TryGet("key", buffer).ShouldBeFalse();
        buffer.WrittenSpan.ToArray().ShouldBe([0, 255]);
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task Any_text_is_a_key_of_its_own(Backend backend)
    {
        (IDistributedCache first, IDistributedCache second) = await TwoAsync<IDistributedCache>(backend);
        string[] keys = ["", "a", "A", ".", "..", "a/b?c=%2F &\n", "{a}", "#", "😀", new('é', 128), new('é', 1023), new('é', 1024)];
        await Task.WhenAll(keys.Select(key => first.SetStringAsync(key, key)));
        (await Task.WhenAll(keys.Select(key => second.GetStringAsync(key)))).ShouldBe(keys);
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task Invalid_and_cancelled_calls_throw(Backend backend)
    {
        IDistributedCache cache = (await StartAsync(backend)).Get<IDistributedCache>();
        await Assert.ThrowsAsync<ArgumentNullException>(() => cache.GetAsync(null!));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => cache.SetAsync("key", [1], new DistributedCacheEntryOptions { AbsoluteExpiration = DateTimeOffset.UnixEpoch }));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cache.SetAsync("key", [1], new CancellationToken(canceled: true)));
        (await cache.GetAsync("key")).ShouldBeNull();
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task Values_and_responses_expire(Backend backend)
    {
        WebApplication shop = await StartAsync(backend);
        (IDistributedCache cache, IOutputCacheStore pages) = (shop.Get<IDistributedCache>(), shop.Get<IOutputCacheStore>());

        // Microsoft's cache rounds down to whole seconds.
        TimeSpan brief = TimeSpan.FromSeconds(backend == Backend.Redis ? 1 : 0.05);
        await cache.SetAsync("idle", [1], new DistributedCacheEntryOptions { SlidingExpiration = brief });
        await cache.SetAsync("kept", [1], new DistributedCacheEntryOptions { SlidingExpiration = Hour });
        await pages.SetAsync("page", [1], ["tag"], brief, default);
        await cache.SetAsync("last", [1], new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = brief * 1.5 });

        await Wait.UntilAsync("the last value has expired", async () => await cache.GetAsync("last") is null);
        (await cache.GetAsync("idle")).ShouldBeNull();
        (await pages.GetAsync("page", default)).ShouldBeNull();
        (await cache.GetAsync("kept")).ShouldBe([1]);
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task A_session_follows_its_cookie_across_three_servers(Backend backend)
    {
        WebApplication[] shops = [await StartAsync(backend), await StartAsync(backend), await StartAsync(backend)];
        string cookie = await shops[0].NewSessionAsync(), other = await shops[1].NewSessionAsync();
        for (int visit = 2; visit <= 10; visit++)
            (await shops[visit % 3].TextAsync("/session/visit", cookie)).ShouldBe($"{visit}");
        await shops[0].TextAsync("/session/clear", cookie);
        (await shops[2].TextAsync("/session/read", cookie)).ShouldBe("0");
        (await shops[2].TextAsync("/session/read", other)).ShouldBe("1");
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task HybridCache_shares_its_largest_payload_under_its_longest_key(Backend backend)
    {
        (HybridCache first, HybridCache second) = await TwoAsync<HybridCache>(backend);
        var limits = new HybridCacheOptions();
        string key = new('€', limits.MaximumKeyLength);
        byte[] payload = [.. Enumerable.Range(0, (int)limits.MaximumPayloadBytes).Select(static at => (byte)(at % 251))];
        await first.SetAsync(key, payload, tags: ["tag"]);
        await StoredAsync(key);
        (await second.GetOrCreateAsync<byte[]>(key, static _ => new([]))).SequenceEqual(payload).ShouldBeTrue();
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task HybridCache_removes_by_key_and_by_tag(Backend backend)
    {
        (HybridCache first, HybridCache second) = await TwoAsync<HybridCache>(backend);
        string[] keys = ["removed", "tagged", "kept"];
        foreach (string key in keys)
        {
            await first.SetAsync(key, "old", tags: [key]);
            await StoredAsync(key);
        }

        await first.RemoveAsync("removed");
        await first.RemoveByTagAsync("tagged");
        (await Task.WhenAll(keys.Select(key => second.GetOrCreateAsync<string>(key, static _ => new("new"), tags: [key]).AsTask())))
            .ShouldBe(["new", "new", "old"]);
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task FusionCache_uses_it_as_its_second_level(Backend backend)
    {
        (IDistributedCache one, IDistributedCache other) = await TwoAsync<IDistributedCache>(backend);
        using FusionCache first = new(new FusionCacheOptions()), second = new(new FusionCacheOptions());
        first.SetupDistributedCache(one, new FusionCacheSystemTextJsonSerializer());
        second.SetupDistributedCache(other, new FusionCacheSystemTextJsonSerializer());
        string[] keys = ["removed", "tagged", "kept"];
        foreach (string key in keys)
            await first.SetAsync(key, "old", new FusionCacheEntryOptions(TimeSpan.MaxValue), [key]);
        await first.RemoveAsync("removed");
        await first.RemoveByTagAsync("tagged");
        (await Task.WhenAll(keys.Select(key => second.GetOrDefaultAsync(key, "none").AsTask()))).ShouldBe(["none", "none", "old"]);
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task Servers_share_keys_and_revocations_and_lose_no_concurrent_key(Backend backend)
    {
        (IKeyManager first, IKeyManager second) = await TwoAsync<IKeyManager>(backend);
        string secret = _shops[0].Services.GetDataProtector("test").Protect("text");
        _shops[1].Services.GetDataProtector("test").Unprotect(secret).ShouldBe("text");
        Guid original = second.GetAllKeys().ShouldHaveSingleItem().KeyId;

        IKey[] added = await Task.WhenAll(Enumerable.Range(0, 6).Select(at =>
            Task.Run(() => (at % 2 == 0 ? first : second).CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(90)))));
        first.GetAllKeys().Select(static key => key.KeyId).ShouldBe([original, .. added.Select(key => key.KeyId)], ignoreOrder: true);

        second.RevokeKey(original);
        IDataProtector third = (await StartAsync(backend)).Services.GetDataProtector("test");
        Should.Throw<CryptographicException>(() => third.Unprotect(secret)).Message.ShouldContain("revoked");
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task A_page_is_served_by_another_server_until_its_tag_is_evicted(Backend backend)
    {
        WebApplication first = await StartAsync(backend), second = await StartAsync(backend);
        string page = await first.TextAsync("/page");
        (await first.TextAsync("/page?other")).ShouldNotBe(page);
        (await second.TextAsync("/page")).ShouldBe(page);
        await second.Get<IOutputCacheStore>().EvictByTagAsync("pages", default);
        string next = await second.TextAsync("/page");
        next.ShouldNotBe(page);
        (await first.TextAsync("/page")).ShouldBe(next);
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task An_eviction_removes_only_the_earlier_responses_with_its_tag(Backend backend)
    {
        IOutputCacheStore pages = (await StartAsync(backend)).Get<IOutputCacheStore>();
        string[][] tags = [["a"], ["b", "a"], ["b"], ["b", "b"], ["b", "c"], []];
        await Task.WhenAll(tags.Select((own, at) => pages.SetAsync($"{at}", [1], own, Hour, default).AsTask()));
        await pages.EvictByTagAsync("a", default);
        await pages.EvictByTagAsync("unknown", default);
        await pages.SetAsync("6", [1], ["a"], Hour, default);
        (await Task.WhenAll(Enumerable.Range(0, 7).Select(async at => await pages.GetAsync($"{at}", default) is not null)))
            .ShouldBe([false, false, true, true, true, true, true]);
    }

    [Theory, OnRedis, OnAkkaKv]
    public async Task Without_its_store_a_server_is_unhealthy_and_reports_no_miss_and_no_empty_key_ring(Backend backend)
    {
        (await (await StartAsync(backend)).TextAsync("/health")).ShouldBe("Healthy");

        string closed = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        var once = new AkkaKvClientOptions { Endpoints = [new Uri($"http://{closed}")], AttemptsMax = 1 };
        using var client = new AkkaKvClient(once, TimeProvider.System, new Random(1));
        using var withoutNode = ActorSystem.Create("idle", "akka.loglevel = OFF");
        await using WebApplication shop = await (backend == Backend.Redis
            ? Shop.OnRedisAsync($"{closed},abortConnect=false,connectRetry=0,connectTimeout=50,syncTimeout=50", _name)
            : Shop.OnAkkaKvAsync(backend == Backend.Client ? client : AkkaKvExtension.Of(withoutNode).Api, _name));

        Task<Exception> read = Assert.ThrowsAnyAsync<Exception>(() => shop.Get<IDistributedCache>().GetAsync("key"));
        (await shop.VisitAsync("/health")).StatusCode.ShouldBe(System.Net.HttpStatusCode.ServiceUnavailable);
        Exception[] failures = [await read, Assert.ThrowsAny<Exception>(shop.Get<IKeyManager>().GetAllKeys)];
        failures.ShouldAllBe(failure => failure is Api.AkkaKvException || failure is RedisException || failure is RedisTimeoutException);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_shops.Select(static shop => shop.DisposeAsync().AsTask()));

    // HybridCache may write to its second level in the background.
    private Task StoredAsync(string key) =>
        Wait.UntilAsync("the value is stored", async () => await _shops[0].Get<IDistributedCache>().GetAsync(key) is not null);

    private async Task<(T First, T Second)> TwoAsync<T>(Backend backend)
        where T : notnull => ((await StartAsync(backend)).Get<T>(), (await StartAsync(backend)).Get<T>());

    // Each embedded server has another node.
    private async Task<WebApplication> StartAsync(Backend backend)
    {
        _shops.Add(backend == Backend.Redis
            ? await Shop.OnRedisAsync(await redis.ConnectionStringAsync(), _name)
            : await Shop.OnAkkaKvAsync(backend == Backend.Client ? cluster.Client : cluster.Nodes[_shops.Count], _name));
        return _shops[^1];
    }
}
