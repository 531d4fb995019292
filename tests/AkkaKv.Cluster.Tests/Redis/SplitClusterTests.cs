using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>While the network is split, a reply is right or a refusal.</summary>
public sealed class SplitClusterTests(ITestOutputHelper output)
{
    private const int Keys = 30;
    private const string Refused = "-TRYAGAIN";

    private static readonly string[] Accounts = [.. Enumerable.Range(0, 8).Select(at => $"account{at}")];

    // Database 0 has no setting, so it refuses, and database 1 accepts.
    [Fact]
    public Task Each_key_is_served_only_on_the_side_of_its_majority() => RunAsync(
        nodes: 5, ["--Buckets:db1:WithoutMajority=accept"], async (cluster, mesh) =>
        {
            NodeProcess[] sides = [cluster.Nodes[0], cluster.Nodes[2]];
            await ForEachKeyAsync(key => Wait.UntilAsync("the cluster serves", () => Ask(sides[0], "select 1", $"set old{key} v") == "+OK"));
            await SplitAsync(cluster, mesh, 2);

            int[] serving = new int[Keys];
            await ForEachKeyAsync(async key => serving[key] = await CheckOneKeyAsync(sides, $"k{key}"));
            serving.Distinct().Order().ShouldBe([0, 1]);
            var outcomes = new (string Pair, string Names)[Keys];
            await ForEachKeyAsync(key => Task.FromResult(outcomes[key] = ChangeTwoKeys(sides, key)));
            string shared = KvHttp.PathOf("db0", $"k{Array.IndexOf(serving, 0)}");
            (await sides[0].Http.PutAsync(shared, "2")).Status.ShouldBe(204);
            (await sides[1].Http.PutAsync(shared, "lost")).Status.ShouldBe(503);

            mesh.Heal();
            await cluster.WaitWholeAsync();
            (await sides[0].Http.GetAsync(shared + "?r=3")).Texts.ShouldBe(["2"]);
            await ForEachKeyAsync(async key =>
            {
                (await AnswerAsync(sides[0], "select 1", $"mget x{key} y{key}")).ShouldBe(outcomes[key].Pair);
                (await AnswerAsync(sides[0], "select 1", $"mget old{key} new{key}")).ShouldBe(outcomes[key].Names);
                (await AnswerAsync(sides[1 - serving[key]], $"get k{key}")).ShouldBe("$2");
            });
            outcomes.Select(one => one.Names).Distinct().Count().ShouldBe(2);
        });

