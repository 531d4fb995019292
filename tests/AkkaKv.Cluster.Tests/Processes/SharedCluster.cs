using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>
/// Three nodes with Redis and memcached ports, for tests that break nothing and need no setting. A test finds the Redis databases empty,
/// and uses buckets of its own otherwise. The nodes start at their first use, and again after a failed test.
/// </summary>
public sealed class SharedCluster : IAsyncLifetime
{
    private ProcessCluster? _cluster;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _cluster = null;
    }

    internal async Task RunAsync(ITestOutputHelper output, Func<ProcessCluster, Task> test)
    {
        _cluster ??= await ProcessCluster.StartAsync(
            RedisCluster.Listening(RedisCluster.MemcachedListen, RedisCluster.RedisListen) with { HasLongTimeout = true });
        try
        {
            await _cluster.RunAsync(output, test);
            await _cluster.RunAsync(output, ResetAsync);
        }
        catch (ClusterTestException)
        {
            await DisposeAsync();
            throw;
        }
    }

    private static async Task ResetAsync(ProcessCluster cluster)
    {
        await cluster.WaitWholeAsync();
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        client.Pipeline("kv.quorum 3 3 strict", "flushall", "dbsize").ShouldBe(["+OK", "+OK", ":0"]);
    }
}

[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedClusterCollection : ICollectionFixture<SharedCluster>;
