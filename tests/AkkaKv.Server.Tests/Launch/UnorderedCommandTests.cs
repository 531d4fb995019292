using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Services;
using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Launch;

/// <summary>Database 0 is ordered and refuses, database 1 has its own N and accepts, and database 2 has W = 1.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class UnorderedCommandTests
{
    private static readonly string[] Program =
    [
        "set s 1 nx", "set s 2 nx", "incr s", "append s 0", "getset s v", "expire s 1000", "persist s", "getdel s", "incrbyfloat f 1.5",
        "rpush {l}a 1 2 3 4 5", "lset {l}a 0 x", "lpop {l}a", "lmove {l}a {l}b left left", "blpop none {l}b 0", "rpoplpush {l}a {l}a",
        "brpoplpush {l}a {l}b 0", "sort {l}a store {l}c", "lrange {l}c 0 -1", "sadd {s}a 1 2", "smove {s}a {s}b 1",
        "sunionstore {s}c {s}a {s}b", "sinter {s}a {s}c", "spop {s}a", "zadd {z}a 1 a 2 b", "zincrby {z}a 5 a",
        "zrangestore {z}b {z}a 0 -1", "zpopmin {z}b", "hsetnx h f v", "hincrbyfloat h n 1.5", "hgetall h", "rename h g", "copy g h",
        "xadd {x}a 1-1 f v", "xgroup create {x}a g 0", "xreadgroup group g c streams {x}a >", "xack {x}a g 1-1",
        "xread streams {x}a {x}b 0 0", "mset a 1 b 2", "msetnx b 1 c 1", "mget a b c", "del a b c",
        "watch {t}a", "multi", "incr {t}a", "lpop {t}a", "set {t}b v", "exec", "watch {t}a", "incr {t}a", "multi", "incr {t}a", "exec",
        "eval \"redis.call('incr', KEYS[1]) return redis.call('append', '{t}0', 'x')\" 1 {t}a", "get {t}a",
        .. Enumerable.Range(0, 12).Select(at => $"rpush {{p}}a {at}{new string('v', 30_000)}"),
        "rpop {p}a", "lmove {p}a {p}b left left", "llen {p}a", "setrange big 500000 x", "append big y", "getdel big",
    ];

    private int _relayed;

    [Theory]
    [InlineData(FormatLevel.OrderedWrites, true)]
    [InlineData(FormatLevels.Newest, false)]
    public async Task A_bucket_with_its_own_N_gives_the_same_replies_and_is_relayed_only_below_level_3(FormatLevel level, bool isRelayed)
    {
        await using LocalCluster cluster = await StartAsync(level);
        string ordered = await cluster.RedisAsync(Program);

        for (int node = 0; node < 3; node++)
            (await cluster.RedisAtAsync(node, ["select 1", "flushdb", .. Program])).ShouldBe($"+OK +OK {ordered}");

        (_relayed > 0).ShouldBe(isRelayed);
    }

    [Fact]
    public async Task A_bucket_with_its_own_N_that_refuses_gives_the_same_replies()
    {
        await using LocalCluster cluster = await StartAsync(FormatLevels.Newest);
        string ordered = await cluster.RedisAsync(Program);

        foreach (int database in (int[])[3, 4])
            (await cluster.RedisAtAsync(database % 3, [$"select {database}", .. Program])).ShouldBe($"+OK {ordered}");
    }

    [Fact]
    public async Task A_WATCH_in_a_database_with_its_own_N_guards_a_MULTI_in_another()
    {
        await using LocalCluster cluster = await StartAsync(FormatLevels.Newest);

        foreach ((int watched, int written) in new[] { (1, 0), (0, 1), (3, 0) })
        {
            string[] transaction = [$"select {written}", "multi", "set k v", "exec"];
            (await cluster.RedisAsync([$"select {watched}", "watch w", .. transaction])).ShouldEndWith("*1 +OK +OK ");
            (await cluster.RedisAsync([$"select {watched}", "watch w", "incr w", .. transaction])).ShouldEndWith("*-1 +OK ");
        }
    }

    [Fact]
    public async Task With_a_W_of_1_a_lone_node_gives_the_same_replies()
    {
        await using LocalCluster cluster = await StartAsync(FormatLevels.Newest);
        string ordered = await cluster.RedisAsync(Program);
        await cluster.StopLastAsync();
        await cluster.StopLastAsync();
        await Cluster.Tests.Processes.Wait.UntilAsync("the node is alone", () => !cluster.Node.Peers.ReachablePeers.Any());

        (await cluster.RedisAsync(["select 2", .. Program])).ShouldBe($"+OK {ordered}");
    }

    [Fact]
    public async Task Commands_transactions_and_scripts_of_all_nodes_exclude_each_other()
    {
        await using LocalCluster cluster = await StartAsync(FormatLevels.Newest);
        string[] round =
        [
            "incr a", "multi", "incr b", "incr a", "exec", "rpush jobs j",
            "eval \"redis.call('incr', KEYS[1]) redis.call('set', 'a', redis.call('get', 'a') + 1)\" 1 b",
        ];

        await Task.WhenAll([.. Clients(["blmove jobs done left left 0"]), .. Clients(round)]);

        (await cluster.RedisAsync("select 1", "mget a b", "llen jobs", "llen done")).ShouldBe("+OK *2 $3 180 $3 120 :0 :60 +OK ");
        _relayed.ShouldBe(0);

        IEnumerable<Task<string>> Clients(string[] lines) => Enumerable.Range(0, 6).Select(client =>
            cluster.RedisAtAsync(client % 3, ["select 1", .. Enumerable.Repeat(lines, 10).SelectMany(all => all)]));
    }

    [Fact]
    public async Task A_database_with_its_own_N_does_not_weaken_one_that_refuses()
    {
        await using LocalCluster cluster = await StartAsync(FormatLevels.Newest);

        (await cluster.RedisAsync("set k 1", "move k 1", "exists k", "select 1", "move k 0")).ShouldBe("+OK :1 :0 +OK :1 +OK ");
        (await cluster.RedisAsync("multi", "incr k", "select 1", "incr k", "exec")).ShouldContain("its own N");
        (await cluster.RedisAsync("select 1", Script(then: 0))).ShouldContain("its own N");
        (await cluster.RedisAsync("get k", "select 1", "get k")).ShouldBe("$1 1 +OK $-1 +OK ");

        static string Script(int then) => $"eval \"redis.call('incr', 'k') redis.call('select', {then}) redis.call('incr', 'k')\" 0";
    }

    [Fact]
    public void A_node_that_refuses_neither_splits_nor_relays_a_command_before_its_first_ring()
    {
        var settings = new GatewayOptions { ContextSecret = default, Places = [], WithoutMajority = WithoutMajority.Refuse };
        var commands = new CommandService(runtime: null!, gateways: null!, settings, ring: () => null, events: null!, traffic: null!)
        {
            Programs = null!,
        };

        commands.Plan(default, [EntryKey.FromText("db0", "k")], "db0", RequestOptions.Default).Path.ShouldBe(AttemptPath.Ordered);
        commands.Relays("db0", RequestOptions.Default).ShouldBeFalse();
    }

    private async Task<LocalCluster> StartAsync(FormatLevel level)
    {
        LocalCluster cluster = await LocalCluster.StartAsync(level, new Dictionary<string, BucketDefaults>
        {
            ["db0"] = new() { WithoutMajority = WithoutMajority.Refuse },
            ["db1"] = new(N: 2) { WithoutMajority = WithoutMajority.Accept },
            ["db3"] = new(N: 2),
            ["db4"] = new(N: 1) { WithoutMajority = WithoutMajority.Refuse },
            ["db2"] = new(R: 1, W: 1),
        });
        foreach (var relay in cluster.Nodes.Select(node => node.Peers.Relay))
        {
            var serve = relay.Handler!;
            relay.Handler = call =>
            {
                Interlocked.Increment(ref _relayed);
                return serve(call);
            };
        }

        return cluster;
    }
}
