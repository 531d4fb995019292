using System.Globalization;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Clients on different nodes race, in an ordinary and in a strong database.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class AtomicCommandTests(ITestOutputHelper output, SharedCluster shared)
{
    private const int Rounds = 1000;

    public static TheoryData<int> Databases => [0, 16];

    [Theory, MemberData(nameof(Databases))]
    public Task Racing_writes_of_two_keys_leave_no_mixture_and_readers_see_none(int database) => RunAsync(database, (a, b, c) =>
    {
        for (int round = 0; round < Rounds; round++)
        {
            string[] other = round % 2 == 0 ? [$"mset b y{round} a y{round}"] : ["multi", $"set b y{round}", $"set a y{round}", "exec"];
            a.Send($"mset a x{round} b x{round}");
            b.Send(other);
            RequireEqual(c.Ask("mget a b"));
            RequireEqual(c.Ask("mget b a"));
            a.Read().ShouldBe("+OK");
            other.Select(_ => b.Read()).ToArray()[^1].ShouldEndWith("+OK");
            RequireEqual(c.Ask("mget a b"));
        }

        static void RequireEqual(string pair) => pair.ShouldMatch(@"^\*2 (\S+) \1$");
    });

    [Theory, MemberData(nameof(Databases))]
    public Task A_large_set_is_intersected_subtracted_and_stored_in_part(int database) => RunAsync(database, (a, _, _) =>
    {
        string pad = new('x', 1000);
        foreach (int[] some in Enumerable.Range(0, 9000).Chunk(50))
            a.Ask($"zadd huge {string.Join(' ', some.Select(one => $"{one} {one}{pad}"))}").ShouldBe(":50");
        a.Ask($"sadd few 7{pad} 8000{pad} other");

        a.Ask("zinterstore part 2 huge few").ShouldBe(":2");
        a.Ask($"zscore part 8000{pad}").ShouldBe("$8001");
        a.Ask("zdiff 2 few huge").ShouldBe("*1 $other");
        a.Ask("zintercard 2 huge absent").ShouldBe(":0");
        a.Ask("sinter few huge").ShouldStartWith("-WRONGTYPE");
        a.Ask("zrangestore part huge +inf 8990 byscore rev limit 1 3").ShouldBe(":3");
        a.Ask($"zrank part 8998{pad}").ShouldBe(":2");
        a.Ask("zrangestore part huge 0 -1").ShouldBe(":9000");
        a.Ask("del huge few part").ShouldBe(":3");
    });

    [Theory, MemberData(nameof(Databases))]
    public Task A_counter_is_renamed_beside_its_increments_and_none_is_lost(int database) => RunAsync(database, (a, b, _) =>
    {
        long sum = 0;
        for (int round = 0; round < Rounds; round++)
        {
            string old = round % 2 == 0 ? "{t}old" : "old";
            a.Ask("incr {t}hits");
            b.Send($"rename {{t}}hits {old}", $"get {old}");
            a.Ask("incr {t}hits");
            a.Ask("incr {t}hits");
            b.Read().ShouldBe("+OK");
            sum += long.Parse(b.Read()[1..], CultureInfo.InvariantCulture);
        }

        a.Ask($"incrby {{t}}hits {sum}").ShouldBe($":{3 * Rounds}");
    });

    [Theory, MemberData(nameof(Databases))]
    public Task A_blocked_client_gets_the_element_before_a_later_pop(int database) => RunAsync(database, (a, b, c) =>
    {
        for (int round = 0; round < Rounds; round++)
        {
            a.Send(round % 2 == 0 ? "blpop q 0" : "blmove q taken left left 0");
            AwaitBlocked(c, 1);
            b.Ask($"rpush q {round}").ShouldBe(":1");
            b.Pipeline("llen q", "lpop q").ShouldBe([":0", "$-1"], $"round {round}");
            a.Read().ShouldEndWith($"${round}");
        }
    }, thirdNode: 0);

    [Theory, MemberData(nameof(Databases))]
    public Task Only_a_change_of_a_watched_key_aborts(int database) => RunAsync(database, (a, b, _) =>
    {
        for (int round = 0; round < Rounds; round++)
        {
            a.Pipeline("sadd s a", "watch s");
            b.Ask(round % 10 == 0 ? "srem s a" : "sadd s a");
            a.Pipeline("multi", "set done 1", "exec")[^1].ShouldBe(round % 10 == 0 ? "*-1" : "*1 +OK");
        }
    });

    [Theory, MemberData(nameof(Databases))]
    public Task A_transaction_takes_10000_commands_on_1000_keys(int database) => RunAsync(database, (a, b, _) =>
    {
        a.Pipeline(["multi", .. Enumerable.Range(0, 10_000).Select(at => $"incr n{at % 1000}"), "exec"])[^1]
            .ShouldBe($"*10000 {string.Join(' ', Enumerable.Range(0, 10_000).Select(at => $":{1 + (at / 1000)}"))}");
        b.Ask($"mget {string.Join(' ', Enumerable.Range(0, 1000).Select(at => $"n{at}"))}").Split(' ').Distinct().ShouldBe(["*1000", "$10"]);
        b.Ask($"del {string.Join(' ', Enumerable.Range(0, 10_001).Select(at => $"n{at}"))}").ShouldBe(":1000");
    });

    [Fact]
    public Task A_transaction_spans_databases_and_publishes_only_after_its_commit() => RunAsync(0, (a, b, c) =>
    {
        c.Ask("subscribe news");
        a.Pipeline("watch k", "set k 0", "multi", "publish news aborted", "exec")[^1].ShouldBe("*-1");

        a.Send("multi", "publish news done", "set k 1", "select 16", "set k 2", "exec");

        c.Read().ShouldEndWith("$done");
        b.Pipeline("get k", "select 16", "get k").ShouldBe(["$1", "+OK", "$2"]);
        Enumerable.Range(0, 6).Select(_ => a.Read()).ToArray()[^1].ShouldBe("*4 :1 +OK +OK +OK");
    });

    /// <summary>Returns when the client's node has so many blocked clients.</summary>
    internal static void AwaitBlocked(RawClient client, int count) => SpinWait
        .SpinUntil(() => client.Ask("info clients").Contains($"blocked_clients:{count}\r", StringComparison.Ordinal), Wait.Long).ShouldBeTrue();

    private Task RunAsync(int database, Action<RawClient, RawClient, RawClient> test, int thirdNode = 2) => shared.RunAsync(output, cluster =>
    {
        using RawClient a = Connect(0), b = Connect(1), c = Connect(thirdNode);
        test(a, b, c);
        return Task.CompletedTask;

        RawClient Connect(int node)
        {
            var client = new RawClient(cluster.Nodes[node].ClientPort());
            client.Ask($"select {database}").ShouldBe("+OK");
            return client;
        }
    });
}
