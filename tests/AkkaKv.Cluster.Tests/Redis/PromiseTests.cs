using System.Collections.Concurrent;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Strong;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Faults after which a success must still be right.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class PromiseTests(ITestOutputHelper output)
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 24).Select(number => $"k{number}")];

    [Fact]
    public Task One_command_makes_a_cluster_refuse_whatever_its_quorums() => RunAsync(3, ["--Buckets:db1:W=1"], async (cluster, mesh) =>
    {
        const string Weakened = "In the bucket db1, SET, DEL and the commands that merge run without a majority";
        (await cluster.RunToolAsync(0, "status")).ShouldContain(Weakened);
        (await cluster.Nodes[0].Http.GetAsync("/cluster/overview")).Json.GetProperty("problems").GetRawText().ShouldContain(Weakened);

        output.WriteLine(await cluster.RunToolAsync(0, "cluster", "without-majority", "refuse"));
        (await cluster.RunToolAsync(0, "status")).ShouldNotContain(Weakened);
        mesh.Partition([cluster.Nodes[0]], [.. cluster.Nodes.Skip(1)]);
        await Task.WhenAll(cluster.Nodes.Select((node, at) => ProcessCluster.WaitReachableAsync(node, at == 0 ? 1 : 2)));

        foreach (string choice in (string[])["select 1", "kv.quorum 1 1"])
        {
            Ask(cluster.Nodes[0], choice, "set k v nx").ShouldStartWith("-TRYAGAIN");
            Ask(cluster.Nodes[1], choice, "set k v nx").ShouldBe("+OK");
        }
    });

    [Fact]
    public Task Each_committed_transaction_publishes_once_although_its_primary_pauses() => RunAsync(3, [], async (cluster, _) =>
    {
        foreach ((int at, NodeProcess paused) in cluster.Nodes.Index())
        {
            NodeProcess origin = cluster.Nodes[(at + 1) % 3];
            using var subscriber = new RawClient(origin.ClientPort());
            using var stop = new CancellationTokenSource();
            var committed = new ConcurrentBag<string>();
            subscriber.Ask($"subscribe c{at}");
            Task writers = Task.WhenAll(Keys.Select(key => OnThreadAsync(() => Publish(origin, key, $"c{at}", committed, stop.Token))));

            await Wait.UntilAsync("the clients work", () => committed.Count > 200);
            paused.Life.Signal(Signals.Stop);
            await stop.CancelAsync();
            await writers;
            Ask(origin, $"publish c{at} paused");
            paused.Life.Signal(Signals.Continue);
            await cluster.WaitWholeAsync();
            await Wait.UntilAsync("the node publishes again", () => Ask(paused, $"publish c{at} end") == ":1");

            string[] heard = [.. Enumerable.Repeat(subscriber, int.MaxValue).Select(one => one.Read().Split('$')[^1]).TakeWhile(text => text != "end")];
            heard.ShouldBeUnique();
            committed.Except(heard.TakeWhile(text => text != "paused")).ShouldBeEmpty();
        }
    });

    [Fact]
    public Task A_backup_at_the_end_of_a_cut_link_is_of_one_instant() => RunAsync(5, [], async (cluster, mesh) =>
    {
        NodeProcess end = cluster.Nodes[0];
        Ask(end, $"mset {string.Join(' ', Keys.Select(key => $"{key} 1000"))}").ShouldBe("+OK");
        mesh.Partition([end], [cluster.Nodes[1]]);
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => ProcessCluster.WaitReachableAsync(node, 4)));
        using var stop = new CancellationTokenSource();
        int[] done = new int[cluster.Nodes.Count];
        Task writers = Task.WhenAll(cluster.Nodes.Select((node, seed) => OnThreadAsync(() => Transfer(node, seed, ref done[seed], stop.Token))));
        try
        {
            await Wait.UntilAsync("each node has made transfers", () => done.Min() >= 10);
            int before = done.Sum();
            (await cluster.RunToolAsync(0, "backup", "create", "--to", "backups", "-e", $"{end.Url}")).ShouldNotContain("warning");
            output.WriteLine($"{before} transfers before the backup and {done.Sum() - before} during it; the seeds are the nodes' indexes");
            done.Sum().ShouldBeGreaterThan(before);
        }
        finally
        {
            await stop.CancelAsync();
            await writers;
        }

        mesh.Heal();
        await cluster.WaitWholeAsync();
        await Wait.UntilAsync("the accounts are gone", () => Ask(end, $"del {string.Join(' ', Keys)}") == ":0");
        await cluster.RunToolAsync(0, "restore", "backups");

        int[] balances = [.. Keys.Select(key => int.Parse(Ask(end, $"get {key}")[1..]))];
        balances.Sum().ShouldBe(1000 * Keys.Length);
        balances.ShouldContain(balance => balance != 1000);
    });

    [Fact]
    public Task A_removed_member_refuses_even_a_read_of_one_replica() => RunAsync(3, [], async (cluster, _) =>
    {
        NodeProcess removed = cluster.Nodes[2];
        (await removed.Http.PutAsync("/kv/b/k?w=3", "old")).Status.ShouldBe(204);
        await removed.KillAsync();
        await cluster.RunToolAsync(0, "cluster", "leave", removed.Name, "--dead");
        await cluster.RunToolAsync(0, "cluster", "commit", "--wait");
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => node.Life.WaitForTextAsync("is no longer a member")));

        removed.Start();
        await removed.Life.WaitForTextAsync("is no member");

        await Wait.UntilAsync("it refuses", async () =>
            await removed.Http.TryGetAsync("/kv/b/k?r=1") is { Status: 503 } read && read.Text.Contains("has left", StringComparison.Ordinal));
    });

    [Fact]
    public Task An_import_with_a_W_of_1_passes_a_paused_node_and_doubles_nothing() => RunAsync(
        2, ["--Cluster:N=2", "--Buckets:db0:R=1", "--Buckets:db0:W=1"], async (cluster, _) =>
        {
            NodeProcess live = cluster.Nodes[0], paused = cluster.Nodes[1];
            Ask(live, "incrby n 5", "rpush l a b", "set s v");
            await cluster.RunToolAsync(0, "export", "all.jsonl");
            await cluster.RunToolAsync(0, "backup", "create", "--to", "backups");
            Ask(live, "incr n", "rpush l c", "del s");

            paused.Life.Signal(Signals.Stop);
            output.WriteLine(await cluster.RunToolAsync(0, "import", "all.jsonl", "-e", $"{live.Url}"));
            output.WriteLine(await cluster.RunToolAsync(0, "restore", "backups", "-e", $"{live.Url}"));
            paused.Life.Signal(Signals.Continue);
            await cluster.WaitWholeAsync();

            using var client = new RawClient(paused.ClientPort());
            client.Pipeline("kv.quorum 2 2", "get n", "lrange l 0 -1", "get s").ShouldBe(["+OK", "$5", "*2 $a $b", "$v"]);
        });

    [Fact]
    public Task Scripts_on_strong_keys_continue_in_two_sites_that_only_reach_a_third() => RunAsync(
        5,
        ["--Cluster:Datacenters=east=2,west=2,north=1"],
        async (cluster, mesh) =>
        {
            string[] scripts = ["eval \"return redis.call('incr', KEYS[1])\" 1 a", "eval \"redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])\" 2 a b"];
            Ask(cluster.Nodes[0], "select 16", scripts[1]).ShouldBe(":1");
            mesh.Partition([.. cluster.Nodes.Take(2)], [cluster.Nodes[2], cluster.Nodes[3]]);
            await Task.WhenAll(cluster.Nodes.Take(4).Select(node => ProcessCluster.WaitReachableAsync(node, 3)));

            // Each client continues until the slowest has its replies.
            var replies = cluster.Nodes.SelectMany(node => scripts, (node, script) => (node, script, Got: new ConcurrentQueue<string>())).ToArray();
            await Task.WhenAll(replies.Select(own => OnThreadAsync(() =>
            {
                using var client = new RawClient(own.node.ClientPort());
                client.Ask("select 16");
                while (replies.Any(one => one.Got.Count < 10) && !replies.Any(one => one.Got.Any(IsRefusal)))
                    own.Got.Enqueue(client.Ask(own.script));
                return own.Got.Count;
            })));

            string counts = string.Join(' ', replies.Select(one => one.Got.Count));
            output.WriteLine(counts);
            replies.SelectMany(one => one.Got.Where(IsRefusal), (one, reply) => $"{one.node.Name} {reply}").ShouldBeEmpty(counts);

            static bool IsRefusal(string reply) => reply.StartsWith("-TRYAGAIN", StringComparison.Ordinal);
        },
        placeOf: member => member.Name[^1] switch { '1' or '2' => ",datacenter=east", '5' => ",datacenter=north", _ => ",datacenter=west" });

    private static int Publish(NodeProcess node, string key, string channel, ConcurrentBag<string> committed, CancellationToken stop)
    {
        using var client = new RawClient(node.ClientPort());
        int sent = 0;
        for (; !stop.IsCancellationRequested; sent++)
        {
            if (client.Pipeline("multi", $"incr a{key}", $"incr b{key}", $"publish {channel} {key}-{sent}", "exec")[^1][0] == '*')
                committed.Add($"{key}-{sent}");
        }

        return sent;
    }

    private static int Transfer(NodeProcess node, int seed, ref int done, CancellationToken stop)
    {
        using var client = new RawClient(node.ClientPort());
        for (var random = new Random(seed); !stop.IsCancellationRequested;)
        {
            (string[] pair, int amount) = (random.GetItems(Keys, 2), random.Next(1, 100));
            if (client.Pipeline("multi", $"decrby {pair[0]} {amount}", $"incrby {pair[1]} {amount}", "exec")[^1][0] == '*')
                Interlocked.Increment(ref done);
        }

        return done;
    }

    private static string Ask(NodeProcess node, params string[] commands)
    {
        using var client = new RawClient(node.ClientPort());
        return client.Pipeline(commands)[^1];
    }

    private static Task<T> OnThreadAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task RunAsync(int nodes, string[] settings, Func<ProcessCluster, PeerMesh, Task> test, Func<NodeProcess, string>? placeOf = null)
    {
        await using var mesh = new PeerMesh();
        ClusterShape shape = RedisCluster.Shape with
        {
            Nodes = nodes,
            MemberFor = (viewer, member) => mesh.MemberFor(viewer, member) + placeOf?.Invoke(member),
            Settings = [.. RedisCluster.Shape.Settings, "--Cluster:Partitions=32", .. settings],
        };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            (await cluster.ConnectVotersAsync()).Dispose();
            await test(cluster, mesh);
        });
    }
}
