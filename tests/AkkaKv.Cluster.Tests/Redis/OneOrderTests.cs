using System.Text;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Tests;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>What clients gain when one log orders all writes of a group.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class OneOrderTests(ITestOutputHelper output)
{
    private const int ScannedKeys = 15_000;

    private static ClusterShape Shape => ReplicatedLogTests.Shape;

    [Fact]
    public Task KEYS_and_DBSIZE_show_no_part_of_a_transaction_in_one_group() => ListDuringRenamesAsync(nodes: 3);

    [Fact]
    public Task KEYS_and_DBSIZE_show_no_part_of_a_transaction_in_several_groups() => ListDuringRenamesAsync(nodes: 5);

    [Fact]
    public Task A_script_that_scans_and_deletes_15000_keys_runs_once() => RunAsync(Shape, async cluster =>
    {
        string[] deletes = ["redis.call('del', key) count = count + 1", "count = count + redis.call('del', key)"];
        foreach ((NodeProcess node, string delete) in deletes.SelectMany(delete => cluster.Nodes.Select(node => (node, delete))))
        {
            using var client = new RawClient(node.ClientPort());
            foreach (int[] numbers in Enumerable.Range(0, ScannedKeys).Chunk(1000))
                client.Ask($"mset kept 1 {string.Join(' ', numbers.Select(static number => $"wp:{number} 1"))}").ShouldBe("+OK");
            string script = "local cursor, count = '0', 0 repeat local page = redis.call('scan', cursor, 'match', 'wp:*') cursor = page[1] "
                + $"for _, key in ipairs(page[2]) do {delete} end until cursor == '0' return count";
            (long aborted, long began) = (await SumAsync(cluster.Nodes, "aborted"), TimeProvider.System.GetTimestamp());

            client.Ask(RawClient.Resp("eval", script, "0")).ShouldBe($":{ScannedKeys}");

            output.WriteLine($"{node.Name}, {delete}: {TimeProvider.System.GetElapsedTime(began).TotalSeconds:F2} s");
            (await SumAsync(cluster.Nodes, "aborted")).ShouldBe(aborted);
            client.Ask("keys *").ShouldBe("*1 $kept");
        }
    });

    [FactExcept(Systems.Windows, "It limits the heap with env.")]
    public Task A_transaction_of_250_MiB_commits_with_the_heap_of_4_GiB_containers() => RunAsync(
        RedisCluster.Shape with { Settings = [], Wrapper = static (_, _) => ["env", "DOTNET_GCHeapHardLimit=0xC0000000"] },
        cluster =>
        {
            using RawClient writer = new(cluster.Nodes[1].ClientPort()), reader = new(cluster.Nodes[2].ClientPort());
            string[] keys = [.. Enumerable.Range(0, 250).Select(static number => $"k{number}")];
            writer.Ask("multi").ShouldBe("+OK");
            Array.ForEach(keys, key => writer.Ask(RawClient.Resp("set", key, new string('v', 1 << 20))).ShouldBe("+QUEUED"));

            writer.Ask("exec").ShouldBe($"*250 {string.Join(' ', keys.Select(static _ => "+OK"))}");

            reader.Pipeline("dbsize", "strlen k0", "strlen k249").ShouldBe([":250", ":1048576", ":1048576"]);
            return Task.CompletedTask;
        });

    // Such a transaction takes one round trip to the leader, and one from there to a follower.
    [Fact]
    public Task A_transaction_that_needs_replies_runs_at_its_leader() => RunAsync(Shape, async cluster =>
    {
        string[][] transactions =
        [
            ["rename {t}a {t}b"], ["copy {t}b {t}a"], ["msetnx {t}c 1 {t}d 1"], ["lmove {t}q {t}r left left"],
            ["""eval "return redis.call('incrby', KEYS[1], redis.call('get', '{t}b'))" 1 {t}a"""], ["multi", "incr {t}a", "exec"],
        ];
        foreach (int database in new[] { 0, 16 })
        {
            using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort());
            using RawClient third = new(cluster.Nodes[2].ClientPort());
            RawClient[] clients = [first, second, third];
            foreach ((int at, RawClient client) in clients.Index())
                client.Pipeline($"select {database}", $"set {{t}}a{at} 1", $"rpush {{t}}q{at} x").ShouldBe(["+OK", "+OK", ":1"]);
            foreach (string[] commands in transactions)
            {
                // A watch makes an EXEC on one key depend on a reply.
                foreach ((int at, RawClient client) in clients.Index().Where(_ => commands is ["multi", ..]))
                    client.Ask($"watch {{t}}a{at}").ShouldBe("+OK");
                long[] before = await CommitsAsync(cluster);

                foreach ((int at, RawClient client) in clients.Index())
                    client.Pipeline([.. commands.Select(line => Numbered(line, at))])[^1].ShouldMatch(@"^(\+OK|:[12]|\$x|\*1 :3)$");

                (await CommitsAsync(cluster)).Zip(before, static (after, start) => after - start).Order().ToArray()
                    .ShouldBe(new long[] { 0, 0, 3 }, commands[0]);
            }
        }

        static string Numbered(string line, int at) => "abcdqr".Aggregate(line, (text, key) => text.Replace($"{{t}}{key}", $"{{t}}{key}{at}"));
    });

    [Fact]
    public Task Reads_put_no_event_into_a_history_while_a_node_is_down() => RunAsync(Shape, async cluster =>
    {
        string[] keys = [.. Enumerable.Range(0, 2000).Select(static number => $"k{number}")];
        using (AkkaKvClient all = cluster.Connect(cluster.Nodes))
        {
            await Wait.UntilAsync("all members know the history", async () =>
                (await all.Buckets.ConfigureAsync("db0", new() { History = TimeSpan.FromHours(1) })).ValueOrDefault is { Unconfirmed: [] });
        }

        using (var writer = new RawClient(cluster.Nodes[0].ClientPort()))
            writer.Pipeline([.. keys.Select(static key => $"set {key} 1")]).ShouldAllBe(static reply => reply == "+OK");

        // One of the three leads, so at least one kill takes the leader.
        foreach (NodeProcess victim in cluster.Nodes)
        {
            NodeProcess[] others = [.. cluster.Nodes.Where(node => node != victim)];
            using AkkaKvClient client = cluster.Connect(others);
            await victim.KillAsync();
            await Task.WhenAll(others.Select(static node => ProcessCluster.WaitReachableAsync(node, 2)));
            using var reader = new RawClient(others[0].ClientPort());
            reader.Ask($"set before-{victim.Name} 1").ShouldBe("+OK");
            (_, WatchQuery query) = await WatchUntilAsync(client, new WatchQuery("db0") { FromStart = true }, $"before-{victim.Name}");

            reader.Pipeline([.. keys.Select(static key => $"get {key}")]).ShouldAllBe(static reply => reply == "$1");
            reader.Pipeline($"exists {string.Join(' ', keys)}", $"set after-{victim.Name} 1").ShouldBe([":2000", "+OK"]);

            (await WatchUntilAsync(client, query, $"after-{victim.Name}")).Keys.Intersect(keys).ShouldBeEmpty();
            await victim.RestartAsync();
            await cluster.WaitWholeAsync();
        }
    });

    [Fact]
    public Task A_starting_node_fails_no_request_of_the_others() => RunAsync(Shape with { HasLongTimeout = false }, async cluster =>
    {
        foreach (NodeProcess victim in cluster.Nodes)
        {
            NodeProcess[] others = [.. cluster.Nodes.Where(node => node != victim)];
            await victim.KillAsync();
            await Task.WhenAll(others.Select(static node => ProcessCluster.WaitReachableAsync(node, 2)));
            Task start = StartAsync(victim);

            int[] rounds = await Task.WhenAll(Enumerable.Range(0, 8).Select(number => OnThreadAsync(() =>
            {
                using var client = new RawClient(others[number % 2].ClientPort());
                (string key, int round) = ($"{victim.Name}:{number}", 0);
                client.Ask($"select {(number < 6 ? 0 : 16)}").ShouldBe("+OK");
                while (!start.IsCompleted)
                    client.Pipeline($"incr {key}", $"mset a{key} 1 b{key} 1", $"get {key}").ShouldBe([$":{++round}", "+OK", $"${round}"]);
                return round;
            })));

            await start;
            output.WriteLine($"{victim.Name}: {3 * rounds.Sum()} requests");
            rounds.ShouldAllBe(static count => count > 0);
        }

        async Task StartAsync(NodeProcess node)
        {
            await node.RestartAsync();
            await cluster.WaitWholeAsync();
            using var client = new RawClient(node.ClientPort());
            client.Pipeline("kv.quorum 3 3 strict", "set started 1").ShouldBe(["+OK", "+OK"]);
        }
    });

    private static Task<T> OnThreadAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static async Task<long> SumAsync(IEnumerable<NodeProcess> nodes, string outcome) =>
        (await Task.WhenAll(nodes.Select(node => node.MetricAsync($"akkakv_transactions_{outcome}")))).Sum(static one => one.Sum());

    private static Task<long[]> CommitsAsync(ProcessCluster cluster) =>
        Task.WhenAll(cluster.Nodes.Select(static node => SumAsync([node], "committed")));

    /// <returns>The keys of all events until that of the last key has come, and the watch has caught up.</returns>
    private static async Task<(List<string> Keys, WatchQuery Next)> WatchUntilAsync(AkkaKvClient client, WatchQuery query, string last)
    {
        (List<string> keys, query) = ([], query with { Wait = TimeSpan.Zero });
        await Wait.UntilAsync($"the history has {last}", async () =>
        {
            KeyEventPage page = (await client.PollEventsAsync(query)).Value;
            keys.AddRange(page.Events.Select(static one => Encoding.UTF8.GetString(one.Key.ShouldNotBeNull().Name.Span)));
            query = query with { Cursor = page.Cursor };
            return !page.IsBehind && keys.Contains(last);
        });
        return (keys, query);
    }

    private Task ListDuringRenamesAsync(int nodes) => RunAsync(Shape with { Nodes = nodes }, async cluster =>
    {
        foreach (int database in new[] { 0, 16 })
        {
            using RawClient writer = new(cluster.Nodes[0].ClientPort()), first = new(cluster.Nodes[1].ClientPort());
            using RawClient second = new(cluster.Nodes[2].ClientPort());
            Array.ForEach([writer, first, second], client => client.Ask($"select {database}").ShouldBe("+OK"));
            writer.Ask("set k0 1").ShouldBe("+OK");
            Task<bool[]> listings = Task.WhenAll(
                OnThreadAsync(() => Repeat(first, ["keys *"], @"^\*1 \$k\d+$") && Repeat(first, ["dbsize"], "^:1$")),
                OnThreadAsync(() => Repeat(second, ["multi", "set own 1", "dbsize", "keys k*", "del own", "exec"], @"^\*4 \+OK :2 \*1 ")));

            int renames = 0;
            for (; !listings.IsCompleted; renames++)
                writer.Ask($"rename k{renames % 50} k{(renames + 1) % 50}").ShouldBe("+OK");

            await listings;
            output.WriteLine($"database {database}: {renames} renames");
            renames.ShouldBeGreaterThan(10);
        }

        static bool Repeat(RawClient client, string[] commands, string lastReply)
        {
            for (int round = 0; round < 30; round++)
                client.Pipeline(commands)[^1].ShouldMatch(lastReply);
            return true;
        }
    });

    private Task RunAsync(ClusterShape shape, Func<ProcessCluster, Task> test) => ProcessCluster.RunAsync(output, shape, async cluster =>
    {
        await cluster.Nodes[0].WaitFoundedAsync();
        await test(cluster);
    });
}
