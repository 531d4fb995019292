using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Tests.Origins;

public sealed class LoadedClusterTests
{
    [Theory]
    [InlineData(3, 0, 1UL)]
    [InlineData(3, 1, 2UL)]
    [InlineData(3, 2, 3UL)]
    [InlineData(5, 2, 4UL)]
    public void A_polite_restart_delays_no_transaction_by_more_than_a_second_and_fails_none(int nodes, int restarted, ulong seed)
    {
        var cluster = new LoadedCluster(nodes, hop: TimeSpan.FromMilliseconds(10), seed);
        NodeId node = cluster.Nodes[restarted];
        foreach (NodeId other in cluster.Nodes.Where(other => other != node))
            cluster.AddClient(other);
        cluster.Run(TimeSpan.FromSeconds(1));

        cluster.StopPolitely(node);
        cluster.Run(TimeSpan.FromSeconds(1));
        cluster.StartAgain(node);

        cluster.Run(TimeSpan.FromSeconds(4));

        cluster.LongestWait.ShouldBeLessThan(TimeSpan.FromSeconds(1));
        cluster.Replies.Count.ShouldBeGreaterThan(20);
        cluster.Replies.ShouldAllBe(reply => char.IsAsciiDigit(reply[0]));
    }

    [Fact]
    public void A_leader_keeps_its_term_when_a_round_trip_is_almost_as_long_as_the_election_timeout()
    {
        var cluster = new LoadedCluster(nodes: 3, hop: TimeSpan.FromMilliseconds(100), seed: 2);
        foreach (int node in (int[])[0, 0, 1, 1])
            cluster.AddClient(cluster.Nodes[node]);

        cluster.Run(TimeSpan.FromSeconds(14.5));

        cluster.Term.ShouldBeLessThan(4UL);
        cluster.Replies.Count.ShouldBeGreaterThan(4);
    }
}
