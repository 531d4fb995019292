using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;
using StackExchange.Redis;

namespace AkkaKv.Cluster.Tests.Redis;

[Trait(Tier.Name, Tier.Full)]
public sealed class SlotTests(ITestOutputHelper output)
{
    // With four nodes, the primary does not own all keys of its slot.
    [Fact]
    public Task Transfers_between_the_keys_of_a_slot_keep_their_sum_and_never_deadlock() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape with { Nodes = 4 }, async cluster =>
        {
            string[] accounts = [.. Enumerable.Range(0, 8).Select(number => $"{{bank}}{number}")];
            using var first = new RawClient(cluster.Nodes[0].ClientPort());
            first.Pipeline([.. accounts.Select(account => $"set {account} 0")]).ShouldAllBe(reply => reply == "+OK");
            await Task.WhenAll(Enumerable.Range(0, 4).Select(seed => Task.Run(() => Transfer(seed))));
            first.Ask("get {bank}count").ShouldBe("$400");

            // An EXEC does not run after a WATCH that was refused, for its bytes or for its keys.
            Watch(0, 262_145).ShouldContain("a command must have at most");
            first.Pipeline("multi", "del {bank}0", "exec")[^1].ShouldBe("*-1");
            Watch(0, 100_000).ShouldBe("+OK");
            Watch(100_000, 100_000).ShouldBe("+OK");
            Watch(200_000, 62_145).ShouldContain(" keys on this node");
            first.Pipeline("multi", "set 0 x", "exec")[^1].ShouldBe("*-1");

            string Watch(int from, int count) => first.Ask(RawClient.Resp(["WATCH", .. Enumerable.Range(from, count).Select(at => $"{at}")]));

            void Transfer(int seed)
            {
                var random = new Random(seed);
                using var client = new RawClient(cluster.Nodes[seed].ClientPort());
                for (int round = 0; round < 100; round++)
                {
                    string[] pair = random.GetItems(accounts, 2), transfer = [$"decr {pair[0]}", $"incr {pair[1]}"];
                    client.Pipeline(round % 2 == 0
                        ? ["incr {bank}count", "multi", .. transfer, "exec"]
                        : ["multi", .. transfer, "incr {bank}count", "exec"])[^1].ShouldStartWith("*");
                    client.Pipeline("multi", $"mget {string.Join(' ', accounts)}", "exec")[^1].Split(' ')[2..]
                        .Sum(balance => int.Parse(balance[1..], CultureInfo.InvariantCulture)).ShouldBe(0, $"seed {seed}");
                }
            }
        });

    [Fact]
    public Task The_clients_of_other_nodes_do_not_notice_that_a_node_stops() => ProcessCluster.RunAsync(
        output, RedisCluster.Shape, async cluster =>
        {
            string[] keys = [.. Enumerable.Range(0, 30).Select(number => $"key-{number}")];
            int rounds = 0;
            Task stop = StopAsync();
            await Task.WhenAll([stop, .. cluster.Nodes.Take(2).Select(node => Task.Run(() => Increment(node)))]);
            using var reader = new RawClient(cluster.Nodes[0].ClientPort());
            reader.Pipeline([.. keys.Select(key => $"get {key}")]).ShouldAllBe(count => count == $"${rounds}");

            async Task StopAsync()
            {
                await Wait.UntilAsync("the clients write", () => Volatile.Read(ref rounds) > 20);
                (await cluster.Nodes[2].TerminateAsync()).ShouldBe(0);
            }

            void Increment(NodeProcess node)
            {
                using var client = new RawClient(node.ClientPort());
                for (; !stop.IsCompleted; Interlocked.Increment(ref rounds))
                    client.Pipeline([.. keys.Select(key => $"incr {key}")]).ShouldAllBe(reply => reply[0] == ':');
            }
        });

    [Fact]
    public Task A_cluster_client_finds_the_nodes_that_run() => ProcessCluster.RunAsync(output, RedisCluster.WithSlots, async cluster =>
    {
        using var raw = new RawClient(cluster.Nodes[0].ClientPort());
        await UseAsync(nodes: 3);
        await cluster.Nodes[2].TerminateAsync();
        await UseAsync(nodes: 2);
        await cluster.Nodes[2].RestartAsync();
        await cluster.WaitWholeAsync();
        await UseAsync(nodes: 3);

        async Task UseAsync(int nodes)
        {
            await using ConnectionMultiplexer connection = await RedisClientTests.ConnectAsync(cluster.Nodes[1], "resp3");
            connection.GetServers().Count(server => server.ServerType == ServerType.Cluster).ShouldBe(nodes);
            raw.Ask("cluster info").ShouldContain($"cluster_known_nodes:{nodes}");
            raw.Ask("cluster nodes").ShouldMatch($"{raw.Ask("cluster myid")[1..]} [^ ]+ myself,");
            raw.Ask("cluster shards").ShouldStartWith($"*{nodes} *4 $slots");
            int[][] ranges = [.. Regex.Matches(raw.Ask("cluster slots"), @"\*3 :(\d+) :(\d+) \*3 \$127\.0\.0\.1 :(\d+) ")
                .Select(range => range.Groups.Values.Skip(1).Select(part => int.Parse(part.Value, CultureInfo.InvariantCulture)).ToArray())];
            ranges.SelectMany(range => Enumerable.Sequence(range[0], range[1], 1)).ShouldBe(Enumerable.Range(0, 16_384));
            ranges.Select(range => range[2]).Distinct().ShouldBe(cluster.Nodes.Take(nodes).Select(node => node.ClientPort()), ignoreOrder: true);
            foreach (string key in new[] { "123456789", "{user}:a", "a{}{b}", "a{{b}}c", "a{b}{c}", "a}b{", "{" })
            {
                raw.Ask($"cluster keyslot {key}").ShouldBe($":{connection.HashSlot(key)}");
                long count = await connection.GetDatabase().StringIncrementAsync(key);
                raw.Ask($"get {key}").ShouldBe($"${count}");
            }
        }
    });
}
