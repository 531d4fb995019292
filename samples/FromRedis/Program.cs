// Copies a Redis database to AkkaKv. The same client talks to both, so afterwards an application changes only its connection string.
using FromRedis;
using StackExchange.Redis;

if (args is not [string from, string to])
{
    await Console.Error.WriteLineAsync("Usage: FromRedis REDIS AKKAKV. Both are connection strings, such as 127.0.0.1:6379.");
    return 2;
}

await using var redis = await ConnectionMultiplexer.ConnectAsync(from);
await using var akkaKv = await ConnectionMultiplexer.ConnectAsync(to);
var copy = new KeyCopy(redis.GetDatabase(), akkaKv.GetDatabase());
int seen = 0, failed = 0;
foreach (IServer server in redis.GetServers().Where(server => !server.IsReplica))
{
    await Parallel.ForEachAsync(server.KeysAsync(), new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (key, _) =>
    {
        Interlocked.Increment(ref seen);
        try
        {
            await copy.RunAsync(key);
        }
        catch (Exception refused) when (refused is NotSupportedException or RedisException or RedisTimeoutException)
        {
            Interlocked.Increment(ref failed);
            await Console.Error.WriteLineAsync($"{key}: {refused.Message}");
        }
    });
}

Console.WriteLine($"Copied {seen - failed} of {seen} keys.");
return failed == 0 ? 0 : 1;
