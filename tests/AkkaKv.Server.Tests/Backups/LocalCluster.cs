using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.AspNetCore;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Options;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Services;
using AkkaKv.Node.Stores;
using AkkaKv.Redis;
using AkkaKv.Security.Access;
using AkkaKv.Security.Certificates;
using AkkaKv.Server.Routes;
using AkkaKv.Storage;
using AkkaKv.Tests.Shared;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Real nodes on disks in this process, each with all client protocols.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    private const int PartitionsMin = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly ScratchDirectory _data = new();
    private readonly List<(InProcessNode Facade, RedisFacade Redis, WebApplication App)> _servers = [];
    private QuorumDefaults? _quorum;
    private TimeProvider _clock = TimeProvider.System;
    private Func<NodeOptions, NodeOptions>? _adjust;
    private Func<KvNodePlan, KvNodePlan>? _change;
    private int _urls = int.MaxValue;
    private Func<KvNode, KvNode, int> _portBetween = (_, peer) => peer.Bind().Port;
    private Dictionary<string, BucketDefaults> _buckets = [];

    public List<KvNode> Nodes { get; } = [];

    public KvNode Node => Nodes[0];

    /// <summary>The first node, as a program gets it from its services.</summary>
    public IAkkaKvNode Api => _servers[0].Facade;

    public string Url => UrlOf(0);

    /// <summary>It has a folder for each node.</summary>
    public string DataDirectory => _data.File("");

    public AccessControl Access => (AccessControl)_servers[0].Facade.Access!;

    /// <summary>The paths of all HTTP requests.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public ConcurrentQueue<AuditEvent> Audited { get; } = new();

    /// <summary>For a client on a fake clock, where such a pause would never end.</summary>
    public bool OmitsRetryAfter { get; set; }

    /// <param name="authority">The directory of the certificates, for a cluster with logins.</param>
    public static async Task<LocalCluster> StartAsync(int nodes = 1, string? authority = null, QuorumDefaults? quorum = null)
    {
        var cluster = new LocalCluster { _quorum = quorum };
        await cluster.OpenAsync(nodes, new KvLimits(), authority);
        return cluster;
    }

    /// <summary>Three nodes with settings of buckets.</summary>
    public static async Task<LocalCluster> StartAsync(Dictionary<string, BucketDefaults> buckets)
    {
        var cluster = new LocalCluster { _buckets = buckets };
        await cluster.OpenAsync(nodes: 3, new KvLimits(), authority: null);
        return cluster;
    }

    /// <summary>The nodes read this clock, and their timers keep real time.</summary>
    public static async Task<LocalCluster> StartAsync(
        int nodes, TimeProvider clock, Func<NodeOptions, NodeOptions>? adjust = null, Func<KvNodePlan, KvNodePlan>? change = null)
    {
        var cluster = new LocalCluster { _clock = clock, _adjust = adjust, _change = change };
        await cluster.OpenAsync(nodes, new KvLimits(), authority: null);
        return cluster;
    }

    /// <param name="portBetween">The port at which one node reaches another, such as that of a proxy.</param>
    public static async Task<LocalCluster> StartAsync(int nodes, Func<KvNode, KvNode, int> portBetween)
    {
        var cluster = new LocalCluster { _portBetween = portBetween };
        await cluster.OpenAsync(nodes, new KvLimits(), authority: null);
        return cluster;
    }

    /// <summary>Only the first member has a URL, as in a cluster of programs that has grown.</summary>
    public static async Task<LocalCluster> StartEmbeddedAsync(int nodes)
    {
        var cluster = new LocalCluster { _urls = 1 };
        await cluster.OpenAsync(nodes, new KvLimits(), authority: null);
        return cluster;
    }

    /// <summary>As a program gets it from its node: it repeats a request that was refused for the moment.</summary>
    public IAkkaKvClient ClientOf(int node) => InProcessNode.ClientOf(NodeLifecycle.Of(Nodes[node]), Patience);

    public async Task StopLastAsync()
    {
        await _servers[^1].App.StopAsync();
        await _servers[^1].App.DisposeAsync();
        await Nodes[^1].DisposeAsync();
        Nodes.RemoveAt(Nodes.Count - 1);
        _servers.RemoveAt(_servers.Count - 1);
    }

    /// <summary>A command for <see cref="RedisAsync"/> with arguments of any size. Each character is a byte.</summary>
    public static string CommandOf(params string[] parts) => $"*{parts.Length}" + string.Concat(parts.Select(part => $"\r\n${part.Length}\r\n{part}"));

    /// <param name="nodes">Null for those that run.</param>
    /// <param name="meanwhile">Runs while all nodes are down.</param>
    public async Task RestartAsync(KvLimits? limits = null, int? nodes = null, Action? meanwhile = null)
    {
        nodes ??= Nodes.Count;
        await StopAsync();
        meanwhile?.Invoke();
        await OpenAsync(nodes.Value, limits ?? new KvLimits(), authority: null);
    }

    public Task<CliRun> TryAsync(params string[] arguments) => TryAsync(arguments, CancellationToken.None);

    public Task<CliRun> TryAsync(string[] arguments, CancellationToken cancellation) => CliRun.RunAsync(
        [.. arguments, .. Enumerable.Range(0, Math.Min(_urls, Nodes.Count)).SelectMany(node => new[] { "-e", UrlOf(node) })],
        environment: name => _servers[0].Facade.Access is null ? null
            : name switch { "AKKAKV_USER" => "admin", "AKKAKV_PASSWORD" => TestAccess.Password, _ => null },
        time: TimeProvider.System,
        cancellation: cancellation);

    /// <summary>Runs a command that must succeed, and returns both outputs.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        CliRun run = await TryAsync(arguments);
        run.Code.ShouldBe(0, run.Error + run.Out);
        return run.Error + run.Out;
    }

    public Task<string> RedisAsync(params string[] lines) => SendAsync(1, lines);

    public Task<string> RedisAtAsync(int node, string[] lines) => SendAsync(1, lines, node);

    public Task<string> MemcachedAsync(params string[] lines) => SendAsync(2, lines);

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _data.Dispose();
    }

    private string UrlOf(int node) => _servers[node].App.Urls.First();

    private async Task<string> SendAsync(int listener, string[] lines, int node = 0)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, new Uri(_servers[node].App.Urls.ElementAt(listener)).Port);
        await connection.GetStream().WriteAsync(Encoding.Latin1.GetBytes(string.Join("\r\n", [.. lines, "quit", ""])));
        using var replies = new StreamReader(connection.GetStream(), Encoding.Latin1);
        return (await replies.ReadToEndAsync().WaitAsync(Patience)).Replace("\r\n", " ", StringComparison.Ordinal);
    }

    private async Task OpenAsync(int nodes, KvLimits limits, string? authority)
    {
        for (int node = 0; node < nodes; node++)
            await ListenAsync(limits, authority);
        RingMember[] members = [.. Enumerable.Range(0, nodes).Select(node => new RingMember(new NodeId($"n{node}")) { Http = node < _urls ? UrlOf(node) : "" })];
        Nodes.AddRange(Enumerable.Range(0, nodes).Select(node => Open(members, node, limits)));
        foreach (var (node, server) in Nodes.Zip(_servers))
        {
            foreach (KvNode peer in Nodes.Where(peer => peer != node))
                node.SetPeerEndpoint(peer.Self, "127.0.0.1", _portBetween(node, peer));
            node.Start();
            server.Facade.Lifecycle.Open(node);
            server.Redis.Open(node, node.Peers, server.App.Services, _clock);
        }

        EntryKey[] probes = [.. Enumerable.Range(0, 32).Select(number => EntryKey.FromText("strong:probe", $"{number}"))];
        foreach (IAkkaKvNode node in Nodes)
        {
            await Wait.UntilAsync(
                "the node votes at its format level",
                async () => (await node.StatusAsync()).ValueOrDefault?.Formats?.Level == (int)FormatLevels.Newest
                    && (await node.HealthAsync()).Value.Ready && (await node.GetManyAsync(probes)).All(read => read.IsSuccess),
                Patience);
        }

        if (authority is not null)
            (await Access.Admin.SetUpAsync(TestAccess.Password, isReset: false)).Error.ShouldBeNull();
    }

    private async Task ListenAsync(KvLimits limits, string? authority)
    {
        (var facade, var redis, var any) = (new InProcessNode(), new RedisFacade(), new IPEndPoint(IPAddress.Loopback, 0));
        if (authority is not null)
        {
            var access = new AccessOptions
            {
                RequiresLogin = true, Audit = Audited.Enqueue, PasswordIterations = 1, FailureDelay = TimeSpan.Zero,
                Certificates = new NodeCertificates(new NodeCertificateOptions(authority, "node-1"), TimeProvider.System),
                ClusterId = async () => (await facade.StatusAsync(default)).ValueOrDefault?.ClusterId,
            };
            facade.Lifecycle.Access = new AccessControl(access, facade, TimeProvider.System);
        }

        facade.Lifecycle.Configure("node", limits, new ClusterFacts("test", "fingerprint", 1, 1));
        var options = new HttpFacadeOptions
        {
            Listen = any,
            OtherProtocols = [(any, redis.ServeAsync, "redis"), (any, redis.ServeMemcachedAsync, "memcached")],
            UseMoreRoutes = OptionalRoutes.Use,
        };
        WebApplication app = HttpFacade.Build(options, facade, _clock);
        app.Services.GetRequiredService<DiagnosticListener>().Subscribe(new RequestLog(this));
        await app.StartAsync();
        _servers.Add((facade, redis, app));
    }

    private KvNode Open(RingMember[] members, int index, KvLimits limits)
    {
        (int replicas, int partitions) = (Math.Min(3, members.Length), members.Length > PartitionsMin ? 16 : PartitionsMin);
        (NodeId self, int majority) = (members[index].Node, (replicas / 2) + 1);
        var gateway = new GatewayOptions
        {
            ContextSecret = "s"u8.ToArray(), Places = [], Gateways = 1, Timeout = Patience, Limits = limits, Buckets = _buckets,
            Quorum = _quorum ?? new QuorumDefaults(replicas, majority, majority),
        };
        var actors = new NodeOptions(self, new RingTopology(1, partitions, replicas, members), gateway, new ReplicaOptions())
        {
            Votes = true,
            TopologyOptions = new(),
            Ids = new IdOptions { TicketNodes = [members[^1].Node], IncrementNodes = members.Length, IncrementIndex = index },
        };
        var store = new StoreOptions
        {
            Node = self.Name, Cluster = "test", Time = _clock, SegmentBytes = 8 << 20,
            DrawId = () => BitConverter.ToUInt64(Guid.NewGuid().ToByteArray()),
        };
        var runtime = new RuntimeOptions
        {
            Self = self, Cluster = "test", RingPartitions = partitions, Loops = 1, RunCallersAsynchronously = true,
            Peers = [.. members.Where(member => member.Node != self).Select(member => new PeerEndpoint(member.Node, "127.0.0.1", 0))],
        };
        string directory = Directory.CreateDirectory(_data.File(self.Name)).FullName;
        var plan = new KvNodePlan(new NodePlan(_adjust?.Invoke(actors) ?? actors, 1, store, directory, SiblingsWarn: 25, _ => { }), runtime);
        return KvNode.Open(_change?.Invoke(plan) ?? plan, _clock);
    }

    private async Task StopAsync()
    {
        while (Nodes.Count > 0)
            await StopLastAsync();
    }

    private sealed class RequestLog(LocalCluster cluster) : IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value is not { Key: "Microsoft.AspNetCore.Hosting.HttpRequestIn.Start", Value: HttpContext context })
                return;
            cluster.Requests.Enqueue(context.Request.Path.ToString());
            if (cluster.OmitsRetryAfter)
                context.Response.OnStarting(() => Task.FromResult(context.Response.Headers.Remove("Retry-After")));
        }

        public void OnError(Exception error) => throw error;

        public void OnCompleted() => cluster.Requests.Clear();
    }
}
