using System.Globalization;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

[Trait(Tier.Name, Tier.Full)]
public sealed class PipelineOrderTests(ITestOutputHelper output)
{
    private const int Rounds = 1000;
    private const int Pairs = 20;

    [Fact]
    public Task The_writes_of_a_connection_become_visible_in_their_order() => CheckOrderAsync(nodes: 3, loops: 1, database: 0);

    [Fact]
    public Task The_order_holds_on_five_nodes_with_two_loops() => CheckOrderAsync(nodes: 5, loops: 2, database: 0);

    [Fact]
    public Task The_order_holds_in_a_strong_database() => CheckOrderAsync(nodes: 5, loops: 2, database: 16);

    private Task CheckOrderAsync(int nodes, int loops, int database) => RunAsync(nodes, loops, cluster =>
    {
        RawClient[] clients = [.. cluster.Nodes.Select(node => new RawClient(node.ClientPort()))];
        Array.ForEach(clients, client => client.Ask($"select {database}"));
        for (int round = 1; round <= Rounds; round++)
        {
            (RawClient writer, RawClient reader) = (clients[round % nodes], clients[(round + 1 + (round / nodes % (nodes - 1))) % nodes]);
            (int pair, string value) = (round % Pairs, $"${round}");

            writer.Send($"set job{round} x", $"lpush queue{pair} {round}");
            Poll(() => reader.Pipeline($"rpop queue{pair}"), value);
            reader.Ask($"get job{round}").ShouldBe("$x");
            (writer.Read(), writer.Read()).ShouldBe(("+OK", ":1"));

            writer.Send($"set data{pair} {round}", $"set version{pair} {round}");
            Poll(() => reader.Pipeline($"get version{pair}", $"get data{pair}"), value)[1].ShouldBe(value);
            (writer.Read(), writer.Read()).ShouldBe(("+OK", "+OK"));
        }

        Array.ForEach(clients, client => client.Dispose());
    });

    [Fact]
    public Task Pipelined_commands_stay_within_their_allocations() => RunAsync(nodes: 3, loops: 1, cluster =>
    {
        RawClient[] clients = [.. cluster.Nodes.Select(node => new RawClient(node.ClientPort()))];
        const long SetMax = 2_500, GetMax = 850, UpdateMax = 10_000;
        (long set, long get) = (BytesOf(SetMax, "set", new string('x', 100)), BytesOf(GetMax, "get"));
        (long hset, long incr) = (BytesOf(UpdateMax, "hset", "field", new string('x', 100)), BytesOf(UpdateMax, "incr"));

        output.WriteLine($"bytes allocated by three nodes: {set} for a SET, {get} for a GET, {hset} for an HSET, {incr} for an INCR");
        set.ShouldBeLessThan(SetMax);
        get.ShouldBeLessThan(GetMax);
        hset.ShouldBeLessThan(UpdateMax);
        incr.ShouldBeLessThan(UpdateMax);
        Array.ForEach(clients, client => client.Dispose());

        // The least of many rounds has optimized code, no election, and the fewest allocations of other work.
        long BytesOf(long bound, string name, params string[] arguments)
        {
            long least = long.MaxValue;
            for (int round = 0; round < 100 && least >= bound; round++)
                least = Math.Min(least, BytesOfRound(name, arguments));
            return least;
        }

        long BytesOfRound(string name, string[] arguments)
        {
            const int Pipelines = 30;
            string prefix = name is "set" or "get" ? "key" : name;
            string[] commands = [.. Enumerable.Range(0, 128).Select(key => Resp([name, $"{prefix}:{key}", .. arguments]))];
            long before = clients.Sum(Allocated);
            for (int at = 0; at < Pipelines; at++)
                clients[at % clients.Length].Pipeline(commands).Count(reply => reply.Contains('-')).ShouldBe(0);
            return (clients.Sum(Allocated) - before) / (Pipelines * commands.Length);
        }
    });

    private static string Resp(string[] parts) => $"*{parts.Length}{string.Concat(parts.Select(part => $"\r\n${part.Length}\r\n{part}"))}";

    private static long Allocated(RawClient client) =>
        long.Parse(client.Ask("info memory").Split("akkakv_allocated_bytes:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    private static string[] Poll(Func<string[]> ask, string first) =>
        Enumerable.Range(0, 100_000).Select(_ => ask()).First(replies => replies[0] == first);

    private Task RunAsync(int nodes, int loops, Action<ProcessCluster> test) => ProcessCluster.RunAsync(
        output,
        RedisCluster.Shape with { Nodes = nodes, Settings = [.. RedisCluster.Shape.Settings, $"--Node:Loops={loops}"] },
        cluster => Task.Run(() => test(cluster)));
}
