using System.Globalization;
using AkkaKv.Cluster.Tests.Clocks;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Commands that do not merge, through faults of a node whose clock is 30 s ahead.</summary>
public sealed class OrderedCommandTests(ITestOutputHelper output)
{
    private const int Keys = 8;

    private static readonly string[] Increments = Each("incr n#", "append a# x", "hincrby h# f 1", "zincrby z# 1 m");

    private readonly Dictionary<NodeProcess, int> _memcachedPorts = [];
    private readonly List<(string Command, long? Sum)> _effects = [];

    [FaketimeFact]
    [Trait(Tier.Name, Tier.Full)]
    public Task With_one_link_cut_all_nodes_serve_and_each_command_counts_once() => RunAsync(async (cluster, mesh) =>
    {
        mesh.Partition([cluster.Nodes[0]], [cluster.Nodes[2]]);
        await Task.WhenAll(ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 2), ProcessCluster.WaitReachableAsync(cluster.Nodes[2], 2));
        int[] errors = await Task.WhenAll(cluster.Nodes.Select(node => OnThread(() => Enumerable.Range(0, 10).Sum(_ => Write(node)))));
        errors.ShouldAllBe(count => count == 0);
        mesh.Heal();
    });

    [FaketimeFact]
    public Task No_acknowledged_command_is_lost_by_an_isolation_a_pause_or_a_kill() => RunAsync(async (cluster, mesh) =>
    {
        NodeProcess third = cluster.Nodes[2];
        using RawClient near = new(cluster.Nodes[0].ClientPort()), far = new(third.ClientPort());
        far.Pipeline(Each("set s# first", "set d# first")).ShouldAllBe(reply => reply == "+OK");
        await WriteThroughAsync(cluster, () =>
        {
            mesh.Partition([third], [cluster.Nodes[0], cluster.Nodes[1]]);
            far.Pipeline(Each("set s# old", "set d# old")).ShouldAllBe(reply => reply[0] == '-');
            return Wait.UntilAsync("the majority writes", () => near.Pipeline(Each("set s# new", "del d#")).All(reply => reply[0] != '-'));
        });
        mesh.Heal();
        await WriteThroughAsync(cluster, () =>
        {
            third.Life.Signal(Signals.Stop);
            return Task.CompletedTask;
        });
        third.Life.Signal(Signals.Continue);
        await WriteThroughAsync(cluster, () => third.KillAsync());
        await third.RestartAsync();
        await cluster.WaitWholeAsync();

        near.Pipeline(["kv.quorum 3 3", .. Each("mget s# d#")])[1..].ShouldAllBe(reply => reply == "*2 $new $-1");
    });

    private static string[] Each(params string[] commands) =>
        [.. Enumerable.Range(0, Keys).SelectMany(key => commands.Select(one => one.Replace("#", $"{key}", StringComparison.Ordinal)))];

    private static Task<int> OnThread(Func<int> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task WriteThroughAsync(ProcessCluster cluster, Func<Task> fault)
    {
        await cluster.WaitWholeAsync();
        using var noticed = new CancellationTokenSource();
        Task<int>[] writers = [.. cluster.Nodes.Take(2).Select(node => OnThread(() =>
            Enumerable.Range(0, 100_000).TakeWhile(_ => !noticed.IsCancellationRequested).Sum(_ => Write(node))))];
        await Wait.UntilAsync("the third node serves", () => Write(cluster.Nodes[2]) == 0);
        await fault();
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 2);
        await Wait.UntilAsync("the majority serves", () => Write(cluster.Nodes[0]) == 0);
        await noticed.CancelAsync();
        await Task.WhenAll(writers);
    }

    /// <returns>The number of errors.</returns>
    private int Write(NodeProcess node)
    {
        using RawClient redis = new(node.ClientPort()), memcached = new(_memcachedPorts[node]);
        (string Command, string Reply)[] replies = [.. Increments.Zip(redis.Pipeline(Increments)), .. Each("c#").Select(Swap)];
        lock (_effects)
        {
            foreach ((string command, string reply) in replies)
            {
                if (reply[0] is ':' or '$' || reply.Contains("INDETERMINATE", StringComparison.Ordinal))
                    _effects.Add((command, reply[0] is ':' or '$' ? long.Parse(reply[1..], CultureInfo.InvariantCulture) : null));
            }
        }

        var errors = Array.FindAll(replies, one => one.Reply is not ([':' or '$', ..] or "EXISTS"));
        if (errors.Length > 0)
            output.WriteLine($"{node.Name}: {errors.Length} errors, such as {errors[0]}");
        return errors.Length;

        (string, string) Swap(string key)
        {
            if (memcached.Ask($"gets {key}").Split(' ') is not ["VALUE", .., var version])
                return (key, "unread");
            string next = $"{long.Parse(memcached.ReadLine(), CultureInfo.InvariantCulture) + 1}";
            memcached.ReadLine();
            string reply = memcached.Ask($"cas {key} 0 0 {next.Length} {version}\r\n{next}");
            return (key, reply == "STORED" ? $":{next}" : reply);
        }
    }

    private async Task RunAsync(Func<ProcessCluster, PeerMesh, Task> faults)
    {
        await using var mesh = new PeerMesh();
        Faketime? clock = null;
        ClusterShape shape = RedisCluster.Shape with
        {
            HasLongTimeout = true,
            MemberFor = mesh.MemberFor,
            Wrapper = (number, work) => number == 2 ? (clock = new Faketime(work, "node-3")).Wrapper : [],
            Prepare = node =>
            {
                node.Arguments = [.. node.Arguments, $"--Node:MemcachedListen=127.0.0.1:{_memcachedPorts[node] = FreePorts.Take(1)[0]}"];
                RedisCluster.Shape.Prepare(node);
            },
        };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            clock!.Shift(30_000);
            using RawClient redis = new(cluster.Nodes[0].ClientPort()), memcached = new(_memcachedPorts[cluster.Nodes[0]]);
            redis.Pipeline(Each("set n# 0", "hset h# f 0")).ShouldAllBe(reply => reply[0] != '-');
            memcached.Pipeline(Each("set c# 0 0 1\r\n0")).ShouldAllBe(reply => reply == "STORED");
            await faults(cluster, mesh);
            await cluster.WaitWholeAsync();
            await Wait.UntilAsync("the healed cluster serves", () => Write(cluster.Nodes[2]) == 0);
        });
        output.WriteLine($"{_effects.Count} effects, {_effects.Count(one => one.Sum is null)} of them with an unknown outcome");
        foreach (IGrouping<string, long?> sums in _effects.GroupBy(one => one.Command, one => one.Sum))
        {
            long[] known = [.. sums.OfType<long>()];
            known.ShouldBeUnique(sums.Key);
            known[^1].ShouldBeInRange(known.Length, sums.Count(), sums.Key);
        }
    }
}
