using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using Aspire.Hosting.Testing;
using FromRedis;
using StackExchange.Redis;

namespace AkkaKv.Samples.Tests;

[Collection(nameof(SharedCluster))]
public sealed class FromRedisTests(SharedCluster cluster)
{
    [ToolFact("command -v redis-server")]
    public async Task Keys_keep_their_types_and_expiries_and_those_that_do_not_fit_fail_the_run()
    {
        using var directory = new TempDirectory();
        int port = FreePorts.Take(1)[0];
        await using var server = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}"], directory.Path);
        await server.WaitForTextAsync("Ready to accept");
        const string Options = "defaultDatabase=2,connectTimeout=60000,asyncTimeout=60000";
        string[] args = [$"127.0.0.1:{port},{Options}", $"{cluster.App.GetEndpoint("kv-node-1", "redis").Authority},{Options}"];
        await using var redis = await ConnectionMultiplexer.ConnectAsync(args[0]);
        await using var akkaKv = await ConnectionMultiplexer.ConnectAsync(args[1]);
        (IDatabase before, IDatabase after) = (redis.GetDatabase(), akkaKv.GetDatabase());
        byte[] binary = [0xff, 0, 13, 10];
        await before.StringSetAsync(binary, binary);
        await before.StringSetAsync("greeting", "hello");
        await before.HashSetAsync("user", "name", "Ada");
        await before.KeyExpireAsync("user", TimeSpan.FromDays(7));
        await before.ListRightPushAsync("queue", ["b", "a", "b"]);
        await before.SetAddAsync("tags", ["new", "sale"]);
        await before.SortedSetAddAsync("scores", "ada", 1.5);
        await before.HyperLogLogAddAsync("visitors", ["ada", "bob"]);

        (await SampleCalls.RunMainAsync<KeyCopy>(args)).ShouldBe(0);
        await before.StreamAddAsync("stream", "a", "b");
        await before.StringSetAsync("large", new byte[2 << 20]);
        await before.StringSetAsync("huge", new byte[9 << 20]);
        (await SampleCalls.RunMainAsync<KeyCopy>(args)).ShouldBe(1);

        ((byte[]?)await after.StringGetAsync(binary)).ShouldBe(binary);
        (await cluster.Client.Bucket<string>("db2").GetAsync("greeting")).ShouldBe("hello");
        (await after.KeyTimeToLiveAsync("greeting")).ShouldBeNull();
        (await after.HashGetAllAsync("user")).ShouldBe([new HashEntry("name", "Ada")]);
        Math.Round((await after.KeyTimeToLiveAsync("user"))!.Value.TotalDays).ShouldBe(7);
        (await after.ListRangeAsync("queue")).ToStringArray().ShouldBe(["b", "a", "b"]);
        (await after.SetMembersAsync("tags")).ToStringArray().ShouldBe(["new", "sale"]);
        (await after.SortedSetScoreAsync("scores", "ada")).ShouldBe(1.5);
        (await after.HyperLogLogLengthAsync("visitors")).ShouldBe(2);
        (await after.KeyExistsAsync(["stream", "large", "huge"])).ShouldBe(0);
    }
}
