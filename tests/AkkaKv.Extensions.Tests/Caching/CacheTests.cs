using AkkaKv.Api;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Extensions.Tests.Caching;

[Collection(nameof(ClusterFixture))]
public sealed class CacheTests(ClusterFixture cluster)
{
    private const int PartBytes = 10;
    private const string Put = nameof(IKeyValueStore.PutAsync);
    private const string Large = "a value that needs three parts...";

    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    private readonly FakeTimeProvider _clock = new();
    private readonly string _bucket = "strong:" + ClusterFixture.NewName();

    [Theory]
    [InlineData(true, "small")]
    [InlineData(false, Large)]
    public async Task Reads_and_refreshes_extend_a_sliding_value_up_to_its_absolute_expiry(bool isEmbedded, string value)
    {
        IDistributedCache cache = CacheOf(cluster.ClientOf(isEmbedded));
        var limited = new DistributedCacheEntryOptions().SetSlidingExpiration(TimeSpan.FromMinutes(20));
        await cache.SetStringAsync("used", value, limited.SetAbsoluteExpiration(TimeSpan.FromMinutes(60)));
        await cache.SetStringAsync("idle", value, Sliding);
        Advance(minutes: 19);
        await cache.RefreshAsync("used");
        Advance(minutes: 2);
        (await cache.GetAsync("idle")).ShouldBeNull();
        Advance(minutes: 17);
        (await cache.GetStringAsync("used")).ShouldBe(value);
        Advance(minutes: 19);
        (await cache.GetStringAsync("used")).ShouldBe(value);
        Advance(minutes: 3);
        (await cache.GetAsync("used")).ShouldBeNull();
    }

    [Fact]
    public async Task Frequent_reads_renew_once_in_a_twentieth_of_the_sliding_time_and_extend_the_stored_expiry()
    {
        IDistributedCache cache = CacheOf(cluster.Client);
        await cache.SetStringAsync("key", "value", Sliding);
        Sibling first = (await StoredAsync()).Single();
        Advance(minutes: 1);
        await cache.GetAsync("key");
        (await StoredAsync()).Single().Tag.ShouldBe(first.Tag);
        Advance(minutes: 1);
        DateTimeOffset before = DateTimeOffset.UtcNow;
        await cache.GetAsync("key");
        Sibling second = (await StoredAsync()).Single();
        second.Tag.ShouldNotBe(first.Tag);
        second.ExpiresAt.ShouldNotBeNull().ShouldBeGreaterThan(before.AddMinutes(21));
    }

    [Theory]
    [InlineData(true, "small", null, 0)]
    [InlineData(false, "small", null, 0)]
    [InlineData(true, "small", "newer", 1)]
    [InlineData(false, "small", "newer", 1)]
    [InlineData(false, Large, null, 0)]
    [InlineData(true, Large, "a newer value", 2)]
    public async Task A_refresh_does_not_undo_a_removal_or_a_write_after_its_read(bool isEmbedded, string old, string? newer, int keys)
    {
        IDistributedCache other = CacheOf(cluster.Nodes[1]);
        await other.SetStringAsync("key", old, Sliding);
        Advance(minutes: 10);
        Task ChangeAsync() => newer is null ? other.RemoveAsync("key") : other.SetStringAsync("key", newer);

        await CacheOf(InterceptedClient.Before(cluster.ClientOf(isEmbedded), Put, 1, ChangeAsync)).RefreshAsync("key");

        (await other.GetStringAsync("key")).ShouldBe(newer);
        (await StoredAsync()).Length.ShouldBe(keys);
    }

    [Fact]
    public async Task A_later_write_or_removal_through_another_node_wins()
    {
        IDistributedCache[] caches = [.. cluster.Nodes.Select(CacheOf)];
        for (int round = 0; round < 42; round++)
        {
            string? value = round % 4 == 3 ? null : Large[..(round % 32)];
            await (value is null ? caches[round % 3].RemoveAsync("key") : caches[round % 3].SetStringAsync("key", value));
            (await caches[(round + 1) % 3].GetStringAsync("key")).ShouldBe(value);
        }
    }

    [Fact]
    public async Task A_large_value_that_is_replaced_during_a_read_is_read_again()
    {
        IDistributedCache other = CacheOf(cluster.Nodes[1]);
        await other.SetStringAsync("key", Large);
        IAkkaKvClient slow = InterceptedClient.Before(
            cluster.Client, nameof(IKeyValueStore.GetAsync), 3, () => other.SetStringAsync("key", Large.ToUpperInvariant()));
        (await CacheOf(slow).GetStringAsync("key")).ShouldBe(Large.ToUpperInvariant());
    }

    [Fact]
    public async Task Concurrent_large_writes_leave_the_parts_of_one_value()
    {
        await Task.WhenAll(Enumerable.Range(0, 6).Select(at => CacheOf(cluster.ClientOf(at % 2 == 0)).SetStringAsync("key", Large)));
        (await CacheOf(cluster.Client).GetStringAsync("key")).ShouldBe(Large);
        (await StoredAsync()).Length.ShouldBe(4);
    }

