using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Strong;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Scripts, streams and channels behave as in one Redis, whichever nodes their clients use.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class AcrossNodesTests(ITestOutputHelper output, SharedCluster shared)
{
    [Fact]
    public Task A_script_of_one_node_runs_on_all_until_it_is_flushed() => RunAsync((first, second, third) =>
    {
        const string ShaOfOne = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
        string sha = first.Pipeline("script load 'return 2'", "eval 'return 1' 0")[0][1..];

        second.Pipeline($"evalsha {sha} 0", $"evalsha {ShaOfOne} 0").ShouldBe([":2", ":1"]);

        third.Ask("script flush").ShouldBe("+OK");
        first.Ask($"script exists {sha} {ShaOfOne}").ShouldBe("*2 :0 :0");
    });

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public Task Racing_scripts_on_undeclared_keys_count_once_each(int database) => RunAsync((first, second, third) =>
    {
        const string Increment = "eval \"for _, k in ipairs(ARGV) do redis.call('set', k, (redis.call('get', k) or 0) + 1) end return 1\" 0";
        (RawClient Client, string Keys)[] racers = [(first, "x y"), (second, "y x"), (third, "x y")];
        foreach ((RawClient client, string keys) in racers)
        {
            client.Ask($"select {database}");
            client.Send(Enumerable.Repeat($"{Increment} {keys}", 30));
        }

        racers.SelectMany(one => Enumerable.Range(0, 30).Select(_ => one.Client.Read())).ToArray().ShouldAllBe(reply => reply == ":1");
        first.Pipeline("mget x y", "wait 1 0").ShouldBe(["*2 $90 $90", ":1"]);
    });

    [Fact]
    public Task Stopped_scripts_change_nothing_and_other_clients_are_served() => shared.RunAsync(output, cluster =>
    {
        int port = cluster.Nodes[0].ClientPort();
        using RawClient endless = new(port), greedy = new(port), other = new(port);
        endless.Send("eval \"redis.call('set', 'endless', 1) while true do pcall(string.find, ('a'):rep(99), ('a*'):rep(30) .. 'b') end\" 0");
        greedy.Send("eval \"redis.call('set', 'greedy', 1) local t = {} while true do t[#t + 1] = ('x'):rep(1e4) end\" 0");

        other.Pipeline([.. Enumerable.Repeat("eval \"return redis.call('incr', 'served')\" 0", 20)])[^1].ShouldBe(":20");

        greedy.Read().ShouldContain("of memory");
        endless.Read().ShouldContain("ran for more than");
        other.Ask("del endless greedy").ShouldBe(":0");
        return Task.CompletedTask;
    });

    [Theory]
    [InlineData("xread block 0 streams none s 0 0", "1-1", "1-1")]
    [InlineData("xreadgroup group g c count 1 block 0 streams s >", "1-1", "1-2")]
    public Task Waiting_readers_all_get_an_entry_and_consumers_of_a_group_one_each(string read, string oneId, string otherId) =>
        shared.RunAsync(output, async cluster =>
        {
            int port = cluster.Nodes[0].ClientPort();
            using RawClient one = new(port), other = new(port), observer = new(port), writer = new(cluster.Nodes[1].ClientPort());
            writer.Pipeline("xgroup create s g $ mkstream", "xread block 1 streams s $").ShouldBe(["+OK", "*-1"]);
            one.Send(read);
            other.Send(read);
            await Wait.UntilAsync("both wait", () => observer.Ask("info clients").Contains("blocked_clients:2", StringComparison.Ordinal));

            writer.Pipeline($"xadd s {oneId} f v", $"xadd s {otherId} f v");

            new[] { one.Read(), other.Read() }.ShouldBe(new[] { oneId, otherId }.Select(id => $"*1 *2 $s *1 *2 ${id} *2 $f $v"), ignoreOrder: true);
        });

    [Fact]
    public Task Channels_have_the_subscribers_of_all_nodes() => RunAsync((first, second, third) =>
    {
        first.Pipeline("subscribe news", "psubscribe n*", "ssubscribe news")[2].ShouldBe("*3 $ssubscribe $news :1");
        second.Pipeline("subscribe news", "psubscribe n*");

        third.Pipeline("pubsub channels n*", "pubsub numsub news x", "pubsub numpat", "pubsub shardnumsub news", "spublish news 1")
            .ShouldBe(["*1 $news", "*4 $news :2 $x :0", ":1", "*2 $news :1", ":1"]);

        first.Read().ShouldBe("*3 $smessage $news $1");
        first.Ask("sunsubscribe").ShouldBe("*3 $sunsubscribe $news :0");
    });

    [Theory]
    [InlineData(7)]
    [InlineData(17)]
    public Task Each_expired_key_has_one_event(int database) => RunAsync((first, second, _) =>
    {
        string[] keys = [.. Enumerable.Range(0, 20).Select(number => number % 2 == 0 ? $"brief{number}" : $"{{t}}{number}")];
        first.Ask($"subscribe __keyevent@{database}__:expired");

        second.Pipeline([$"select {database}", "set {t}lasting 1", "set kept 1 px 900", "set kept 2", "sadd members 1", "pexpire members 900", .. keys.Select(key => $"set {key} 1 px 900")]);

        second.Ask("set last 1 px 3000");

        Enumerable.Range(0, 99).Select(_ => first.Read().Split('$')[^1]).TakeWhile(key => key != "last").ToArray()
            .ShouldBe([.. keys, "members"], ignoreOrder: true);
    });

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 2000)]
    [InlineData(16, 1)]
    [InlineData(16, 2000)]
    public Task A_cached_hash_is_invalidated_until_it_has_no_expired_field(int database, int fields) => RunAsync((first, second, _) =>
    {
        string lasting = string.Join(' ', Enumerable.Range(0, fields).Select(field => $"{field} v"));
        second.Pipeline($"select {database}", $"hset h a 1 b 2 {lasting}", "hpexpire h 1500 fields 1 a", "hpexpire h 4500 fields 1 b");
        first.Pipeline($"select {database}", "hello 3", "client tracking on");

        // It asks again only after an invalidation, as a cache does. Further invalidations may come before the reply.
        first.Send("hlen h");
        for (string reply; (reply = first.Read()) != $":{fields}";)
        {
            if (reply[0] == '>')
                first.Send("hlen h");
        }
    });

    [Theory]
    [InlineData("client unblock ID", "*-1")]
    [InlineData("client unblock ID error", "-UNBLOCKED")]
    [InlineData("set s text", "-WRONGTYPE")]
    public Task A_wait_ends_without_an_element(string command, string reply) => shared.RunAsync(output, cluster =>
    {
        using RawClient waiter = new(cluster.Nodes[0].ClientPort()), other = new(cluster.Nodes[0].ClientPort());
        string id = waiter.Pipeline("xgroup create s g 0 mkstream", "client id")[1][1..];
        waiter.Send("xreadgroup group g c block 0 streams s >");
        AtomicCommandTests.AwaitBlocked(other, 1);

        other.Ask(command.Replace("ID", id, StringComparison.Ordinal));

        waiter.Read().ShouldStartWith(reply);
        other.Ask($"client unblock {id}").ShouldBe(":0");
        return Task.CompletedTask;
    });

    [Fact]
    public Task A_script_empties_its_database_and_lists_its_own_writes() => RunAsync((first, second, _) =>
    {
        first.Ask("set old 1");

        first.Ask("""eval "redis.call('flushdb') redis.call('set', 'new', 1) return redis.call('keys', '*')" 0""").ShouldBe("*1 $new");

        second.Ask("mget old new").ShouldBe("*2 $-1 $1");
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_waiting_XREAD_outlasts_a_value_of_another_type_with_any_N() => ProcessCluster.RunAsync(
        output, RedisCluster.Shape with { Settings = ["--Buckets:db0:N=2", "--Buckets:db0:WithoutMajority=accept"] }, async cluster =>
    {
        (await cluster.ConnectVotersAsync()).Dispose();
        await cluster.WaitForPrimariesAsync();
        string status = await cluster.RunToolAsync(0, "status");
        status.ShouldContain("In the bucket db0, SET, DEL and the commands that merge run without a majority");
        status.ShouldNotContain("until all founders have met");
        using RawClient waiter = new(cluster.Nodes[0].ClientPort()), writer = new(cluster.Nodes[0].ClientPort());
        OutlastOtherType(waiter, writer);
        Array.ForEach([waiter, writer], client => client.Ask("select 1"));
        OutlastOtherType(waiter, writer);
    });

    [Fact]
    public Task A_strong_hash_is_not_listed_once_its_last_field_has_expired() => shared.RunAsync(output, async cluster =>
    {
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        client.Pipeline("select 16", "hset kept b 1");
        Array.ForEach(["h", "{tag}h", "kept"], key => client.Pipeline($"hset {key} a 1", $"hpexpire {key} 200 fields 1 a"));

        await Wait.UntilAsync("the last field has expired", () => client.Ask("hlen kept") == ":1");

        client.Pipeline("keys *", "dbsize", "keys *").ShouldBe(["*1 $kept", ":1", "*1 $kept"]);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task SORT_looks_up_more_keys_than_one_round_takes() => RunAsync((first, _, _) =>
    {
        first.Ask(RawClient.Resp(["rpush", "w_l", "l", .. Enumerable.Range(0, 10_000).Select(number => $"{number}")]));
        first.Pipeline("set w_9000 -2", "set w_17 -1", "sadd w_5 other");

        first.Pipeline("sort w_l by w_* limit 0 2", "sort w_l by w_* get w_* store out", "lrange out 0 1")
            .ShouldBe(["*2 $9000 $17", ":10001", "*2 $-2 $-1"]);
    });

    // The reader has no new entry, so it ends by its timeout.
    private static void OutlastOtherType(RawClient waiter, RawClient writer)
    {
        writer.Ask("xadd s 1 f v");
        waiter.Send("xread block 2000 streams s $");
        AtomicCommandTests.AwaitBlocked(writer, 1);
        writer.Ask("set s text");
        waiter.Read().ShouldBe("*-1");
    }

    private Task RunAsync(Action<RawClient, RawClient, RawClient> test) => shared.RunAsync(output, cluster =>
    {
        using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort()), third = new(cluster.Nodes[2].ClientPort());
        test(first, second, third);
        return Task.CompletedTask;
    });
}
