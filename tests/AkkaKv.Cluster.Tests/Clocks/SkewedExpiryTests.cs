using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Clocks;

public sealed class SkewedExpiryTests(ITestOutputHelper output)
{
    [FaketimeFact]
    public Task Lifetimes_are_the_same_on_nodes_whose_clocks_differ() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape with { Wrapper = Skewed, HasLongTimeout = true }, async cluster =>
        {
            await cluster.Nodes[0].WaitFoundedAsync();
            using RawClient a = new(cluster.Nodes[0].ClientPort()), b = new(cluster.Nodes[1].ClientPort()), c = new(cluster.Nodes[2].ClientPort());
            RawClient[] clients = [a, b, c];
            await Wait.UntilAsync("the nodes agree on the time", () => clients.Select(one => one.Ask("time").Split(' ')[1]).Distinct().Count() == 1);
            for (int key = 0; key < 30; key++)
            {
                clients[key % 3].Ask($"set k{key} v ex 20").ShouldBe("+OK");
                (await cluster.Nodes[key % 3].Http.PutAsync($"/kv/db0/h{key}?ttl=20s", "v")).Status.ShouldBe(204);
                (await cluster.Nodes[key % 3].Http.PutAsync($"/kv/strong:s/{key}?ttl=20s", "v")).Status.ShouldBe(204);
                foreach (string left in clients.SelectMany(one => one.Pipeline($"ttl k{key}", $"ttl h{key}")))
                    int.Parse(left.AsSpan(1), provider: null).ShouldBeInRange(1, 21);
                foreach (NodeProcess node in cluster.Nodes)
                    (await node.Http.GetAsync($"/kv/strong:s/{key}")).Texts.ShouldBe(["v"]);
            }
        });

    private static IReadOnlyList<string> Skewed(int number, TempDirectory work)
    {
        var clock = new Faketime(work, $"node-{number + 1}");
        clock.Shift((number - 1) * 30_000);
        return clock.Wrapper;
    }
}
