using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>The masters of the source change. A migration then ends equal, or fails with the cause.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class SourceFailoverTests(ITestOutputHelper output, SharedCluster shared)
{
    private static readonly string[] Writes = ["set kN N", "del kN", "incr TnN", "rpush Tlist N", "lpop Tlist", "hset hN f N", "expire kN 9999"];

    [ToolFact(RealRedis.IsInstalled)]
    public async Task A_Redis_Cluster_moves_under_writes_through_a_failover_a_killed_master_and_a_moved_slot()
    {
        foreach ((int seed, string program) in new[] { RealRedis.Programs[0], RealRedis.Programs[^1] }.Distinct().Index())
        {
            output.WriteLine($"seed {seed}: {program}");
            await shared.RunAsync(output, cluster => MoveUnderFaultsAsync(cluster, program, new Random(seed)));
        }
    }

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_replica_leads_to_all_shards_and_a_stuck_slot_or_a_lost_shard_is_named() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedisCluster();
        await redis.StartAsync();
        redis.Write([.. Enumerable.Range(0, 300).Select(number => $"set k{number} 1"), "mset {a}1 1 {a}2 2"]);
        (await cluster.ExpectAsync(0, "migrate", redis.Replicas[0].Url, "--scan")).ShouldContain("which has 302 keys");
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());

        // Scripts for the previous release start one command for each master.
        redis.Write([.. Enumerable.Range(0, 300).Select(number => $"incr k{number}")]);
        await Task.WhenAll(redis.Masters.Select(master => cluster.ExpectAsync(0, "migrate", master.Url, "--replace", "--until-idle=100ms")));
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());

        await redis.MoveSlotAsync("a", from: 2, to: 0, async () =>
            (await cluster.ExpectAsync(5, "migrate", redis.Masters[1].Url, "--replace", "--retry-for=1s")).ShouldContain("slot 15495 is moving"));
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Masters[0].Url, "--replace", "--retry-for=5s");
        await Task.WhenAll(redis.Replicas[1].KillAsync(), redis.Masters[1].KillAsync());
        await ShouldFailAsync(migrate, $"(is down|cannot connect to redis://127.0.0.1:{redis.Masters[1].Port})");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task Sentinels_without_a_password_lead_to_the_successor_of_a_killed_master() => shared.RunAsync(output, async cluster =>
    {
        await using RealRedis master = new(), replica = new(), first = new(), second = new(), third = new();
        RealRedis[] sentinels = [first, second, third];
        await Task.WhenAll(master.StartAsync(), replica.StartAsync());
        Array.ForEach([master, replica], server => server.Run("acl setuser mover on >secret ~* &* +@all"));
        master.AddKeys(300);
        await replica.ReplicateAsync(master);
        await Task.WhenAll(sentinels.Select(one => one.MonitorAsync(master, "secret")));
        await Task.WhenAll(sentinels.Select(one => one.WaitForAsync("info sentinel", "slaves=1,sentinels=3")));
        (await cluster.ExpectAsync(2, "migrate", first.Url, "--master=other")).ShouldContain("which are: shop");
        await using ChildProcess migrate = await cluster.FollowAsync($"redis://mover:secret@127.0.0.1:{first.Port}");

        await Task.WhenAll(master.KillAsync(), first.KillAsync());
        await replica.WaitForAsync("info replication", "role:master");
        replica.Run("del key:1", "set key:5 changed", "select 3", "set later 1");

        await MigrateTests.FinishAsync(migrate);
        migrate.Text.ShouldContain("SENTINEL RESET shop");
        Array.ForEach([0, 3], database => replica.ShouldEqual(cluster.Nodes[0].ClientPort(), database));
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_demoted_source_is_followed_in_the_right_database_and_fails_without_its_link() => shared.RunAsync(output, async cluster =>
    {
        await using RealRedis former = new(), master = new();
        await Task.WhenAll(former.StartAsync(), master.StartAsync());
        former.Run("set lost 1");
        await using ChildProcess migrate = await cluster.FollowAsync(former.Url);
        await former.ReplicateAsync(master);
        master.Run("select 3", "set k old");
        await Wait.UntilAsync("it is ready again", () => migrate.Text.Split("ready to switch").Length > 2);
        master.Run("select 3", "set k new");
        await master.WaitUntilCopiedAsync(cluster);
        Array.ForEach([0, 3], database => master.ShouldEqual(cluster.Nodes[0].ClientPort(), database));
        await MigrateTests.FinishAsync(migrate);

        await using ChildProcess cutOff = await cluster.FollowAsync(master.Url, "--replace", "--retry-for=2s");
        await former.KillAsync();
        master.Run($"replicaof 127.0.0.1 {former.Port}");
        await ShouldFailAsync(cutOff, "without a link to its master");
        (await cluster.ExpectAsync(5, "migrate", master.Url, "--scan", "--retry-for=1s")).ShouldContain("without a link to its master");
    });

    private static async Task ShouldFailAsync(ChildProcess migrate, string cause)
    {
        migrate.Signal(Signals.Terminate);
        (await migrate.WaitForExitAsync()).ShouldBe(5, migrate.Text);
        migrate.Text.ShouldMatch($"giving up.*{cause}.*Do not switch");
    }

    private async Task MoveUnderFaultsAsync(ProcessCluster cluster, string program, Random random)
    {
        await using var redis = new RealRedisCluster();
        await redis.StartAsync(program);
        redis.Write([.. "abc".Select(tag => $"eval \"for i = 1, 4000 do redis.call('rpush', KEYS[1], redis.sha1hex(i)) end\" 1 {{{tag}}}list")]);
        using var paused = new CancellationTokenSource(3 * Wait.Long);
        Task writing = Task.Run(async () =>
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(30));
            while (!paused.IsCancellationRequested && await pace.WaitForNextTickAsync())
                redis.Write([.. random.GetItems(Writes, 20).Select(Fill)]);
        });
        try
        {
            await using ChildProcess migrate = await cluster.FollowAsync(redis.Masters[1].Url);
            await redis.FailOverAsync(shard: 0, kills: false);
            await migrate.WaitForTextAsync("compared again");
            await redis.FailOverAsync(shard: 1, kills: true);
            await redis.MoveSlotAsync("a", from: 2, to: 0, () => migrate.WaitForTextAsync("is moving"));
            await paused.CancelAsync();
            await writing;
            redis.Write([.. Enumerable.Range(0, 600).Select(number => $"set last{number} 1")]);

            await MigrateTests.FinishAsync(migrate);
            output.WriteLine(migrate.Text);
            redis.ShouldEqual(cluster.Nodes[0].ClientPort());
        }
        finally
        {
            await paused.CancelAsync();
        }

        string Fill(string form) => form.Replace("N", $"{random.Next(300)}", StringComparison.Ordinal)
            .Replace("T", $"{{{"abc"[random.Next(3)]}}}", StringComparison.Ordinal);
    }
}