    [Fact]
    public Task Conditions_hold_in_a_split_and_plain_puts_succeed_on_both_sides() => RunAsync(nodes: 5, [], async (cluster, mesh) =>
    {
        NodeProcess[] sides = [cluster.Nodes[0], cluster.Nodes[2]];
        using AkkaKvClient two = cluster.Connect(sides[0]), three = cluster.Connect(sides[1]);
        AkkaKvClient[] clients = [two, three];
        await ForEachKeyAsync(key => two.Bucket<int>("counts").PutAsync($"{key}", 5).AsTask());
        await SplitAsync(cluster, mesh, 2);

        (int[] winners, int[] increments, bool[] isShared) = (new int[Keys], new int[Keys], new bool[Keys]);
        await ForEachKeyAsync(async key =>
        {
            string name = KvHttp.PathOf("names", $"{key}", "?timeout=20s");
            int[] statuses = await Task.WhenAll(sides.Select(async side => (await side.Http.PutIfAbsentAsync(name, side.Name)).Status));
            statuses.ShouldBe([204, 503], ignoreOrder: true);
            winners[key] = Array.IndexOf(statuses, 204);
            increments[key] = (await Task.WhenAll(clients.Concat(clients).Select(client => TryIncrementAsync(client, $"{key}")))).Count(done => done);

            // A put needs one owner on its side.
            var plain = EntryKey.FromText("plain", $"{key}");
            int near = (await two.Diagnostics.PlacementAsync(plain)).Value.Owners.Count(owner => cluster.Nodes.Take(2).Any(node => node.Name == owner.Name));
            isShared[key] = near > 0;
            foreach (NodeProcess side in isShared[key] ? sides : [])
                (await side.Http.PutAsync(KvHttp.PathOf("plain", $"{key}"), side.Name)).Status.ShouldBe(204);
        });

        mesh.Heal();
        await cluster.WaitWholeAsync();
        output.WriteLine($"names of the two nodes: {winners.Count(side => side == 0)}; increments: {increments.Sum()}; plain keys: {isShared.Count(one => one)}");
        winners.Distinct().Order().ShouldBe([0, 1]);
        increments.ShouldAllBe(count => count == 2);
        isShared.Count(one => one).ShouldBeGreaterThan(Keys / 2);
        await ForEachKeyAsync(async key =>
        {
            (await sides[0].Http.GetAsync(KvHttp.PathOf("names", $"{key}", "?r=3"))).Texts.ShouldBe([sides[winners[key]].Name]);
            (await sides[0].Http.GetAsync(KvHttp.PathOf("counts", $"{key}", "?r=3"))).Texts.ShouldBe(["7"]);
            if (isShared[key])
                (await sides[0].Http.GetAsync(KvHttp.PathOf("plain", $"{key}", "?r=3"))).Texts.ShouldBe([sides[0].Name, sides[1].Name], ignoreOrder: true);
        });
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task An_isolated_node_runs_only_simple_commands_and_only_where_the_user_chose_that() => RunAsync(
        nodes: 3, ["--Buckets:db1:R=1", "--Buckets:db2:R=1", "--Buckets:db2:W=1"], async (cluster, mesh) =>
        {
            NodeProcess lone = cluster.Nodes[0];
            await AnswerAsync(lone, $"mset {string.Join(" 1000 ", Accounts)} 1000");
            (await AnswerAsync(lone, "kv.quorum 1 3", "select 1", "mset a 0 b 0")).ShouldBe("+OK");
            Ask(lone, "select 1", "multi", "incr c", "incr d", "exec").ShouldBe("*2 :1 :1");
            Ask(lone, "sadd s a b", "sadd t b c", "sinter s t").ShouldBe("*1 $b");

            await CheckTotalsAsync(cluster, () => SplitAsync(cluster, mesh, 1));

            using var client = new RawClient(lone.ClientPort());
            client.Pipeline("select 1", "get a").ShouldBe(["+OK", "$0"]);
            client.Pipeline("mget a b", "mset a 1 b 1", "del a b", "append a x").ShouldAllBe(reply => KindOf(reply) == Refused);
            client.Pipeline("select 2", "set a 1", "incr n", "get a").ShouldBe(["+OK", "+OK", ":1", "$1"]);
            client.Pipeline("mset a 2 b 2", "append a x", "rename a c", "eval \"return redis.call('incr', 'n')\" 0")
                .ShouldAllBe(reply => KindOf(reply) == Refused);
        });

    private static async Task<bool> TryIncrementAsync(AkkaKvClient client, string key)
    {
        try
        {
            await client.Bucket<int>("counts").UpdateAsync(key, count => count + 1);
            return true;
        }
        catch (AkkaKvUnavailableException)
        {
            return false;
        }
    }

    /// <returns>The side that serves the key.</returns>
    private static async Task<int> CheckOneKeyAsync(NodeProcess[] sides, string key)
    {
        int side = -1;
        await Wait.UntilAsync($"a side serves {key}", () => (side = Array.FindIndex(sides, one => Ask(one, $"get {key}") == "$-1")) >= 0);
        using RawClient majority = new(sides[side].ClientPort()), minority = new(sides[1 - side].ClientPort());
        (string Command, string Reply)[] steps =
        [
            ("set # v nx", "+OK"), ("get #", "$v"), ("setrange # 99999 v", ":100000"), ("get #", $"$v{new string('\0', 99_998)}v"),
            ("set # b", "+OK"), ("del #", ":1"), ("exists #", ":0"), ("set # 1", "+OK"), ("incr #", ":2"),
        ];
        foreach ((string command, string reply) in steps)
        {
            string line = command.Replace("#", key, StringComparison.Ordinal);
            KindOf(minority.Ask(line)).ShouldBe(Refused, line);
            majority.Ask(line).ShouldBe(reply, line);
        }

        // Its bucket has other owners for this name.
        using RawClient two = new(sides[0].ClientPort(RedisCluster.MemcachedListen)), three = new(sides[1].ClientPort(RedisCluster.MemcachedListen));
        foreach ((string line, string reply) in ((string, string)[])[($"get {key}", "END"), ($"set {key} 0 0 1\r\nv", "STORED")])
            new[] { KindOf(two.Ask(line)), KindOf(three.Ask(line)) }.ShouldBe([reply, "SERVER_ERROR"], ignoreOrder: true);
        return side;
    }

    /// <returns>The replies that MGET must give afterwards.</returns>
    private static (string Pair, string Names) ChangeTwoKeys(NodeProcess[] sides, int key)
    {
        using RawClient two = new(sides[0].ClientPort()), three = new(sides[1].ClientPort());

        // A refusal takes two timeouts, so both sides wait at the same time.
        two.Send("select 1", $"mset x{key} a y{key} a");
        string[] ofThree = three.Pipeline("select 1", $"mset x{key} b y{key} b", $"rename old{key} new{key}");
        two.Read().ShouldBe("+OK");
        string[] replies = [KindOf(two.Read()), .. ofThree[1..].Select(KindOf)];
        replies.ShouldBeSubsetOf(["+OK", Refused]);
        replies[..2].ShouldContain(Refused);
        string value = replies[0] != Refused ? "$a" : replies[1] != Refused ? "$b" : "$-1";
        return ($"*2 {value} {value}", replies[2] == Refused ? "*2 $v $-1" : "*2 $-1 $v");
    }

    private static async Task CheckTotalsAsync(ProcessCluster cluster, Func<Task> isolate)
    {
        (int payments, int reads) = (0, 0);
        Task reader = OnThreadAsync(() =>
        {
            using var client = new RawClient(cluster.Nodes[0].ClientPort());
            for (; client.Ask($"mget {string.Join(' ', Accounts)}") is var reply && KindOf(reply) != Refused; reads++)
                reply.Split(" $")[1..].Sum(text => int.Parse(text, CultureInfo.InvariantCulture)).ShouldBe(8000, reply);
            return Task.CompletedTask;
        });
        Task payer = OnThreadAsync(() =>
        {
            using var client = new RawClient(cluster.Nodes[1].ClientPort());
            for (; !reader.IsCompleted; payments++)
                client.Pipeline("multi", $"decrby {Accounts[payments % 8]} 7", $"incrby {Accounts[payments % 7]} 7", "exec");
            return Task.CompletedTask;
        });
        await Wait.UntilAsync("both clients work", () => reader.IsCompleted || Math.Min(Volatile.Read(ref payments), Volatile.Read(ref reads)) > 20);
        await isolate();
        await Task.WhenAll(reader, payer).WaitAsync(Wait.Long);
        reads.ShouldBeGreaterThan(20);
    }

    private static string KindOf(string reply) => reply.Split(' ')[0];

    private static string Ask(NodeProcess node, params string[] commands)
    {
        using var client = new RawClient(node.ClientPort());
        return client.Pipeline(commands)[^1];
    }

    private static Task<string> AnswerAsync(NodeProcess node, params string[] commands) =>
        Wait.ForAsync($"{node.Name} answers {commands[^1]}", () => Task.FromResult(Ask(node, commands) is [not '-', ..] reply ? reply : null));

    private static Task OnThreadAsync(Func<Task> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    private static Task ForEachKeyAsync(Func<int, Task> work) => Task.WhenAll(Enumerable.Range(0, Keys).Select(key => OnThreadAsync(() => work(key))));

    private static Task SplitAsync(ProcessCluster cluster, PeerMesh mesh, int first)
    {
        mesh.Partition([.. cluster.Nodes.Take(first)], [.. cluster.Nodes.Skip(first)]);
        return Task.WhenAll(cluster.Nodes.Select((node, at) => ProcessCluster.WaitReachableAsync(node, at < first ? first : cluster.Nodes.Count - first)));
    }

    private async Task RunAsync(int nodes, string[] settings, Func<ProcessCluster, PeerMesh, Task> test)
    {
        await using var mesh = new PeerMesh();
        ClusterShape shape = RedisCluster.Listening(RedisCluster.MemcachedListen, RedisCluster.RedisListen);
        shape = shape with
        {
            Nodes = nodes,
            HasLongTimeout = true,
            MemberFor = mesh.MemberFor,
            Settings = [.. shape.Settings, "--Cluster:Partitions=64", .. settings],
        };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            // A new directory votes only when it has heard all other owners.
            foreach (NodeProcess node in cluster.Nodes)
            {
                using AkkaKvClient client = cluster.Connect(node);
                await Wait.UntilAsync($"{node.Name} has caught up", async () => (await client.Diagnostics.HealthAsync()).Value.Warnings is []);
            }

            await test(cluster, mesh);
        });
    }
}
