using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;

namespace AkkaKv.Extensions.Benchmarks;

/// <summary>An operation that each caller repeats with its own key. It returns false for a wrong result, which ends the run.</summary>
internal sealed record Workload(string Name, Func<int, Task<bool>> RunAsync, int Callers = Workload.CallersMax)
{
    public const int CallersMax = 32;

    public static async Task<Workload[]> AllOfAsync(WebApplication shop)
    {
        (IDistributedCache cache, HybridCache hybrid) = (shop.Get<IDistributedCache>(), shop.Get<HybridCache>());
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(20) };
        var remote = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableLocalCache, Expiration = TimeSpan.FromHours(1) };
        byte[] value = new byte[1024];
        int[] callers = [.. Enumerable.Range(0, CallersMax)], visits = [.. callers.Select(static _ => 1)];
        string[] cookies = await Task.WhenAll(callers.Select(_ => shop.NewSessionAsync()));
        string[] pages = await Task.WhenAll(callers.Select(at => shop.TextAsync($"/page?at={at}")));
        await Task.WhenAll(callers.Select(at => hybrid.SetAsync($"hybrid-{at}", value, remote).AsTask()));
        return
        [
            new("cache: set 1 KiB", async at =>
            {
                await cache.SetAsync($"{at}", value, sliding);
                return true;
            }),
            new("cache: get, sliding", async at => await cache.GetAsync($"{at}") is not null),
            new("HybridCache: second-level hit", async at =>
                (await hybrid.GetOrCreateAsync<byte[]>($"hybrid-{at}", static _ => new([]), remote)).Length > 0),
            new("session: request that writes", async at => await shop.TextAsync("/session/visit", cookies[at]) == $"{++visits[at]}"),
            new("session: request that reads", async at => await shop.TextAsync("/session/read", cookies[at]) == $"{visits[at]}"),
            new("output cache: hit, one tag", async at => await shop.TextAsync($"/page?at={at}") == pages[at]),
            new("key ring: read, one caller", _ => Task.FromResult(shop.Get<IKeyManager>().GetAllKeys().Count == 1), Callers: 1),
            new("health check, one caller", async _ => await shop.TextAsync("/health") == "Healthy", Callers: 1),
        ];
    }

    /// <summary>Operations per second, and the 99th percentile of their times.</summary>
    public async Task<(double Rate, double Millis)> MeasureAsync(TimeSpan duration)
    {
        var times = new ConcurrentQueue<TimeSpan>();
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(async () =>
        {
            do
            {
                TimeSpan began = watch.Elapsed;
                if (!await RunAsync(caller))
                    throw new InvalidOperationException($"'{Name}' had a wrong result, so the figures are not valid.");
                times.Enqueue(watch.Elapsed - began);
            }
            while (watch.Elapsed < duration);
        })));
        return (times.Count / watch.Elapsed.TotalSeconds, times.Order().ElementAt(times.Count * 99 / 100).TotalMilliseconds);
    }
}
