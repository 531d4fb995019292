using StackExchange.Redis;

namespace FromRedis;

/// <summary>Copies a key with its type and its expiry. It replaces the target's value, so a copy may be repeated.</summary>
public sealed class KeyCopy(IDatabase source, IDatabase target)
{
    // AkkaKv refuses a value above Limits:ValueBytesMax, 1 MiB by default. A key far above that is not even loaded.
    private const long MemoryBytesMax = 4 << 20;

    public async Task RunAsync(RedisKey key)
    {
        if ((long?)await source.ExecuteAsync("MEMORY", "USAGE", key, "SAMPLES", 0) is > MemoryBytesMax and var bytes)
            throw new NotSupportedException($"It takes {bytes} bytes. Split it into several keys.");

        // The expiry is read first: a key that expires between the reads must not become a permanent one.
        DateTime? expiresAt = DateTime.UtcNow + await source.KeyTimeToLiveAsync(key);
        ITransaction write = target.CreateTransaction();
        Task deleted = write.KeyDeleteAsync(key);
        Task written = await source.KeyTypeAsync(key) switch
        {
            RedisType.None => Task.CompletedTask,
            RedisType.String => write.StringSetAsync(key, await source.StringGetAsync(key)),
            RedisType.Hash => write.HashSetAsync(key, await source.HashGetAllAsync(key)),
            RedisType.List => write.ListRightPushAsync(key, await source.ListRangeAsync(key)),
            RedisType.Set => write.SetAddAsync(key, await source.SetMembersAsync(key)),
            RedisType.SortedSet => write.SortedSetAddAsync(key, await source.SortedSetRangeByRankWithScoresAsync(key)),
            var other => throw new NotSupportedException($"AkkaKv does not have the type {other}. Keep this key in Redis."),
        };
        Task expiring = write.KeyExpireAsync(key, expiresAt);
        await write.ExecuteAsync();
        await Task.WhenAll(deleted, written, expiring);
    }
}
