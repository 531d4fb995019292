using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Leaders;

/// <summary>Requests that change a hot collection within one pass share the write of its object.</summary>
public sealed class DeferredWriteTests
{
    private static readonly string[] Reads = ["lrange l 0 -1", "hgetall h", "smembers s", "zrange z 0 -1 withscores", "xrange x - +", "get n"];

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 3)]
    [InlineData(3, 400)]
    [InlineData(4, 400)]
    public void Commands_at_once_have_the_replies_and_the_effect_of_commands_in_turn(ulong seed, int size)
    {
        var random = new RandomSource(seed);
        (OriginWorld atOnce, OriginWorld inTurn) = (Filled(size), Filled(size));
        NodeId leader = atOnce.LeaderOf("l");
        int id = size;
        for (int burst = 0; burst < 4; burst++)
        {
            string[] lines = [.. Enumerable.Range(0, 150).Select(_ => Draw(random, ++id))];

            ulong[] calls = atOnce.World.AtOnce(() => Array.ConvertAll(lines, line => atOnce.World.StartAll(leader, line)));

            calls.Select(call => atOnce.World.FinishAll(call)[0]).ShouldBe(lines.Select(line => RunAlone(inTurn, line)), $"seed {seed}");
        }

        // Another leader has only what the entries have given its replicas.
        atOnce.World.Advance(TimeSpan.FromSeconds(1));
        atOnce.Kill(leader);
        atOnce.World.Advance(TimeSpan.FromSeconds(2));
        Reads.Select(read => atOnce.World.RunAll(atOnce.OtherThanLeadersOf("l"), read)[0])
            .ShouldBe(Reads.Select(read => RunAlone(inTurn, read)), $"seed {seed}");
    }

    [Fact]
    public void Twenty_pushes_at_once_change_the_tree_twice()
    {
        OriginWorld cluster = Filled(size: 1);
        NodeId leader = cluster.LeaderOf("l");

        ulong[] calls = cluster.World.AtOnce(() => Enumerable.Range(0, 20).Select(at => cluster.World.StartAll(leader, $"rpush l {at}")).ToArray());
        cluster.World.FinishAll(calls[^1]).ShouldBe(["21"]);
        cluster.World.Advance(TimeSpan.FromSeconds(1));

        // Each write gives its entries its own dot. The first one has the element from before.
        SiblingSetCodec.TryDecode(cluster.World.Stores[leader].Object(StoreKey.Of("db0", "l"u8)), out SiblingSet list).ShouldBeTrue();
        list.StoredEntries.ToArray([list.StoredEntries.All]).DistinctBy(static entry => entry.Dot).Count().ShouldBe(3);
    }

    [Fact]
    public void A_transaction_that_aborts_leaves_the_earlier_commands_of_its_pass()
    {
        OriginWorld cluster = Filled(size: 1);
        NodeId leader = cluster.LeaderOf("l");

        TestTransaction[] all = cluster.World.AtOnce<TestTransaction[]>(() =>
        [
            cluster.Begin(leader).Start(TransactionAction.Commit, "rpush l a"),
            cluster.Begin(leader).Start(TransactionAction.Commit, "rpush l b"),
            cluster.Begin(leader).Start(TransactionAction.Commit, "rpush l lost", "lpop l", "incr h"),
            cluster.Begin(leader).Start(TransactionAction.Commit, "rpush l c"),
        ]);

        all.Select(static one => one.Error is null).ShouldBe([true, true, false, true]);
        RunAlone(cluster, "lrange l 1 -1").ShouldBe(RunAlone(WithList("a b c"), "lrange l 0 -1"));
        RunAlone(cluster, "llen l").ShouldBe("4");
    }

    private static OriginWorld WithList(string elements)
    {
        var cluster = new OriginWorld(nodes: 3);
        RunAlone(cluster, $"rpush l {elements}");
        return cluster;
    }

    private static OriginWorld Filled(int size)
    {
        string[] items = [.. Enumerable.Range(0, size).Select(static at => $"m{at}".PadRight(60, '-'))];
        OriginWorld cluster = WithList(string.Join(' ', items));
        RunAlone(cluster, $"hset h {string.Join(' ', items.Select(static item => $"{item} 1"))}");
        RunAlone(cluster, $"sadd s {string.Join(' ', items)}");
        RunAlone(cluster, $"zadd z {string.Join(' ', items.Select(static (item, at) => $"{at} {item}"))}");
        return cluster;
    }

    // Its key has left the overlay before the next command, so that writes at once.
    private static string RunAlone(OriginWorld cluster, string line)
    {
        string reply = cluster.World.RunAll(cluster.LeaderOf("l"), line)[0];
        cluster.World.Run();
        return reply;
    }

    private static string Draw(RandomSource random, int id)
    {
        (string name, int number) = ($"f{random.Next(6)}", random.Next(9) - 4);
        string[] lines =
        [
            $"lpush l {name}", $"rpush l {name} {id}", "lpop l", "rpop l", $"lrem l 1 {name}", "ltrim l 1 -1", "lindex l 1", $"lset l 0 {id}",
            $"hset h {name} {number}", $"hincrby h {name} {number}", $"hdel h {name}", $"hget h {name}", $"hsetnx h {name} text",
            $"sadd s {name}", $"srem s {name}", "scard s", $"zadd z {number} {name}", $"zincrby z {number} {name}", "zpopmin z",
            $"zrank z {name}", $"xadd x maxlen 5 {id}-0 {name} {id}", "xlen x", $"incrby n {number}", "incr n", "get n",
        ];
        return random.Next(100) == 0 ? $"del {"hszn"[random.Next(4)]}" : lines[random.Next(lines.Length)];
    }
}
