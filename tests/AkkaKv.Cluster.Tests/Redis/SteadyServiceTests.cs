using System.Collections.Concurrent;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Without a fault, clients get no errors. Full nodes refuse only the writes that add data.</summary>
public sealed class SteadyServiceTests(ITestOutputHelper output)
{
    private readonly ConcurrentQueue<string> _errors = new();
    private volatile string _phase = "start";

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Five_new_nodes_take_their_first_load() => ProcessCluster.RunAsync(output, ShapeOf(5, "--Node:Loops=2"), async cluster =>
    {
        await Task.WhenAll(Enumerable.Range(0, 48).Select(number => ClientAsync(cluster.Nodes[number % 5], client =>
        {
            for (int key = 0; key < 100; key++)
                Ask(client, $"set k{number}-{key} v");
        })));

        _errors.ShouldBeEmpty();
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Restarts_a_join_and_a_leave_only_delay_a_queue() => ProcessCluster.RunAsync(output, ShapeOf(3, "--Cluster:Partitions=16"), async cluster =>
    {
        // The clients use the node that is the last to become a primary.
        NodeId last = LeaderOrder.Of([.. cluster.Nodes.Select(node => new NodeId(node.Name))])[^1];
        NodeProcess stays = cluster.Nodes.Single(node => node.Name == last.Name);
        Task changes = ChangeAsync(cluster, stays);
        int[] pushed = new int[4];
        await Task.WhenAll(Enumerable.Range(0, 3 * pushed.Length).Select(number => ClientAsync(stays, client =>
        {
            for (int queue = number % pushed.Length; !changes.IsCompleted;)
                Ask(client, number == queue ? $"rpush q{queue} {++pushed[queue]}" : $"blmove q{queue} done{queue} left right 1");
        })).Append(changes));

        _errors.ShouldBeEmpty();
        using var reader = new RawClient(stays.ClientPort());
        pushed.Select((_, queue) => reader.Pipeline($"llen q{queue}", $"llen done{queue}").Sum(count => int.Parse(count[1..], provider: null)))
            .ShouldBe(pushed);
    });

    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [InlineData("--Store:BytesMax=41943040", "--Store:Kind=log")]
    [InlineData("--Store:MemoryBytesMax=8000000", "--Store:Kind=memory")]
    public Task Full_nodes_can_be_read_and_emptied(string limit, string kind) => ProcessCluster.RunAsync(output, ShapeOf(3, limit, kind), async cluster =>
    {
        using var client = new RawClient(cluster.Nodes[1].ClientPort());
        (string[] keys, string value, int filled) = ([.. Enumerable.Range(0, 750).Select(key => $"k{key}")], new string('v', 30_000), 0);
        client.Pipeline([.. keys.Select(key => $"set {key} v")]).ShouldAllBe(reply => reply == "+OK");
        string[] stream = [.. Enumerable.Range(1, 100).Select(id => $"xadd s {id} f v"), "xgroup create s g 0", "set e v", "set a v", "set b v"];
        client.Pipeline(["select 16", .. stream, "select 0", .. stream]).ShouldAllBe(reply => reply[0] != '-');
        while (!client.Ask($"set fill{filled} {value}").StartsWith("-OOM", StringComparison.Ordinal))
            (filled++).ShouldBeLessThan(5000);

        Task emptying = ClientAsync(cluster.Nodes[2], emptier => Empty(emptier, keys));
        await Task.WhenAll(cluster.Nodes.Select(node => ClientAsync(node, writer =>
        {
            while (!emptying.IsCompleted)
                writer.Pipeline("append a x", "append b x", $"set new{Interlocked.Increment(ref filled)} {value}");
        })).Append(emptying));

        _errors.ShouldBeEmpty();
    });

    private static ClusterShape ShapeOf(int nodes, params string[] settings) =>
        RedisCluster.Shape with { Nodes = nodes, Settings = [.. RedisCluster.Shape.Settings, "--Cluster:WithoutMajority=refuse", .. settings] };

    private static Task ClientAsync(NodeProcess node, Action<RawClient> work) => Task.Factory.StartNew(
        () =>
        {
            using var client = new RawClient(node.ClientPort());
            work(client);
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Empty(RawClient client, string[] keys)
    {
        for (int read = 0; read < 84; read++)
            Ask(client, "mget a b").ShouldMatch(@"^\*2 \$vx* \$vx*$");
        foreach (int database in new[] { 16, 0 })
        {
            client.Pipeline($"select {database}", "expire e 1000", "expire s 1000").ShouldBe(["+OK", ":1", ":1"]);
            for (int id = 1; id <= 100; id++)
            {
                Ask(client, "xreadgroup group g c count 1 streams s >").ShouldContain($"${id}-0");
                client.Pipeline($"xack s g {id}", $"xdel s {id}").ShouldBe([":1", ":1"]);
            }
        }

        Ask(client, $"del {string.Join(' ', keys)}").ShouldBe(":750");
    }

    private async Task ChangeAsync(ProcessCluster cluster, NodeProcess stays)
    {
        foreach (NodeProcess node in cluster.Nodes.Where(node => node != stays))
        {
            _phase = $"stop of {node.Name}";
            (await node.TerminateAsync()).ShouldBe(0);
            _phase = $"start of {node.Name}";
            await node.RestartAsync();
            await cluster.WaitWholeAsync();
        }

        _phase = "join";
        cluster.Join(stays);
        await Wait.UntilAsync("the join is staged", async () =>
            (await stays.Http.GetAsync("/cluster/changes")).Json.GetProperty("staged").GetArrayLength() == 1);
        foreach (string command in new[] { "commit --wait", $"leave {cluster.Nodes.First(node => node != stays).Name}", "commit --wait" })
        {
            _phase += $", {command}";
            (int code, string text) = await ChildProcess.RunAsync(
                [Programs.Dotnet, "exec", Programs.CommandLineTool, "cluster", .. command.Split(' '), "--endpoint", $"{stays.Url}"], cluster.Work.Path);
            code.ShouldBe(0, text);
        }
    }

    private string Ask(RawClient client, string command)
    {
        long began = Environment.TickCount64;
        string reply = client.Ask(command);
        if (reply[0] == '-')
            _errors.Enqueue($"\n{_phase}: {command}, after {Environment.TickCount64 - began} ms: {reply}");
        return reply;
    }
}
