using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Abuse;

[Trait(Tier.Name, Tier.Full)]
public sealed class PipelineTests(ITestOutputHelper output)
{
    private static readonly ClusterShape OneSocketThread = new()
    {
        Wrapper = (_, _) => ["env", "DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT=1"],
    };

    [Fact]
    public Task An_endless_pipeline_keeps_neither_peers_nor_other_clients_out() =>
        ProcessCluster.RunAsync(output, OneSocketThread, async cluster =>
        {
            NodeProcess node = cluster.Nodes[0];
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, node.HttpPort);
            // Meanwhile the node begins to wait for the connection, so the thread that polls the sockets gets its first bytes.
            await node.Http.PutAsync(KvHttp.PathOf("pipeline", "first"), "value");
            using var stop = new CancellationTokenSource();
            Task flood = Task.WhenAny(SendAsync(client.GetStream(), stop.Token), client.GetStream().CopyToAsync(Stream.Null, stop.Token));

            for (int key = 0; key < 200; key++)
                (await node.Http.PutAsync(KvHttp.PathOf("pipeline", $"{key}", "?w=3&timeout=20s"), "value")).Status.ShouldBe(204);

            flood.IsCompleted.ShouldBeFalse();
            await stop.CancelAsync();
        });

    private static async Task SendAsync(Stream stream, CancellationToken stop)
    {
        const string Request = "GET /alive HTTP/1.1\r\nHost: h\r\n\r\n";
        byte[] requests = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(Request, 2000)));
        while (true)
            await stream.WriteAsync(requests, stop).AsTask().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }
}
