using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Metrics;
using AkkaKv.Node.Options;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Sharding;
using AkkaKv.Node.Stores;
using AkkaKv.Redis;
using AkkaKv.Server.Metrics;
using AkkaKv.Storage;
using AkkaKv.Wire.Codec;
using Microsoft.AspNetCore.Builder;

namespace AkkaKv.Server.Tests.Metrics;

/// <summary>Listeners of spans and meters see the whole process, so these tests run alone.</summary>
[CollectionDefinition(nameof(ObservedCluster), DisableParallelization = true)]
public sealed class ObservedClusterCollection;

/// <summary>The nodes a, b and c on real disks and sockets, with N = R = W = 2. Node a serves clients and <c>/metrics</c>.</summary>
internal sealed class ObservedCluster : IAsyncDisposable
{
    private const int Partitions = 8;
    private const int Loops = 2;

    private static readonly NodeId[] Names = [new("a"), new("b"), new("c")];

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("akkakv-telemetry-");
    private readonly WebApplication _app;
    private readonly Action<Message>? _sent;

    private ObservedCluster((string From, string To)? cut, Action<Message>? sent)
    {
        _sent = sent;
        Nodes = [.. Names.Select(Open)];
        foreach (KvNode node in Nodes)
        {
            foreach (KvNode peer in Nodes.Where(peer => sent is null && peer != node && (node.Self.Name, peer.Self.Name) != cut))
                node.SetPeerEndpoint(peer.Self, "127.0.0.1", peer.Bind().Port);
            node.Start();
        }

        foreach (KvNode node in sent is null ? [] : Nodes)
            Array.ForEach([.. Names.Except([node.Self])], peer => node.Host.ReportLink(peer, isOpen: true));
        Metrics = new NodeMetrics(Nodes[0], "a", TimeProvider.System);
        (var redis, var any) = (new RedisFacade(), new IPEndPoint(IPAddress.Loopback, 0));
        var options = new HttpFacadeOptions
        {
            Listen = any,
            OtherProtocols = [(any, redis.ServeAsync, "redis"), (any, redis.ServeMemcachedAsync, "memcached")],
            MapOperatorRoutes = routes => MetricsRoute.Map(routes, Metrics),
        };
        _app = HttpFacade.Build(options, Nodes[0], TimeProvider.System);
        redis.Open(Nodes[0], Nodes[0].Peers, _app.Services, TimeProvider.System);

        // Without a facade, a node declines the transactions of others.
        foreach (KvNode node in sent is null ? [] : Nodes[1..])
            new RedisFacade().Open(node, node.Peers, _app.Services, TimeProvider.System);
    }

    public List<KvNode> Nodes { get; }

    public NodeMetrics Metrics { get; }

    public HttpClient Http { get; } = new();

    /// <param name="cut">A node that cannot dial another one, because it does not know its port.</param>
    /// <param name="sent">Gets each message between nodes, which then passes the codec but no socket.</param>
    public static async Task<ObservedCluster> StartAsync((string From, string To)? cut = null, Action<Message>? sent = null)
    {
        var cluster = new ObservedCluster(cut, sent);
        await cluster._app.StartAsync();
        cluster.Http.BaseAddress = new Uri(cluster._app.Urls.First());
        foreach (KvNode node in cluster.Nodes)
        {
            int reached = node.Self.Name == cut?.From || node.Self.Name == cut?.To ? 2 : 3;

            // With a cut the founders never meet, so none of them gets ready.
            await Wait.UntilAsync("all nodes reach each other", async () =>
                (cut is not null || (await node.HealthAsync()).Value.Ready) && (await node.MembersAsync()).Value.Count(member => member.Reachable) == reached);
        }

        // Leaves the event loop.
        await Task.Yield();
        await cluster.ScrapeAsync();
        return cluster;
    }

    /// <summary>Returns when all partitions order their writes.</summary>
    public static async Task<ObservedCluster> StartOrderingAsync(Action<Message>? sent = null)
    {
        ObservedCluster cluster = await StartAsync(sent: sent);
        (var put, var ifAbsent) = (new PutRequest(new byte[1], LastWriteWins: true), new RequestOptions { Order = WriteOrder.IfUnchanged });
        IEnumerable<EntryKey> keys = Enumerable.Range(0, 1000).Select(number => EntryKey.FromText("first", $"{number}"));
        foreach (EntryKey key in keys.DistinctBy(key => PartitionShards.PartitionOf(key, Partitions)))
        {
            await Wait.UntilAsync("a primary refuses a second value", async () =>
                (await cluster.Nodes[0].PutAsync(key, put, ifAbsent)).Error?.Code == KvErrorCode.PreconditionFailed);
        }

        await Task.Yield();
        return cluster;
    }

    public AkkaKvClient Connect() => new(
        new AkkaKvClientOptions { Endpoints = [Http.BaseAddress!], AttemptTimeout = Wait.Long, Deadline = Wait.Long },
        TimeProvider.System,
        new Random(1));

    public async Task<string[]> ScrapeAsync(string accept = "text/plain")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/metrics") { Headers = { { "Accept", accept } } };
        using HttpResponseMessage response = (await Http.SendAsync(request)).EnsureSuccessStatusCode();
        return [.. (await response.Content.ReadAsStringAsync()).Split('\n').Where(line => line is [not '#', ..])];
    }

    /// <summary>Sends lines to the port of Redis or of memcached, and waits for all replies.</summary>
    public async Task SendAsync(string protocol, params string[] lines)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, new Uri(_app.Urls.ElementAt(protocol == "redis" ? 1 : 2)).Port);
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(string.Join("\r\n", [.. lines, "quit", ""])));
        await connection.GetStream().CopyToAsync(Stream.Null).WaitAsync(Wait.Long);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
        Metrics.Dispose();
        foreach (KvNode node in Nodes)
            await node.DisposeAsync();
        _data.Delete(recursive: true);
    }

    private KvNode Open(NodeId self)
    {
        var gateway = new GatewayOptions
        {
            ContextSecret = "s"u8.ToArray(),
            Places = [],
            Quorum = new QuorumDefaults(2, 2, 2),
            Gateways = Loops,
            Timeout = TimeSpan.FromSeconds(30),
        };
        var ring = new RingTopology(1, Partitions, 2, [.. Names.Select(name => new RingMember(name))]);
        var actors = new NodeOptions(self, ring, gateway, new ReplicaOptions()) { Votes = true };
        var store = new StoreOptions
        {
            Node = self.Name, Cluster = "test", Time = TimeProvider.System, DrawId = () => self.Name[0], SegmentBytes = 1 << 20,
        };
        string directory = _data.CreateSubdirectory(self.Name).FullName;
        PeerEndpoint[] peers = [.. Names.Where(name => name != self).Select(name => new PeerEndpoint(name, "127.0.0.1", 0))];
        var plan = new KvNodePlan(
            new NodePlan(actors, Loops, store, directory, SiblingsWarn: 25, _ => { }),
            new RuntimeOptions { Self = self, Cluster = "test", RingPartitions = Partitions, Loops = Loops, Peers = peers });
        return KvNode.Open(_sent is null ? plan : plan with { Runtime = plan.Runtime with { Transport = Send } }, TimeProvider.System);

        void Send(Address to, Message message)
        {
            _sent(message);
            var bytes = new ArrayBufferWriter<byte>();
            WireCodec.Instance.Encode(self, to.Role, to.Number, message, bytes);
            WireCodec.Instance.TryDecode(self, bytes.WrittenSpan, out Received received).ShouldBeTrue();
            Nodes.Single(node => node.Self == to.Node).Host.Receive(received);
        }
    }
}
