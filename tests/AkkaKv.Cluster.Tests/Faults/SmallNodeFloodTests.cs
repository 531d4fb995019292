using System.Net;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Strangers open more connections than a node has descriptors, at all its ports at once.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class SmallNodeFloodTests(ITestOutputHelper output)
{
    private const int OpenFiles = 256;
    private const int Strangers = 300;

    // Enough for several new segments of the log, each of which needs descriptors.
    private const int LargeWrites = 12;

    [Fact]
    public Task A_flooded_node_opens_new_files_and_takes_back_a_restarted_peer() =>
        ProcessCluster.RunAsync(output, SmallNodeTests.ShapeOf(OpenFiles), async cluster =>
        {
            NodeProcess flooded = cluster.Nodes[0], peer = cluster.Nodes[1];
            await peer.KillAsync();
            peer.Start();
            var strangers = new Queue<Socket>();
            try
            {
                string value = new('v', 1 << 20);
                for (int number = 0; number < LargeWrites; number++)
                {
                    await FloodAsync(flooded, strangers);
                    await peer.WaitReadyAsync();
                    string path = KvHttp.PathOf("flood", $"{number}", "?w=3&quorum=strict&timeout=20s");
                    await Wait.UntilAsync("all nodes take a write", async () => (await peer.Http.PutAsync(path, value)).Status == 204);
                }

                await SmallNodeTests.ServesOperatorsAsync(flooded);
            }
            finally
            {
                foreach (Socket stranger in strangers)
                    stranger.Dispose();
            }

            SmallNodeTests.AllFitTheContainer(cluster, output);
            flooded.Text.ShouldNotContain("Too many open files");
            flooded.Text.Split('\n').Length.ShouldBeLessThan(100);
        });

    // Each round replaces the connections of the one before, which the node may have closed. Most are silent; every tenth sends garbage.
    private static async Task FloodAsync(NodeProcess node, Queue<Socket> strangers)
    {
        int[] ports = [node.HttpPort, node.PeerPort, node.AkkaPort];
        foreach ((int number, int port) in ports.SelectMany(port => Enumerable.Repeat(port, Strangers)).Index())
        {
            if (strangers.Count == ports.Length * Strangers)
                strangers.Dequeue().Dispose();
            var stranger = new Socket(SocketType.Stream, ProtocolType.Tcp);
            strangers.Enqueue(stranger);
            await stranger.ConnectAsync(IPAddress.Loopback, port);
            if (number % 10 == 0)
                await stranger.SendAsync("some garbage"u8.ToArray());
        }
    }
}
