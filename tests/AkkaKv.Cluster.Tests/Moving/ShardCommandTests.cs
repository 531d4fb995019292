using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>Scripts for the previous release start one command for each master, as a user who may not run CLUSTER.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class ShardCommandTests(ITestOutputHelper output, SharedCluster shared)
{
    [ToolFact(RealRedis.IsInstalled)]
    public Task The_commands_for_all_masters_copy_each_write_once_and_end_together() => RunAsync(async (cluster, redis) =>
    {
        ChildProcess[] started = Array.ConvertAll(redis.Masters, master => Start(cluster, master));
        await using ChildProcess first = started[0], second = started[1], third = started[2];
        await Task.WhenAll(started.Select(one => one.WaitForTextAsync("ready to switch")));
        ChildProcess[] waiting = Array.FindAll(started, one => one.Text.Contains("This command waits", StringComparison.Ordinal));
        waiting.Length.ShouldBe(2);
        foreach ((char tag, RealRedis master) in "bca".Zip(redis.Masters))
        {
            await master.WaitUntilCopiedAsync(cluster, $"{{{tag}}}");
            master.Run("config resetstat", $"rpush {{{tag}}}list x y");
            await master.WaitUntilCopiedAsync(cluster, $"{{{tag}}}");
            master.Run("info commandstats").ShouldNotContain("cmdstat_dump");
        }

        // The user switches at the first success.
        await MigrateTests.FinishAsync(waiting[0]);
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Pipeline("set new 1", "incr k1").ShouldBe(["+OK", ":2"]);

        foreach (ChildProcess one in started)
        {
            (await one.WaitForExitAsync()).ShouldBe(0, one.Text);
            one.Text.ShouldContain("switch now: the cluster is equal to Redis, which has 306 keys");
        }

        ours.Ask("mget new k1").ShouldBe("*2 $1 $2");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_waiting_command_takes_over_and_the_paused_one_changes_nothing_after_the_switch() => RunAsync(async (cluster, redis) =>
    {
        await using ChildProcess paused = await cluster.FollowAsync(UrlOf(redis.Masters[0]), "--replace");
        await using ChildProcess waiting = await cluster.FollowAsync(UrlOf(redis.Masters[1]), "--replace");
        paused.Signal(Signals.Stop);
        redis.Write("incr k1");
        await MigrateTests.FinishAsync(waiting);
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Pipeline("set new 1", "incr k1").ShouldBe(["+OK", ":3"]);

        paused.Signal(Signals.Continue);

        (await paused.WaitForExitAsync()).ShouldBe(2, paused.Text);
        paused.Text.ShouldContain("has taken over");
        ours.Ask("mget new k1").ShouldBe("*2 $1 $3");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task Without_CLUSTER_it_follows_a_killed_master_and_a_moved_slot() => RunAsync(async (cluster, redis) =>
    {
        await using ChildProcess migrate = await cluster.FollowAsync(UrlOf(redis.Masters[1]));

        await redis.FailOverAsync(shard: 1, kills: true);
        redis.Write("set {a}other 1");
        await redis.MoveSlotAsync("a", from: 2, to: 0, () => migrate.WaitForTextAsync("slot 15495 is moving"));
        redis.Write([.. Enumerable.Range(0, 300).Select(number => $"incr k{number}"), "rpush {a}list x"]);

        await MigrateTests.FinishAsync(migrate);
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

    private static string UrlOf(RealRedis node) => $"redis://mover:secret@127.0.0.1:{node.Port}";

    private static ChildProcess Start(ProcessCluster cluster, RealRedis master) =>
        ChildProcess.Start(cluster.Akkakv("migrate", UrlOf(master), "--replace"), cluster.Work.Path);

    private Task RunAsync(Func<ProcessCluster, RealRedisCluster, Task> test) => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedisCluster();
        await redis.StartAsync();
        redis.Write(
        [
            "acl setuser mover on >secret ~* +@read +@connection +@transaction +info +time +psync +replconf",
            .. "abc".Select(tag => $"eval \"for i = 1, 4000 do redis.call('rpush', KEYS[1], redis.sha1hex(i)) end\" 1 {{{tag}}}list"),
            .. Enumerable.Range(0, 300).Select(number => $"set k{number} 1"),
        ]);
        await test(cluster, redis);
    });
}