    [Fact]
    public async Task A_read_during_a_renewal_writes_nothing()
    {
        await CacheOf(cluster.Client).SetStringAsync("key", "value", Sliding);
        string? before = (await StoredAsync()).Single().Tag, during = null;
        Advance(minutes: 10);
        IDistributedCache cache = null!;
        cache = CacheOf(InterceptedClient.Before(cluster.Client, Put, 1, async () =>
        {
            await cache.GetAsync("key");
            during = (await StoredAsync()).Single().Tag;
        }));
        await cache.GetAsync("key");
        during.ShouldBe(before);
    }

    [Theory]
    [InlineData(3, 4)]
    [InlineData(4, 7)]
    public async Task A_failed_large_write_keeps_the_old_value_and_leaves_only_keys_that_expire(int failing, int keys)
    {
        await CacheOf(cluster.Client).SetStringAsync("key", Large);
        int puts = 0;
        IDistributedCache cache = CacheOf(InterceptedClient.Of(
            cluster.Client, (method, _) => method == Put && ++puts == failing ? InterceptedClient.Failed<WriteReceipt>() : null));
        await Assert.ThrowsAnyAsync<AkkaKvException>(() => cache.SetStringAsync("key", Large.ToUpperInvariant()));
        (await cache.GetStringAsync("key")).ShouldBe(Large);
        (await StoredAsync()).Select(static value => value.ExpiresAt.HasValue).ShouldBe(Enumerable.Repeat(true, keys));
    }

    [Fact]
    public async Task A_failed_renewal_fails_a_refresh_but_not_a_read()
    {
        await CacheOf(cluster.Client).SetStringAsync("key", "value", Sliding);
        Advance(minutes: 10);
        IDistributedCache cache =
            CacheOf(InterceptedClient.Of(cluster.Client, (method, _) => method == Put ? InterceptedClient.Failed<WriteReceipt>() : null));
        (await cache.GetStringAsync("key")).ShouldBe("value");
        await Assert.ThrowsAnyAsync<AkkaKvException>(() => cache.RefreshAsync("key"));
    }

    [Fact]
    public async Task Keys_with_the_same_braces_do_not_share_a_size_limit()
    {
        IDistributedCache cache = Resolve<IDistributedCache>(cluster.Embedded);
        await cache.SetAsync("{user}a", new byte[600_000]);
        await cache.SetAsync("{user}b", new byte[600_001]);
        (await cache.GetAsync("{user}b")).ShouldNotBeNull().Length.ShouldBe(600_001);
    }

    [Theory]
    [InlineData("application/vnd.akkakv.cache.v1", true)]
    [InlineData("application/vnd.akkakv.cache.v2", false)]
    public async Task Format_1_is_read_and_another_format_is_a_miss(string type, bool isHit)
    {
        var put = new PutRequest("x"u8.ToArray(), $"{type};expires=4000000000000;end=4000000000000;sliding=0;parts=0;id={Guid.Empty:N}");
        (await cluster.Client.PutAsync(EntryKey.FromText(_bucket, "key"), put)).Error.ShouldBeNull();
        (await CacheOf(cluster.Client).GetStringAsync("key")).ShouldBe(isHit ? "x" : null);
    }

    [Fact]
    public async Task A_tag_lives_as_long_as_its_longest_response()
    {
        IOutputCacheStore pages = Resolve<IOutputCacheStore>(cluster.Client);
        foreach (int minutes in new[] { 10, 100, 11 })
            await pages.SetAsync($"{minutes}", [1], ["tag"], TimeSpan.FromMinutes(minutes), default);
        (await pages.GetAsync("10", default)).ShouldBe([1]);
        Advance(minutes: 99);
        (await pages.GetAsync("100", default)).ShouldBe([1]);
        (await StoredAsync()).ShouldAllBe(value => value.ExpiresAt != null);
    }

    [Fact]
    public async Task Extending_a_tag_does_not_undo_its_eviction()
    {
        IOutputCacheStore other = Resolve<IOutputCacheStore>(cluster.Embedded);
        await other.SetAsync("old", [1], ["tag"], TimeSpan.FromHours(1), default);
        IAkkaKvClient slow = InterceptedClient.Before(cluster.Client, Put, 1, () => other.EvictByTagAsync("tag", default).AsTask());
        await Resolve<IOutputCacheStore>(slow).SetAsync("new", [2], ["tag"], TimeSpan.FromHours(9), default);
        (await other.GetAsync("old", default)).ShouldBeNull();
        (await other.GetAsync("new", default)).ShouldBe([2]);
    }

    private void Advance(int minutes) => _clock.Advance(TimeSpan.FromMinutes(minutes));

    private async Task<Sibling[]> StoredAsync() =>
        [.. (await cluster.Embedded.GetManyAsync(await cluster.Embedded.AllKeysAsync(new KeyQuery(_bucket)).ToArrayAsync()))
            .SelectMany(static read => read.Value.Siblings)];

    private IDistributedCache CacheOf(IAkkaKvClient client) => Resolve<IDistributedCache>(
        InterceptedClient.Of(client, static (method, _) => method == "get_Limits" ? new KvLimits(ValueBytesMax: PartBytes) : null));

    private T Resolve<T>(IAkkaKvClient client)
        where T : notnull => new ServiceCollection().AddSingleton(client).AddSingleton<TimeProvider>(_clock)
            .AddAkkaKvCache(_bucket).AddAkkaKvOutputCache(_bucket).BuildServiceProvider().GetRequiredService<T>();
}
