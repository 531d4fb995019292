using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Runtime;
using AkkaKv.Server.Tests.Metrics;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Server.Tests.Overview;

[Collection(nameof(ObservedCluster))]
public sealed class BrokenLinkTests
{
    private const string AtB = "b: it has a broken link to c.";
    private const string AtC = "c: it has a broken link to b.";

    [Fact]
    public async Task Every_node_shows_a_link_that_works_in_one_direction_only_until_it_heals()
    {
        await using ObservedCluster cluster = await ObservedCluster.StartAsync(cut: ("b", "c"));
        (KvNode a, KvNode b, KvNode c) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);

        await ExpectAsync(a, AtB, AtC);
        await ExpectAsync(b, AtB);
        await ExpectAsync(c, AtC);

        b.SetPeerEndpoint(c.Self, "127.0.0.1", c.Bind().Port);
        await ExpectAsync(a);
    }

    private static Task ExpectAsync(IObservedNode node, params string[] links) =>
        Wait.UntilAsync($"the broken links are [{string.Join(' ', links)}]", async () =>
            (await node.Observer.Value.OverviewAsync(default)).Value.Problems.Select(problem => problem.Text)
                .Where(text => text.Contains("link", StringComparison.Ordinal)).SequenceEqual(links));
}
