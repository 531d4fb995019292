using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Faults;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

[Collection(nameof(SharedCluster))]
public sealed class RedisClusterTests(ITestOutputHelper output, SharedCluster shared)
{
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Increments_through_different_nodes_are_atomic_with_and_without_a_dead_node() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape, cluster => cluster.AcrossKillAsync(async phase =>
        {
            string[] commands = [.. Enumerable.Range(0, 200).Select(number => $"incr {phase}-{number / 20}")];
            string[][] replies = await Task.WhenAll(Enumerable.Range(0, 6).Select(number => Task.Run(() =>
            {
                using var client = new RawClient(cluster.Nodes[number % (phase == "killed" ? 2 : 3)].ClientPort());
                return client.Pipeline(commands);
            })));

            foreach (var key in replies.SelectMany(commands.Zip).GroupBy(pair => pair.First, pair => pair.Second))
                key.ShouldBe(Enumerable.Range(1, 120).Select(count => $":{count}"), ignoreOrder: true);
        }));

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_node_that_hangs_fails_only_pending_commands_and_loses_no_acknowledged_one() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
        {
            using var client = new RawClient(cluster.Nodes[0].ClientPort());
            string[] keys = [.. Enumerable.Range(0, 30).Select(number => $"key-{number}")];
            client.Pipeline([.. keys.Select(key => $"set {key} first")]).ShouldAllBe(reply => reply == "+OK");
            cluster.Nodes[2].Life.Signal(Signals.Stop);
            await Wait.UntilAsync("the node is paused", () => Signals.IsStopped(cluster.Nodes[2].Life.Id));
            string[] replies = client.Pipeline([.. keys.Select(key => $"set {key} old")]);
            await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 2);
            foreach ((string key, string reply) in keys.Zip(replies))
            {
                $"{reply.Split(' ')[0]} {client.Ask($"get {key}")}"
                    .ShouldBeOneOf("+OK $old", "-TRYAGAIN $first", "-INDETERMINATE $first", "-INDETERMINATE $old");
            }

            client.Pipeline([.. keys.Select(key => $"set {key} new")]).ShouldAllBe(reply => reply == "+OK");

            cluster.Nodes[2].Life.Signal(Signals.Continue);
            await cluster.WaitWholeAsync();
            client.Ask("kv.quorum 3 3 strict").ShouldBe("+OK");
            client.Pipeline([.. keys.Select(key => $"get {key}")]).ShouldAllBe(reply => reply == "$new");
        });

    [Fact]
    public Task Siblings_channels_and_scans_work_across_nodes() => shared.RunAsync(output, async cluster =>
    {
        using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort());
        await cluster.Nodes[2].Http.PutAsync(KvHttp.PathOf("db0", "cart"), "milk");
        first.Ask("kv.set cart bread");
        first.Ask("get cart").ShouldBe(second.Ask("get cart"));
        string[] read = second.Ask("kv.get cart").Split(' ');
        read[5..].ShouldBe(["$milk", "$bread"], ignoreOrder: true);
        first.Ask($"kv.set cart both context {read[2][1..]}").ShouldEndWith("$siblings :1");
        (await cluster.Nodes[2].Http.GetAsync(KvHttp.PathOf("db0", "cart"))).Texts.ShouldBe(["both"]);

        foreach (string command in (string[])["del counter", "set counter plain xx"])
        {
            await cluster.Nodes[2].Http.PutAsync("/kv/db0/counter?merge=json", """{"$flag":true}"""u8.ToArray(), "application/json", null);
            first.Ask("get counter").ShouldStartWith("-WRONGTYPE");
            first.Pipeline("expire counter 900", "persist counter", "ttl counter").ShouldBe([":1", ":1", ":-1"]);
            first.Pipeline("type counter", command).ShouldBe(["+structure", command == "del counter" ? ":1" : "+OK"]);
        }

        second.Ask("get counter").ShouldBe("$plain");
        second.Ask("del counter").ShouldBe(":1");
        second.Ask("subscribe news").ShouldBe("*3 $subscribe $news :1");
        first.Pipeline("publish news 1", "publish other 2", "publish news 3").ShouldBe([":1", ":0", ":1"]);
        (second.Read(), second.Read()).ShouldBe(("*3 $message $news $1", "*3 $message $news $3"));
        second.Ask("get cart").ShouldStartWith("-ERR Can't execute 'get'");
        second.Ask("reset").ShouldBe("+RESET");

        first.Ask("watch cart");
        second.Ask("append cart !");
        first.Pipeline("multi", "del cart", "exec")[2].ShouldBe("*-1");
        first.Ask("scan 0 match c* type string count 100").ShouldBe("*2 $0 *1 $cart");
        first.Pipeline("multi", "del cart", "del other", "exec")[3].ShouldBe("*2 :1 :0");
        first.Ask("setrange cart 16777216 x").ShouldContain("Limits:ValueBytesMax");
        first.Ask("kv.quorum 4 1").ShouldStartWith("-ERR");
        first.Ask("fcall f 0").ShouldContain("has no functions");
        first.Ask("set brief 1 px 1").ShouldBe("+OK");
        await Wait.UntilAsync("the key has expired", () => second.Ask("exists brief") == ":0");
        await Wait.UntilAsync("the node has a worker number", () => first.Ask("id.next 2").StartsWith("*2 $", StringComparison.Ordinal));

        first.Ask("*1\r\n$999999999").ShouldStartWith("-ERR Protocol error: invalid bulk length");
        Should.Throw<IOException>(first.Read);
        second.Ask("POST / HTTP/1.1\r\nflushall");
        Should.Throw<IOException>(second.Read);
    });

    // With four nodes some primaries forward the write. A copy with a smaller N is on the first owners only.
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_SET_also_replaces_a_value_that_its_coordinator_has_missed() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape with { Nodes = 4 }, async cluster =>
        {
            string[] keys = [.. Enumerable.Range(0, 80).Select(number => $"key-{number}")];
            using var client = new RawClient(cluster.Nodes[0].ClientPort());
            using var api = AkkaKvClient.Connect(cluster.Nodes[1].Url);
            var copy = new PutRequest("missed"u8.ToArray()) { WrittenAt = DateTimeOffset.UtcNow };
            foreach ((int number, string key) in keys.Index())
            {
                (string quorum, int n) = number % 2 == 0 ? ("3 2", 1) : ("1 3", 2);
                (await api.PutAsync(EntryKey.FromText("db0", key), copy, new(n, R: 1, W: n))).Error.ShouldBeNull();
                client.Pipeline($"kv.quorum {quorum} strict", $"set {key} new ex 1000").ShouldBe(["+OK", "+OK"]);
            }

            client.Ask("kv.quorum 3 2 strict").ShouldBe("+OK");
            client.Pipeline([.. keys.Select(key => $"kv.get {key}")]).ShouldAllBe(reply => reply.EndsWith(" *1 $new", StringComparison.Ordinal));
            client.Pipeline("set key-0 refused ex 0", "append key-0 !", "set key-0 past pxat 1", "exists key-0")[1..].ShouldBe([":4", "+OK", ":0"]);
        });

    [Fact]
    public Task Commands_about_clients_and_the_server_reply_as_Redis_documents() =>
        shared.RunAsync(output, cluster =>
        {
            using RawClient client = new(cluster.Nodes[0].ClientPort()), other = new(cluster.Nodes[0].ClientPort());
            client.Send("client reply off", "set quiet 1", "client reply on", "client reply skip", "incr quiet", "incr quiet");
            (client.Read(), client.Read()).ShouldBe(("+OK", ":3"));
            client.Ask("command getkeys mset a 1 b 2").ShouldBe("*2 $a $b");
            client.Pipeline("object refcount quiet", "object encoding absent", "memory usage absent").ShouldBe([":1", "$-1", "$-1"]);
            client.Ask("memory usage quiet").ShouldMatch("^:[1-9]");
            client.Ask("time").ShouldMatch(@"^\*2 \$\d{10} \$\d{1,6}$");
            client.Ask("auth secret").ShouldStartWith("-ERR AUTH <password> called without any password configured");
            client.Pipeline("select 15", "set last 1", "flushall", "dbsize", "select 0", "get quiet")[2..].ShouldBe(["+OK", ":0", "+OK", "$-1"]);

            client.Ask($"client kill id {other.Ask("client id")[1..]}").ShouldBe(":1");
            Should.Throw<IOException>(other.Read);
            client.Ask("client kill 127.0.0.1:1").ShouldBe("-ERR No such client");

            client.Pipeline("client getname", "client setname me", "client getname", "client setinfo lib-name raw", "client no-evict on", "client no-touch on")
                .ShouldBe(["$-1", "+OK", "$me", "+OK", "+OK", "+OK"]);
            client.Ask("client info").ShouldMatch(" name=me .* lib-name=raw ");
            client.Ask("command count")[1..].ShouldBe(client.Ask("command list").Split(' ')[0][1..]);
            client.Ask("command info get unknown").ShouldMatch(@"^\*2 \*10 \$get :2 \*1 \+readonly :1 :1 :1 .* \$-1$");
            client.Ask("command docs get").ShouldStartWith("*2 $get *4 $summary ");
            client.Pipeline("set text v", "object encoding text", "config get databases")[1..].ShouldBe(["$raw", "*2 $databases $32"]);
            client.Ask("config set slowlog-log-slower-than 0").ShouldBe("+OK");
            client.Ask("slowlog len").ShouldMatch("^:[1-9]");
            client.Pipeline("config set slowlog-log-slower-than -1", "slowlog reset", "slowlog len")[1..].ShouldBe(["+OK", ":0"]);
            client.Pipeline("subscribe news", "unsubscribe news", "publish news late")
                .ShouldBe(["*3 $subscribe $news :1", "*3 $unsubscribe $news :0", ":0"]);
            using var subscriber = new RawClient(cluster.Nodes[0].ClientPort());
            subscriber.Pipeline("hello 3", "subscribe a", "psubscribe b*", "client info")[^1].ShouldContain(" sub=1 psub=1 ");
            SendOddArguments(client);
            return Task.CompletedTask;
        });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_node_at_its_limit_replies_busy_without_waiting_and_serves_again_afterwards() => ProcessCluster.RunAsync(
        output,
        RedisCluster.Shape with { Settings = ["--Limits:RequestsInFlightMax=1", "--Limits:RequestTimeoutMillis=15000"] },
        async cluster =>
        {
            using RawClient waiting = new(cluster.Nodes[0].ClientPort()), other = new(cluster.Nodes[0].ClientPort());
            waiting.Pipeline("set key value", "kv.quorum 3 3 strict").ShouldBe(["+OK", "+OK"]);
            cluster.Nodes[2].Life.Signal(Signals.Stop);
            await Wait.UntilAsync("the node is paused", () => Signals.IsStopped(cluster.Nodes[2].Life.Id));

            // The read waits for the paused owner in the node's only place.
            waiting.Send("get key");
            await Wait.UntilAsync("the read has begun", () => other.Ask("info stats").Contains("requests_in_flight:1", StringComparison.Ordinal));
            foreach (string command in new[] { "set key other", "kv.get key", "kv.set key other", "id.next", "lcs key key", "watch key" })
                other.Ask(command).ShouldMatch("^-BUSY .*Limits:RequestsInFlightMax", command);
            other.Ask("ping").ShouldBe("+PONG");

            cluster.Nodes[2].Life.Signal(Signals.Continue);
            waiting.Read();
            other.Ask("get key").ShouldBe("$value");
        });

    [Theory]
    [InlineData(256, 60)]
    [InlineData(1024, 80)]
    [Trait(Tier.Name, Tier.Full)]
    public Task Clients_that_never_read_neither_end_a_small_node_nor_keep_others_out(int openFiles, int readers) => ProcessCluster.RunAsync(
        output, RedisCluster.Shape with { Wrapper = SmallNodeTests.ShapeOf(openFiles).Wrapper }, async cluster =>
        {
            using var client = new RawClient(cluster.Nodes[0].ClientPort());
            client.Ask("setrange large 999999 x").ShouldBe(":1000000");
            RawClient[] slow = [.. Enumerable.Range(0, readers + 20).Select(_ => new RawClient(cluster.Nodes[0].ClientPort()))];
            Array.ForEach(slow[..(readers / 2)], each => each.Send(Enumerable.Repeat("get large", 100)));
            Array.ForEach(slow[(readers / 2)..readers], each => each.Send(Enumerable.Repeat("mget large large large large large large large large", 20)));
            string[] unfinished = ["multi", .. Enumerable.Repeat($"append key {new string('x', 60_000)}", 50)];

            // Each has 3 MB, and all open transactions together get about a tenth of the heap.
            slow[readers..].Count(each => Array.TrueForAll(each.Pipeline(unfinished), reply => reply[0] == '+')).ShouldBeInRange(1, 12);

            await SmallNodeTests.ServesOperatorsAsync(cluster.Nodes[0]);
            await Wait.UntilAsync("small writes succeed", () => client.Ask("incr small") is [':', _, _, _]);
            Array.ForEach(slow, each => each.Dispose());
            await Wait.UntilAsync(
                "a pipeline of large values is served",
                () => client.Pipeline([.. Enumerable.Repeat("get large", 20)]).All(reply => reply.Length == 1_000_001));
            cluster.Nodes.ShouldAllBe(node => !node.Life.HasExited && !node.Text.Contains("OutOfMemory", StringComparison.Ordinal));
        });

    // A fault in a command would close the connection.
    private static void SendOddArguments(RawClient client)
    {
        string[] names = ("scan,keys,copy,rename,lcs,msetnx,select,info,command,command info,command getkeys,config get,config set,slowlog get,"
            + "client setinfo,client list,cluster keyslot,object,memory usage,publish,kv.get,kv.set,kv.quorum,id.next").Split(',');
        string[] arguments = "'' 0 1 -1 7 2147483648 9223372036854775807 -9223372036854775808 text * [ match count type db idx context get \"\\xff\"".Split(' ');
        var random = new Random(1);
        for (int round = 0; round < 3000; round++)
            client.Ask(string.Join(' ', random.GetItems(arguments, random.Next(5)).Prepend(random.GetItems(names, 1)[0])));
        client.Ask("ping").ShouldBe("+PONG");
    }
}
