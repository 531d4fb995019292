using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

[Collection(nameof(SharedCluster))]
public sealed class MigrateTests(ITestOutputHelper output, SharedCluster shared)
{
    private static readonly string[] Repeatable = """
        rpush biglist N, lpop biglist, lmove biglist list left right, rpoplpush biglist biglist, hincrby bighash n N, hdel bighash N,
        spop bigset, sadd bigset N, smove bigset set N, zincrby bigzset 1 N, zpopmin bigzset, xadd bigstream maxlen ~ 1900 * f N,
        xreadgroup group g bob count 2 streams bigstream >, xack bigstream g N, expire bigset 99999, persist bigset, append 70000 N
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly string[] Others = """
        incr K, set K N ex 99999, del K, rename K K, copy K K db 2 replace, move K 1, sort list alpha store K, lmove list biglist left left,
        hsetex K ex 99999 fields 1 a N, multi;incr K;rpush biglist N;exec, hincrbyfloat bighash f 0.5, zunionstore K 1 zset, publish K N
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal) { ["K"] = ["a", "b", "c"], ["N"] = ["5", "7", "9"] };

    [ToolFact(RealRedis.IsInstalled)]
    public Task It_follows_Redis_through_breaks_of_both_sides() =>
        shared.RunAsync(output, cluster => FollowAsync(cluster, RealRedis.Programs[0], new Random(0)));

    [ToolFact(RealRedis.IsInstalled)]
    public Task It_reports_how_many_keys_it_has_copied() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync();
        redis.Run("mset a 1 b 2", "setrange large 100000 x", $"set {new string('k', 20_000)} refused", "select 2", "mset c 3 d 4");

        string first = await cluster.ExpectAsync(7, "migrate", redis.Url, "--scan");
        first.ShouldContain("database 0: copied 3 keys");
        first.ShouldContain("database 2: copied 2 keys");

        redis.Run("select 2", "set e 5");
        string second = await cluster.ExpectAsync(7, "migrate", redis.Url, "--scan", "--replace");
        second.ShouldMatch("(?s)database 2: not empty in the cluster.*brought 1 up to date");
    });

    [Trait(Tier.Name, Tier.Full)]
    [ToolFact("test -n \"$AKKAKV_REDIS_SERVERS\"")]
    public async Task It_follows_random_writes_of_other_releases()
    {
        foreach ((int seed, string program) in RealRedis.Programs.Index().Skip(1))
        {
            output.WriteLine($"seed {seed}: {program}");
            await shared.RunAsync(output, cluster => FollowAsync(cluster, program, new Random(seed)));
        }
    }

    [Trait(Tier.Name, Tier.Full)]
    [ToolFact(RealRedis.IsInstalled)]
    public Task A_key_that_Redis_prolongs_during_a_break_survives_and_a_restart_of_Redis_is_followed() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync();
        redis.AddAllTypes(database: 0, size: 2000);
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Url);
        migrate.Text.ShouldContain("brought 0 up to date", customMessage: migrate.Text);
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        redis.Run("expire biglist 3", "expire list 3");
        await Wait.UntilAsync("the cluster has the expiries", () => ours.Pipeline("ttl list", "ttl biglist").All(ttl => ttl is ":1" or ":2" or ":3"));
        migrate.Signal(Signals.Stop);
        redis.Run("rpush biglist x", "rpush list x", "persist biglist", "persist list").ShouldBe(":1");
        await Wait.UntilAsync("the cluster hides the keys", () => ours.Ask("exists list biglist") == ":0");
        migrate.Signal(Signals.Continue);
        redis.Run("save", "set unsaved 1", "rpush biglist unsaved");
        await redis.WaitUntilCopiedAsync(cluster);
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());

        await redis.StartAsync();
        await Wait.UntilAsync("it is ready again", () => migrate.Text.Split("ready to switch").Length == 3);
        await FinishAsync(migrate);
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

    [Trait(Tier.Name, Tier.Full)]
    [ToolFact(RealRedis.IsInstalled)]
    public Task It_scans_and_it_overwrites_other_keys_only_on_request() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync(settings: ["--rename-command", "psync", "", "--rename-command", "memory", ""]);
        redis.AddAllTypes(database: 0, size: 2000);
        (await cluster.ExpectAsync(2, "migrate", redis.Url)).ShouldContain("add --scan");
        (await cluster.ExpectAsync(0, "migrate", redis.Url, "--scan")).ShouldContain("writers must pause");
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());

        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Pipeline("set later 1", "lset biglist 5 changed", "persist hash");
        (await cluster.ExpectAsync(2, "migrate", redis.Url)).ShouldContain("database 0 of the cluster has keys");
        (await cluster.ExpectAsync(2, "migrate", redis.Url, "--replace", "--redis-endpoint", redis.Url)).ShouldContain("is not the Redis port");
        redis.Run($"set {new string('k', 20_000)} 1");
        (await cluster.ExpectAsync(7, "migrate", redis.Url, "--replace", "--scan")).ShouldMatch("(?s)kkk.* cannot be copied.*brought 3 up to date");
        redis.Run($"del {new string('k', 20_000)}");
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

    [Trait(Tier.Name, Tier.Full)]
    [ToolFact(RealRedis.IsInstalled)]
    public Task It_logs_in_over_TLS_on_both_sides() => ProcessCluster.RunAsync(output, RedisCluster.Shape with { IsSecure = true }, async cluster =>
    {
        (string ca, string node, string admin, int port) = (Pem("ca.crt"), Pem("node.node-1.pem"), Pem("client.admin.pem"), FreePorts.Take(1)[0]);
        await using var redis = new RealRedis();
        await redis.StartAsync(settings: ["--tls-port", $"{port}", "--tls-cert-file", node, "--tls-key-file", node, "--tls-ca-cert-file", ca]);
        redis.Run("set greeting hello", "acl setuser mover on >s3cr@t ~* +@read +@connection +info +time +psync +replconf");
        string[] login = ["--ca", ca, "--cert", admin], command = ["migrate", "--until-idle=100ms", "--source-cert", admin, .. login];

        (await cluster.ExpectAsync(2, [.. command, $"rediss://mover:s3cr%40t@127.0.0.1:{port}"])).ShouldContain("TLS with");
        (await cluster.ExpectAsync(2, [.. command, "--source-ca", ca, $"rediss://mover:s3cr@127.0.0.1:{port}"])).ShouldMatch("^(?!.*s3cr).*WRONGPASS");
        (await cluster.ExpectAsync(0, [.. command, "--source-ca", ca, $"rediss://mover:s3cr%40t@127.0.0.1:{port}"])).ShouldContain("as a replica");
        (await cluster.ExpectAsync(0, ["get", "greeting", "--bucket=db0", .. login])).ShouldContain("hello");

        string Pem(string name) => Path.Combine(cluster.CertificatePath, name);
    });

    internal static async Task FinishAsync(ChildProcess migrate, TimeSpan? limit = null)
    {
        migrate.Signal(Signals.Terminate);
        (await migrate.WaitForExitAsync(limit)).ShouldBe(0, migrate.Text);
        migrate.Text.ShouldContain("switch now");
    }

    private static async Task FollowAsync(ProcessCluster cluster, string program, Random random)
    {
        await using var redis = new RealRedis();
        await redis.StartAsync(program);
        redis.AddAllTypes(database: 0, size: 3500);
        redis.AddAllTypes(database: 16, size: 5);
        await using ChildProcess migrate = await cluster.FollowAsync(redis.Url);
        migrate.Text.ShouldContain("brought 0 up to date", customMessage: migrate.Text);
        using var source = new RawClient(redis.Port);

        // Only the two small keys are dumped again.
        await redis.WaitUntilCopiedAsync(cluster);
        redis.Run("config resetstat");
        bool hasLmove = redis.MajorVersion > 5;
        source.Pipeline(["multi", .. Some(Repeatable).Where(line => hasLmove || !line.StartsWith("lmove", StringComparison.Ordinal)), "exec"]);
        await redis.WaitUntilCopiedAsync(cluster);
        redis.Run("info commandstats").ShouldMatch("cmdstat_dump:calls=[12],");
        redis.ShouldEqual(cluster.Nodes[1].ClientPort());
        for (int round = 0; round < 3; round++)
        {
            source.Pipeline([.. Some([.. Repeatable, .. Others]), "client kill type replica", .. Some(Repeatable)]);
            using var ours = new RawClient(cluster.Nodes[round].ClientPort());
            ours.Ask("client kill type normal");
            await redis.WaitUntilCopiedAsync(cluster);
        }

        await FinishAsync(migrate);
        redis.Run("info stats").ShouldContain("sync_full:0");
        Array.ForEach([0, 1, 2, 16], database => redis.ShouldEqual(cluster.Nodes[1].ClientPort(), database));

        IEnumerable<string> Some(string[] forms) => Enumerable.Range(0, 150).SelectMany(_ => SameAsRedisTests.Draw(random, forms, Choices).Split(';'));
    }
}
