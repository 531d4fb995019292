using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Nodes with the memory of a container of 512 MiB and few open files, and clients that try to use up both.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class SmallNodeTests(ITestOutputHelper output)
{
    private const int ContainerBytes = 512 << 20;
    private const int HeapBytes = 384 << 20;
    private const int ValueBytes = 1 << 20;
    private const int Siblings = 5;
    private const int Readers = 60;

    private const int OpenFiles = 256;

    // More than the node's limit of connections.
    private const int SilentClients = 300;

    private static readonly string[] OperatorPaths = ["/alive", "/ready", "/metrics", "/cluster/changes"];

    internal static ClusterShape ShapeOf(int openFiles) => new()
    {
        Wrapper = (_, _) => ["env", $"DOTNET_GCHeapHardLimit=0x{HeapBytes:x}", "bash", "-c", $"ulimit -n {openFiles}; exec \"$@\"", "node"],
    };

    [Fact]
    public Task Clients_cannot_use_up_the_memory_or_the_connections_of_a_node() =>
        ProcessCluster.RunAsync(output, ShapeOf(OpenFiles), async cluster =>
        {
            foreach (NodeProcess node in cluster.Nodes)
                await node.Life.WaitForTextAsync($" 1010 {node.Name} Budget: {HeapBytes >> 20} MiB of memory and {OpenFiles} open files.");
            string path = KvHttp.PathOf("small", "key");
            string value = new('v', ValueBytes);
            for (int written = 0; written < Siblings; written++)
                await cluster.Nodes[written % 3].Http.PutAsync(path, value);

            var clients = new List<Socket>();
            try
            {
                for (int reader = 0; reader < Readers; reader++)
                    clients.Add(await ConnectAsync(cluster.Nodes[reader % 3], $"GET {path} HTTP/1.1\r\nHost: h\r\n\r\n"));
                for (int silent = 0; silent < SilentClients; silent++)
                    clients.Add(await ConnectAsync(cluster.Nodes[0], ""));
                foreach (NodeProcess node in cluster.Nodes)
                    await ServesOperatorsAsync(node);
            }
            finally
            {
                clients.ForEach(client => client.Dispose());
            }

            await ResolveAsync(cluster.Nodes[1], path);
            AllFitTheContainer(cluster, output);
        });

    /// <summary>The limit of the heap does not cover native memory, so this checks the most that each process has had resident.</summary>
    internal static void AllFitTheContainer(ProcessCluster cluster, ITestOutputHelper output)
    {
        cluster.Nodes.ShouldAllBe(node => !node.Life.HasExited);
        foreach (NodeProcess node in cluster.Nodes)
        {
            // A container evicts the pages of mapped files, such as the runtime's code, before it kills a process.
            (long peak, long files) = (BytesOf(node, "VmHWM:"), BytesOf(node, "RssFile:"));
            output.WriteLine($"{node.Name} had at most {peak >> 20} MiB resident; {files >> 20} MiB are mapped files");
            (peak - files).ShouldBeLessThan(ContainerBytes, node.Name);
        }
    }

    private static long BytesOf(NodeProcess node, string name)
    {
        string line = File.ReadLines($"/proc/{node.Life.Id}/status").Single(each => each.StartsWith(name, StringComparison.Ordinal));
        return long.Parse(line.Split(['\t', ' '], StringSplitOptions.RemoveEmptyEntries)[1]) << 10;
    }

    internal static async Task<Socket> ConnectAsync(NodeProcess node, string request)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        await socket.ConnectAsync(IPAddress.Loopback, node.HttpPort);
        if (request.Length > 0)
            await socket.SendAsync(Encoding.ASCII.GetBytes(request));
        return socket;
    }

    // With connections of its own, as a probe has.
    internal static async Task ServesOperatorsAsync(NodeProcess node)
    {
        foreach (string path in OperatorPaths)
        {
            await Wait.UntilAsync($"{node.Name} answers {path}", async () =>
            {
                using HttpClient http = KvHttp.NewClient();
                return (await new KvHttp(http, node.Url).TryGetAsync(path))?.Status == 200;
            });
        }
    }

    // A read of so many values has the node's memory for itself, so it may have to wait for another one to end.
    internal static Task ResolveAsync(NodeProcess node, string path) => Wait.UntilAsync("the key is read and resolved", async () =>
    {
        KvAnswer read = await node.Http.GetAsync(path);
        if (read.Status != 300)
            return false;
        return (await node.Http.PutAsync(path, "resolved", read.Context)).Status == 204
            && (await node.Http.GetAsync(path)).Texts is ["resolved"];
    });
}
