using System.Collections.Concurrent;
using AkkaKv.Cluster.Tests.Processes;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.Session;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Unchanged clients of Redis, while a node is killed and returns.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class RedisClientTests(ITestOutputHelper output)
{
    private const string ErrorsOfAKill = "^(INDETERMINATE|TRYAGAIN|LOADING) ";

    internal const string Tools =
        "redis-benchmark --version && /usr/bin/python3 -c 'import redis' && node -e 'require(`ioredis`), require(`redis`)'";

    [Fact]
    public Task StackExchange_Redis_and_the_ASP_NET_packages_work() => ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
    {
        await using ConnectionMultiplexer first = await ConnectAsync(cluster.Nodes[0], "resp2");
        await using ConnectionMultiplexer second = await ConnectAsync(cluster.Nodes[1], "resp3");
        await using ServiceProvider writer = ServicesOf(first), reader = ServicesOf(second);
        await cluster.AcrossKillAsync(async phase =>
        {
            await UseLocksAndChannelsAsync(first, second, phase);
            await SignalRBackplane.CheckAsync(cluster.Nodes[0].ClientPort(), cluster.Nodes[1].ClientPort());

            var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) };
            await writer.GetRequiredService<IDistributedCache>().SetStringAsync("cache", phase, sliding);
            (await reader.GetRequiredService<IDistributedCache>().GetStringAsync("cache")).ShouldBe(phase);

            await writer.GetRequiredService<HybridCache>().SetAsync($"hybrid-{phase}", phase);
            (await reader.GetRequiredService<HybridCache>().GetOrCreateAsync<string>($"hybrid-{phase}", _ => new("miss"))).ShouldBe(phase);

            IOutputCacheStore pages = reader.GetRequiredService<IOutputCacheStore>();
            await writer.GetRequiredService<IOutputCacheStore>().SetAsync("page", [0, 255], ["tag"], TimeSpan.FromHours(1), default);
            (await pages.GetAsync("page", default)).ShouldBe([0, 255]);
            await Wait.UntilAsync("the page is evicted by its tag", async () =>
            {
                await pages.EvictByTagAsync("tag", default);
                return await pages.GetAsync("page", default) is null;
            });

            ISession session = await SessionOfAsync(writer);
            session.SetString("phase", phase);
            await session.CommitAsync();
            (await SessionOfAsync(reader)).GetString("phase").ShouldBe(phase);

            reader.GetDataProtector("test").Unprotect(writer.GetDataProtector("test").Protect(phase)).ShouldBe(phase);
            (await second.GetDatabase().ListLengthAsync("key-ring")).ShouldBe(1);
        });
    });

    [Fact]
    public Task A_client_that_writes_during_a_kill_and_a_return_loses_no_acknowledged_write() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
        {
            await using ConnectionMultiplexer connection = await ConnectAsync(cluster.Nodes[0], "resp3");
            await using ConnectionMultiplexer atKilled = await ConnectAsync(cluster.Nodes[2], "resp3");
            IDatabase database = connection.GetDatabase();
            var acknowledged = new ConcurrentQueue<string>();
            Task faults = KillBetweenWritesAsync(cluster, () => acknowledged.Count);
            await Task.WhenAll(faults, WriteAsync("first"), WriteAsync("second"));

            await Wait.UntilAsync("the client of the killed node has reconnected", async () =>
                await Record.ExceptionAsync(() => atKilled.GetDatabase().StringGetAsync("any")) is null);
            foreach (string[] keys in acknowledged.Chunk(100))
                (await atKilled.GetDatabase().StringGetAsync([.. keys])).ToStringArray().ShouldBe(keys);

            async Task WriteAsync(string writer)
            {
                for (int number = 0; !faults.IsCompleted; number++)
                {
                    string key = $"{writer}-{number}";
                    if (await Record.ExceptionAsync(() => database.StringSetAsync(key, key)) is { } failure)
                        failure.Message.ShouldMatch(ErrorsOfAKill);
                    else
                        acknowledged.Enqueue(key);
                }
            }
        });

    [Fact]
    public Task StackExchange_Redis_in_cluster_mode_writes_every_slot_during_a_kill() =>
        ProcessCluster.RunAsync(output, RedisCluster.WithSlots, async cluster =>
        {
            await using ConnectionMultiplexer connection =
                await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{cluster.Nodes[0].ClientPort()},connectTimeout=30000");
            connection.GetServers().Count(server => server.ServerType == ServerType.Cluster).ShouldBe(3);
            IDatabase database = connection.GetDatabase();
            int written = 0;
            Task faults = KillBetweenWritesAsync(cluster, () => Volatile.Read(ref written));

            // A key is repeated until it is acknowledged, so the slots of the killed node must have moved.
            while (!faults.IsCompleted)
            {
                if (await Record.ExceptionAsync(() => database.StringSetAsync($"{written}", written)) is not { } failure)
                    Interlocked.Increment(ref written);
                else if (failure is not (RedisConnectionException or RedisTimeoutException))
                    failure.Message.ShouldMatch(ErrorsOfAKill);
            }

            await faults;
            for (int key = 0; key < written; key++)
                ((int?)await database.StringGetAsync($"{key}")).ShouldBe(key);
        });

    [ToolFact(Tools)]
    public Task The_tools_of_Redis_and_the_clients_of_Python_and_Node_work() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape, cluster => cluster.AcrossKillAsync(async phase =>
        {
            string port = $"{cluster.Nodes[phase == "killed" ? 0 : 2].ClientPort()}";
            await RunAsync("redis-benchmark", "-p", port, "-q", "-n", "400", "-c", "8", "-P", "2", "-t", "ping,set,get,incr,rpush,mset");
            (await RunAsync("redis-cli", "-p", port, "getdel", "counter:__rand_int__")).Trim().ShouldBe("400");
            await RunScriptAsync("client.py", port);
            await RunScriptAsync("clients.js", port);
        }));

    [ToolFact(Tools)]
    public Task The_clients_of_Python_and_Node_lose_no_acknowledged_write_during_a_kill() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape, cluster => WriteAcrossKillAsync(cluster, "single"));

    [ToolFact(Tools)]
    public Task Their_cluster_clients_lose_no_acknowledged_write_during_a_kill() =>
        ProcessCluster.RunAsync(output, RedisCluster.WithSlots, cluster => WriteAcrossKillAsync(cluster, "cluster"));

    [ToolFact(Tools)]
    public Task The_tools_and_clients_of_Redis_Cluster_work() => ProcessCluster.RunAsync(output, RedisCluster.WithSlots, async cluster =>
    {
        string port = $"{cluster.Nodes[0].ClientPort()}";
        (await RunAsync("redis-cli", "--cluster", "check", $"127.0.0.1:{port}")).ShouldContain("All nodes agree about slots");
        await RunAsync("redis-benchmark", "--cluster", "-p", port, "-q", "-n", "400", "-c", "6", "-t", "set,get");
        await RunScriptAsync("cluster.py", port);
        await RunScriptAsync("cluster.js", port);
    });

    private static Task KillBetweenWritesAsync(ProcessCluster cluster, Func<int> written) => cluster.AcrossKillAsync(phase =>
    {
        int before = written();
        return Wait.UntilAsync($"writes succeed ({phase})", () => written() > before + 100);
    });

    // Each script repeats a key until it is acknowledged, and thirty keys include slots of the killed node.
    private static async Task WriteAcrossKillAsync(ProcessCluster cluster, string mode)
    {
        int port = cluster.Nodes[0].ClientPort();
        using var watcher = new RawClient(port);
        await Task.WhenAll(RunScriptAsync("writer.py", $"{port}", mode), RunScriptAsync("writers.js", $"{port}", mode), CauseFaultsAsync());

        async Task CauseFaultsAsync()
        {
            await cluster.AcrossKillAsync(phase =>
            {
                int[] before = Progress();
                return Wait.UntilAsync($"all clients write ({phase})", () => Progress().Zip(before).All(keys => keys.First > keys.Second + 30));
            });
            await Wait.UntilAsync("the clients are told to stop", () => watcher.Ask("set stop 1") == "+OK");
        }

        int[] Progress() => [.. watcher.Pipeline("get python", "get ioredis", "get node-redis")
            .Select(static reply => int.TryParse(reply[1..], out int count) ? count : 0)];
    }

    internal static Task<string> RunScriptAsync(string name, params string[] arguments) =>
        RunAsync([Path.GetExtension(name) == ".py" ? "/usr/bin/python3" : "node", Path.Combine("Redis", "Scripts", name), .. arguments]);

    internal static async Task<string> RunAsync(params string[] command)
    {
        (int exitCode, string text) = await ChildProcess.RunAsync(command, AppContext.BaseDirectory);
        exitCode.ShouldBe(0, text);
        return text;
    }

    private static async Task UseLocksAndChannelsAsync(ConnectionMultiplexer first, ConnectionMultiplexer second, string name)
    {
        (await first.GetDatabase(3).LockTakeAsync(name, "first", TimeSpan.FromHours(1))).ShouldBeTrue();
        (await second.GetDatabase(3).LockTakeAsync(name, "second", TimeSpan.FromHours(1))).ShouldBeFalse();
        (await second.GetDatabase(3).LockReleaseAsync(name, "second")).ShouldBeFalse();
        (await second.GetDatabase(3).LockReleaseAsync(name, "first")).ShouldBeTrue();

        ChannelMessageQueue messages = await second.GetSubscriber().SubscribeAsync(RedisChannel.Literal(name));
        (await first.GetSubscriber().PublishAsync(RedisChannel.Literal(name), "news")).ShouldBe(1);
        (await messages.ReadAsync().AsTask().WaitAsync(Wait.Long)).Message.ToString().ShouldBe("news");
    }

    internal static Task<ConnectionMultiplexer> ConnectAsync(NodeProcess node, string protocol) =>
        ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{node.ClientPort()},protocol={protocol},connectTimeout=30000,syncTimeout=30000");

    private static ServiceProvider ServicesOf(ConnectionMultiplexer connection)
    {
        IServiceCollection services = new ServiceCollection().AddLogging().AddSession()
            .AddStackExchangeRedisCache(cache =>
                cache.ConnectionMultiplexerFactory = () => Task.FromResult<IConnectionMultiplexer>(connection));
        services.AddStackExchangeRedisOutputCache(cache =>
            cache.ConnectionMultiplexerFactory = () => Task.FromResult<IConnectionMultiplexer>(connection));
        services.AddHybridCache();
        services.AddDataProtection().PersistKeysToStackExchangeRedis(connection, "key-ring");
        return services.BuildServiceProvider();
    }

    private static async Task<ISession> SessionOfAsync(ServiceProvider services)
    {
        ISession session = services.GetRequiredService<ISessionStore>().Create("visitor", Wait.Long, Wait.Long, () => true, false);
        await session.LoadAsync();
        return session;
    }
}
