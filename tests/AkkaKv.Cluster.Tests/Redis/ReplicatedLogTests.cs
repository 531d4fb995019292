using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Transactions, scripts and blocked clients on servers with two event loops, of which the first has the leaders.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ReplicatedLogTests(ITestOutputHelper output)
{
    private const string Count = """eval "redis.call('incr', 'twin') return redis.call('incr', KEYS[1])" 1 n""";

    internal static readonly ClusterShape Shape = RedisCluster.Shape with
    {
        Settings = [.. RedisCluster.Shape.Settings, "--Node:Loops=2"],
        HasLongTimeout = true,
    };

    [Fact]
    public Task Transactions_and_blocked_clients_continue_after_each_node_was_killed() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        await cluster.Nodes[0].WaitFoundedAsync();
        int rounds = 0;
        CheckRound(cluster.Nodes[0], cluster.Nodes[1], ++rounds);

        // One of the three leads, so at least one kill takes the leader.
        foreach (NodeProcess victim in cluster.Nodes)
        {
            NodeProcess[] others = [.. cluster.Nodes.Where(node => node != victim)];
            await victim.KillAsync();
            await Task.WhenAll(others.Select(node => ProcessCluster.WaitReachableAsync(node, 2)));
            CheckRound(others[0], others[1], ++rounds);
            await victim.RestartAsync();
            await cluster.WaitWholeAsync();
            CheckRound(victim, others[0], ++rounds);
        }
    });

    [Fact]
    public Task A_strong_database_has_watches_transactions_scripts_and_blocked_clients() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        await cluster.Nodes[0].WaitFoundedAsync();
        using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort());
        first.Pipeline("select 16", "set k a nx", "set k b nx", "append k d", "getset k e", "watch {t}a").ShouldBe(
            ["+OK", "+OK", "$-1", ":2", "$ad", "+OK"]);
        second.Pipeline("select 16", "multi", "set {t}a 1", "hset {t}b f 1", "exec")[^1].ShouldBe("*2 +OK :1");
        first.Pipeline("multi", "del {t}b", "exec", "hget {t}b f", "dbsize")[2..].ShouldBe(["*-1", "$1", ":3"]);
        first.Pipeline("sadd one member", "smove one two member", "del one two", "mset a 1 b 2").ShouldBe([":1", ":1", ":1", "+OK"]);
        (first.Ask(Count), second.Ask(Count), second.Ask("mget a b twin")).ShouldBe((":1", ":2", "*3 $1 $2 $2"));

        using RawClient observer = new(cluster.Nodes[1].ClientPort());
        second.Send("blmove jobs taken left right 0");
        AtomicCommandTests.AwaitBlocked(observer, 1);
        first.Ask("rpush jobs one").ShouldBe(":1");
        second.Read().ShouldBe("$one");
        first.Ask("lrange taken 0 -1").ShouldBe("*1 $one");
    });

    // Eight keys are on both event loops.
    [Fact]
    public Task A_snapshot_of_a_strong_value_outlasts_its_deletion_on_any_event_loop() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        await cluster.Nodes[0].WaitFoundedAsync();
        using AkkaKvClient client = cluster.Connect(cluster.Nodes);
        string[] members = [.. Enumerable.Range(0, 2100).Select(static number => $"m{number:D4}")];
        foreach (EntryKey key in Enumerable.Range(0, 8).Select(static number => EntryKey.FromText("strong:sets", $"set-{number}")))
        {
            (await client.UpdateAsync(key, new Update().Include("", members[1..]))).Error.ShouldBeNull();
            (await client.UpdateAsync(key, new Update().Include("", members[..1]))).Error.ShouldBeNull();
            ValueSnapshot snapshot = (await client.OpenAsync(key)).Value;
            (await client.DeleteAsync(key, snapshot.Entry.Context)).Error.ShouldBeNull();

            (await snapshot.ReadItemsAsync().Select(static item => item.Name).ToArrayAsync()).ShouldBe(members);
        }
    });

    private static void CheckRound(NodeProcess first, NodeProcess second, int round)
    {
        using RawClient writer = new(first.ClientPort()), reader = new(second.ClientPort()), blocked = new(second.ClientPort());
        reader.Ask("mget a b").ShouldBe(round == 1 ? "*2 $-1 $-1" : $"*2 ${round - 1} ${round - 1}");
        writer.Ask($"mset a {round} b {round}").ShouldBe("+OK");
        writer.Ask(Count).ShouldBe($":{(2 * round) - 1}");
        reader.Ask(Count).ShouldBe($":{2 * round}");
        writer.Ask("get twin").ShouldBe($"${2 * round}");

        blocked.Send("blpop jobs 0");
        AtomicCommandTests.AwaitBlocked(reader, 1);
        writer.Ask($"rpush jobs {round}").ShouldBe(":1");
        blocked.Read().ShouldBe($"*2 $jobs ${round}");
    }
}
