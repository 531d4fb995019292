using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>A migration gets ready, comes to an end, and reports only what it has compared.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class MigrationProofTests(ITestOutputHelper output, SharedCluster shared)
{
    private const string Fill =
        "for i = 1, 5000 do local v = redis.sha1hex(i) redis.call('rpush', 'q', 'q' .. v) redis.call('rpush', 'l', v) redis.call('hset', 'h', i, v) end";

    private static readonly string[] Edits =
    [
        "rpoplpush q l", "lmove q l left right", "lmove l q left left", "rpoplpush l l", "lpop l", "rpop l", "lpush l a b", "ltrim l 0 4990",
        "hincrbyfloat h a 0.5", "hincrbyfloat h b 0.25", "hexpire h 9999 fields 2 a 1", "hpersist h fields 1 a", "hdel h b", "hset h 1 x",
        "hsetex h ex 8888 fields 2 2 x 3 y", "hgetex h persist fields 1 2", "hgetdel h fields 1 3",
    ];

    [ToolFact(RealRedis.IsInstalled)]
    public Task Writes_of_a_program_to_the_cluster_stay_and_are_named_and_the_command_fails() => RunAsync("redis-server", async (cluster, redis) =>
    {
        redis.AddAllTypes(database: 0, size: 2000);
        redis.Run("mset stock 10 both 10");
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Url);
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Pipeline("set new 1", "decr stock", "decr both", "del set", "lset biglist 1000 x", "persist hash", "persist bighash", "sadd bigset x");
        redis.Run("decrby both 5", "sadd bigset y", "set fine 1");

        migrate.Signal(Signals.Terminate);

        (await migrate.WaitForExitAsync()).ShouldBe(7, migrate.Text);
        migrate.Text.ShouldMatch("(?s)^(?!.*switch now).*other programs have changed 8 keys");
        foreach (string key in "new stock both set biglist hash bighash bigset".Split(' '))
            migrate.Text.ShouldContain($"db0/{key} cannot be copied: Another program has changed it");
        ours.Pipeline("mget new stock both fine", "exists set", "lindex biglist 1000", "ttl hash", "ttl bighash", "sismember bigset x")
            .ShouldBe(["*4 $1 $9 $9 $1", ":0", "$x", ":-1", ":-1", ":1"]);
        (await cluster.ExpectAsync(0, "migrate", redis.Url, "--replace", "--until-idle=1ms", "--skip-last-comparison")).ShouldNotContain("equal");
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_write_to_a_large_key_stays_even_if_Redis_changes_the_same_part_or_replaces_the_key() => RunAsync("redis-server", async (cluster, redis) =>
    {
        redis.Run($"eval \"{Fill}\" 0", "setrange text 100000 x", "copy h replaced", "copy h deleted");
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Url);
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        redis.Run("hset h 1 a", "rpoplpush q l", "append text a", "hset replaced 1 a", "hset deleted 1 a");
        await redis.WaitUntilCopiedAsync(cluster);
        ours.Pipeline("hset h 2 ours", "lset l 1000 ours", "setrange text 0 ours", "hset replaced 2 ours", "hset deleted 2 ours");
        redis.Run("hset h 2 b", "rpoplpush q l", "setrange text 0 b", "set replaced b", "del deleted");

        migrate.Signal(Signals.Terminate);

        (await migrate.WaitForExitAsync()).ShouldBe(7, migrate.Text);
        migrate.Text.ShouldMatch("(?s)^(?!.*switch now).*other programs have changed 5 keys");
        ours.Pipeline("hget h 2", "lindex l 1000", "getrange text 0 3", "hget replaced 2", "hget deleted 2").ShouldBe(Enumerable.Repeat("$ours", 5));
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_bucket_that_would_remove_keys_is_refused_before_the_first_write() => RunAsync("redis-server", async (cluster, redis) =>
    {
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        redis.AddKeys(3000);
        string[] migrate = ["migrate", redis.Url, "--until-idle=1ms"];

        await cluster.ExpectAsync(0, "bucket", "set", "db0", "--evict-above", "50KB");
        (await cluster.ExpectAsync(2, migrate)).ShouldMatch(@"has at least [\d,]+ bytes in Redis, but db0 is a cache of 50,000 bytes");
        await cluster.ExpectAsync(0, "bucket", "set", "db0", "--replace", "--ttl", "1h");
        (await cluster.ExpectAsync(2, migrate)).ShouldContain("never expires in Redis");
        ours.Ask("dbsize").ShouldBe(":0");

        await cluster.ExpectAsync(0, "bucket", "set", "db0", "--replace", "--evict-above", "100MB");
        (await cluster.ExpectAsync(0, migrate)).ShouldContain("is equal");
        await cluster.ExpectAsync(0, "bucket", "set", "db0", "--evict-above", "none");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_cache_that_Redis_outgrows_ends_the_migration_with_its_size() => RunAsync("redis-server", async (cluster, redis) =>
    {
        redis.Run("set k 1");
        await cluster.ExpectAsync(0, "bucket", "set", "db0", "--evict-above", "50KB");
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Url);
        redis.AddKeys(3000);
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        await Wait.UntilAsync("the cluster evicts", () => !ours.Ask("info stats").Contains("evicted_keys:0", StringComparison.Ordinal));

        if (!migrate.HasExited)
            migrate.Signal(Signals.Terminate);

        (await migrate.WaitForExitAsync()).ShouldBe(5, migrate.Text);
        migrate.Text.ShouldMatch("(?s)^(?!.*clocks).*is a cache of 50,000 bytes, and has lost");
        await cluster.ExpectAsync(0, "bucket", "set", "db0", "--evict-above", "none");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_full_source_is_copied_and_a_long_name_and_a_required_replica_are_reported() => RunAsync("redis-server", async (cluster, redis) =>
    {
        redis.Run("setrange large 200000 x", $"set {new string('k', 20_000)} 1", "config set maxmemory 1", "config set min-replicas-to-write 1");

        string text = await cluster.ExpectAsync(7, "migrate", redis.Url, "--until-idle=100ms");

        text.ShouldMatch("(?s)warning: .*min-replicas-to-write.*kkk.* cannot be copied: .*found 20000.*1 of 2 keys failed");
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Ask("strlen large").ShouldBe(":200001");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_scan_gives_up_when_the_writers_never_pause() => RunAsync("redis-server", async (cluster, redis) =>
    {
        redis.AddKeys(2000);
        await using var writer = ChildProcess.Start(["redis-cli", "-p", $"{redis.Port}", "-r", "-1", "-i", "0.002", "incr", "n"], cluster.Work.Path);

        (await cluster.ExpectAsync(5, "migrate", redis.Url, "--scan", "--retry-for=1ms")).ShouldContain("keys still change");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task It_gives_up_when_each_comparison_ends_in_a_gap() => RunAsync("redis-server", async (cluster, redis) =>
    {
        await using var writer = ChildProcess.Start(["redis-cli", "-p", $"{redis.Port}", "-r", "-1", "-i", "0.002", "flushdb"], cluster.Work.Path);

        (await cluster.ExpectAsync(5, "migrate", redis.Url, "--retry-for=1ms")).ShouldMatch("giving up.*FLUSHDB.*Do not switch");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task Keys_in_a_database_that_is_empty_in_Redis_are_named_and_deleted_only_on_request() => RunAsync("redis-server", async (cluster, redis) =>
    {
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Pipeline("select 1", "rpush jobs old");
        redis.Run("set k 1");

        (await cluster.ExpectAsync(0, "migrate", redis.Url, "--scan")).ShouldMatch("(?s)^(?!.*equal).*database 1 has keys in the cluster");
        (await cluster.ExpectAsync(7, "migrate", redis.Url, "--scan", "--replace")).ShouldMatch("(?s)^(?!.*switch now).*database 1 has keys");
        (await cluster.ExpectAsync(0, "migrate", $"{redis.Url}/0", "--scan", "--replace")).ShouldContain("is equal");
        (await cluster.ExpectAsync(2, "migrate", $"{redis.Url}/1", "--scan")).ShouldContain("database 1 of the cluster has keys");
        ours.Ask("llen jobs").ShouldBe(":1");

        await cluster.ExpectAsync(0, "migrate", $"{redis.Url}/1", "--replace", "--until-idle=1ms");
        ours.Ask("llen jobs").ShouldBe(":0");

        // A database that Redis does not have is no difference.
        await redis.StartAsync(settings: ["--databases", "16"]);
        redis.Run("set k 1");
        ours.Pipeline("select 16", "set lock 1");
        (await cluster.ExpectAsync(0, "migrate", redis.Url, "--scan", "--replace")).ShouldContain("is equal");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task Functions_are_a_difference_even_if_Redis_gets_them_late() => RunAsync("redis-server", async (cluster, redis) =>
    {
        redis.Run("set k 1");
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Url);
        redis.Run("function load \"#!lua name=lib\\nredis.register_function('one', function() return 1 end)\"");

        migrate.Signal(Signals.Terminate);

        (await migrate.WaitForExitAsync()).ShouldBe(7, migrate.Text);
        migrate.Text.ShouldMatch("(?s)^(?!.*switch now).*functions of Redis are left out");
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

    [ToolFact(RealRedis.IsInstalled)]
    public async Task Moves_between_lists_and_edits_of_fields_copy_no_whole_key()
    {
        foreach ((int seed, string program) in RealRedis.Programs.Index())
        {
            output.WriteLine($"seed {seed}: {program}");
            await RunAsync(program, (cluster, redis) => EditAsync(cluster, redis, new Random(seed)));
        }
    }

    private static async Task EditAsync(ProcessCluster cluster, RealRedis redis, Random random)
    {
        redis.Run($"eval \"{Fill}\" 0");
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Url);
        using var source = new RawClient(redis.Port);
        await redis.WaitUntilCopiedAsync(cluster);
        source.Pipeline("config resetstat", "hpexpire h 1 fields 1 77");

        // A reliable queue removes a job that the cluster has not seen yet.
        source.Pipeline("multi", "rpush q a b c", "rpoplpush q l", "rpoplpush q l", "rpoplpush q l", "lrem l 1 b", "exec");
        await redis.WaitUntilCopiedAsync(cluster);
        for (int round = 0; round < 4; round++)
        {
            source.Pipeline(random.GetItems(Edits, 40));
            await redis.WaitUntilCopiedAsync(cluster);
            redis.ShouldEqual(cluster.Nodes[0].ClientPort());
        }

        redis.Run("info commandstats").ShouldNotContain("cmdstat_dump");
        await MigrateTests.FinishAsync(migrate);
        migrate.Text.ShouldNotMatch("brought [^0]");
    }

    private Task RunAsync(string program, Func<ProcessCluster, RealRedis, Task> test) => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync(program);
        await test(cluster, redis);
    });
}
