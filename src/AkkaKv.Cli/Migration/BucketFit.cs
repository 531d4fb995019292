using AkkaKv.Api;
using AkkaKv.Cli.Shell;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>Finds out before the first write whether the settings of a bucket would remove keys of Redis.</summary>
internal sealed class BucketFit(RedisSource source, int database, BucketSettings settings)
{
    private const int PipelineKeys = 256;

    // The cluster counts more: it adds an overhead to each key, and a dump is compressed.
    private long _bytesMin;

    private string Bucket => RedisDatabases.Buckets[database];

    public static string RemedyOf(int database) =>
        $"Raise the size with 'akkakv bucket set {RedisDatabases.Buckets[database]} --evict-above SIZE'";

    /// <summary>Adds some keys of Redis. A failed call adds none.</summary>
    /// <exception cref="UsageException">The bucket cannot keep them.</exception>
    public async Task AddAsync(RedisKey[] keys)
    {
        long bytes = 0;
        foreach (IGrouping<Shard, RedisKey> shard in keys.GroupBy(source.View.ShardOf))
        {
            foreach (RedisKey[] some in shard.Chunk(PipelineKeys))
            {
                await RequireExpiriesAsync(shard.Key.Server, settings.DefaultTtl is null ? [] : some);
                bytes += await BytesOfAsync(shard.Key.Server, settings.EvictAboveBytes is null ? [] : some);
            }
        }

        if ((_bytesMin += bytes) > settings.EvictAboveBytes)
        {
            throw new UsageException($"database {database} has at least {Shown.Count(_bytesMin)} bytes in Redis, but {Bucket} is a cache "
                + $"of {Shown.Count(settings.EvictAboveBytes.Value)} bytes. Nothing was copied. {RemedyOf(database)}");
        }
    }

    private async Task RequireExpiriesAsync(RespServer server, RedisKey[] keys)
    {
        RespValue[] lifetimes = await server.AskAsync(database, [.. keys.Select(static key => key.Command("pttl"))]);
        if (Array.FindIndex(lifetimes, static one => one.Number == -1) is >= 0 and var lasting)
        {
            throw new UsageException($"{keys[lasting].Entry} never expires in Redis, but {Bucket} would give it its default lifetime. "
                + $"Nothing was copied. Remove that setting with 'akkakv bucket set {Bucket}' until you have switched");
        }
    }

    private async Task<long> BytesOfAsync(RespServer server, RedisKey[] keys)
    {
        RespValue[] replies = await server.AskAsync(
            database, [.. keys.SelectMany(static key => new[] { key.Command("strlen"), Request.Of("memory", [.. "usage"u8], key.Name) })]);
        long bytes = keys.Select((key, at) => key.Name.Length + (replies[2 * at].Number ?? 0)).Sum();

        // Each large collection is dumped alone, because Redis would have to buffer the replies.
        foreach (var some in keys.Index().Where(one => replies[2 * one.Index].IsError)
            .GroupBy(one => replies[(2 * one.Index) + 1].Number > LargeKeyCopy.BytesMin ? one.Index : -1))
        {
            RespValue[] dumps = await server.AskAsync(database, [.. some.Select(static one => one.Item.Command("dump"))]);
            bytes += dumps.Sum(dump => dump.Required(server, "dump").Bytes?.LongLength ?? 0);
        }

        return bytes;
    }
}
