using System.Text.Json;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Security;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>The configuration of a test cluster.</summary>
internal sealed record ClusterShape
{
    /// <summary>The deadline of a request with <see cref="HasLongTimeout"/>. A busy machine stalls a healthy node for seconds.</summary>
    public static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(10);

    public static readonly string LongTimeoutFlag = $"--Limits:RequestTimeoutMillis={(int)LongTimeout.TotalMilliseconds}";

    public int Nodes { get; init; } = 3;

    /// <summary>The nodes get certificates; see <see cref="SecureCluster"/>.</summary>
    public bool IsSecure { get; init; }

    /// <summary>Flags of every node. Small segments by default, because a test is not a disk benchmark.</summary>
    public IReadOnlyList<string> Settings { get; init; } = ["--Store:SegmentBytes=4194304"];

    /// <summary>The nodes begin to deliver hints within a second instead of ten; for tests that wait for them.</summary>
    public bool HasQuickHints { get; init; }

    /// <summary>Requests have <see cref="LongTimeout"/> instead of two seconds; for tests in which a request must succeed.</summary>
    /// <remarks>Some refusals take longer too: a transaction waits two timeouts for a majority.</remarks>
    public bool HasLongTimeout { get; init; }

    /// <summary>The command prefix of a node, by its index from 0.</summary>
    public Func<int, TempDirectory, IReadOnlyList<string>> Wrapper { get; init; } = static (_, _) => [];

    /// <summary>The address of a node, by its index from 0.</summary>
    public Func<int, string> HostOf { get; init; } = static _ => "127.0.0.1";

    /// <summary>The member list entry that the first node gets for the second.</summary>
    public Func<NodeProcess, NodeProcess, string> MemberFor { get; init; } = static (_, member) => member.Member;

    /// <summary>All arguments of a node in the sample program, from it and all nodes; null for servers.</summary>
    public Func<NodeProcess, IReadOnlyList<NodeProcess>, IReadOnlyList<string>>? ProgramArguments { get; init; }

    /// <summary>Called for each node before its first start.</summary>
    public Action<NodeProcess> Prepare { get; init; } = static _ => { };

    /// <summary>Starts the nodes and waits for them. By default all start, and reach each other.</summary>
    public Func<ProcessCluster, Task> Start { get; init; } = static cluster =>
    {
        foreach (NodeProcess node in cluster.Nodes)
            node.Start();
        return cluster.WaitWholeAsync();
    };
}

/// <summary>Nodes as processes on free loopback ports, with data in a temporary directory.</summary>
internal sealed class ProcessCluster : IAsyncDisposable
{
    private const int PortInUse = 3;
    private const int PortAttempts = 5;

    // HTTP, the peer protocol and Akka.Remote.
    private const int PortsPerNode = 3;

    private readonly HttpClient _http;
    private readonly ClusterShape _shape;
    private readonly List<NodeProcess> _nodes = [];

    private ProcessCluster(ClusterShape shape)
    {
        _shape = shape;
        _http = shape.IsSecure ? SecureCluster.NewClient(this.Certificates()) : KvHttp.NewClient();
        if (shape.IsSecure)
        {
            this.Certificates().Init();
            this.Certificates().IssueClient("admin");
        }

        int[] ports = FreePorts.Take(PortsPerNode * shape.Nodes);
        foreach (int[] own in ports.Chunk(PortsPerNode))
            Add(own);
        foreach (NodeProcess node in _nodes)
            Prepare(node, [.. _nodes.SelectMany(member => new[] { "--member", shape.MemberFor(node, member) })]);
    }

    public IReadOnlyList<NodeProcess> Nodes => _nodes;

    public TempDirectory Work { get; } = new();

    public string CertificatePath => Path.Combine(Work.Path, "certs");

    private string Text => string.Join('\n', Nodes.Select(node => $"=== {node.Name} ===\n{node.Text}"));

    /// <summary>
    /// Starts a cluster, runs the test, and ends every process. An exception contains the output of the nodes.
    /// </summary>
    public static async Task RunAsync(ITestOutputHelper output, ClusterShape shape, Func<ProcessCluster, Task> test)
    {
        await using var cluster = await StartAsync(shape);
        await cluster.RunAsync(output, test);
    }

    /// <summary>Runs a test on this cluster. An exception contains the output of the nodes.</summary>
    public async Task RunAsync(ITestOutputHelper output, Func<ProcessCluster, Task> test)
    {
        try
        {
            await test(this);
        }
        catch (Exception failure)
        {
            string lines = Text;
            output.WriteLine(lines);
            throw new ClusterTestException(
                $"{failure.Message}\n\n{CoreWaits.Of(Nodes)}\nLast output of the nodes:\n{Tail(lines, 4000)}", failure);
        }
    }

    /// <summary>
    /// Starts an additional node that requests to join through another; it becomes ready when its join is committed.
    /// </summary>
    public NodeProcess Join(NodeProcess at, string? datacenter = null)
    {
        NodeProcess joiner = Add(FreePorts.Take(PortsPerNode));
        Prepare(joiner, ["--member", datacenter is null ? joiner.Member : $"{joiner.Member},datacenter={datacenter}", "--join", at.Url.ToString()]);
        joiner.Start();
        return joiner;
    }

    /// <summary>A client of some nodes, which waits longer than their deadline.</summary>
    public AkkaKvClient Connect(params IEnumerable<NodeProcess> nodes)
    {
        var options = new AkkaKvClientOptions { Endpoints = [.. nodes.Select(static node => node.Url)] };
        if (_shape.HasLongTimeout)
        {
            options = options with
            {
                ConnectTimeout = ClusterShape.LongTimeout, AttemptTimeout = ClusterShape.LongTimeout * 1.5, Deadline = Wait.Long,
            };
        }

        return new AkkaKvClient(options, TimeProvider.System, new Random(1));
    }

    /// <summary>Waits until every node is ready and reaches every other.</summary>
    public async Task WaitWholeAsync()
    {
        // All nodes first, because only this wait notices a node that has ended, for example because its port was taken.
        foreach (var node in Nodes)
            await node.WaitReadyAsync();
        foreach (var node in Nodes)
            await WaitReachableAsync(node, Nodes.Count);
    }

    /// <summary>Waits until a node reaches exactly this many members, itself included.</summary>
    public static Task WaitReachableAsync(NodeProcess node, int count) =>
        Wait.UntilAsync($"{node.Name} reaches {count} members", async () => (await ReachableAsync(node))?.Count == count);

    /// <summary>The members that a node reports as reachable; null when it does not respond.</summary>
    public static async Task<IReadOnlyList<string>?> ReachableAsync(NodeProcess node)
    {
        if (await node.Http.TryGetAsync("/cluster/members") is not { Status: 200 } answer)
            return null;
        return [.. answer.Json.GetProperty("members").EnumerateArray().Where(IsReachable)
            .Select(member => member.GetProperty("name").GetString()!)];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
            await node.DisposeAsync();
        _http.Dispose();
        Work.Dispose();
    }

    public static async Task<ProcessCluster> StartAsync(ClusterShape shape)
    {
        for (int attempt = 1; ; attempt++)
        {
            var cluster = new ProcessCluster(shape);
            try
            {
                await shape.Start(cluster);
                return cluster;
            }
            catch (NodeEndedException ended) when (ended.ExitCode == PortInUse && attempt < PortAttempts)
            {
                // Another process took a port between the choice and the start: choose other ports.
                await cluster.DisposeAsync();
            }
            catch (Exception failure)
            {
                string lines = cluster.Text;
                await cluster.DisposeAsync();
                throw new ClusterTestException($"The cluster did not start: {failure.Message}\n{lines}", failure);
            }
        }
    }

    private NodeProcess Add(int[] ports)
    {
        var node = new NodeProcess(
            $"node-{_nodes.Count + 1}", _shape.HostOf(_nodes.Count), ports[0], ports[1], Work.Path, _http, akkaPort: ports[2],
            prefix: _shape.ProgramArguments is null ? "" : "/akkakv")
        {
            Scheme = _shape.IsSecure ? "https" : "http",
        };
        if (_shape.IsSecure)
            this.Certificates().IssueNode(node.Name, [node.Url.Host]);
        _nodes.Add(node);
        return node;
    }

    private void Prepare(NodeProcess node, IReadOnlyList<string> members)
    {
        string seeds = string.Join(',', _nodes.Select(member => member.Seed));
        string[] security = _shape.IsSecure ? [$"--certs={CertificatePath}"] : node.Url.IsLoopback ? [] : ["--insecure"];
        string[] hints = _shape.HasQuickHints ? ["--Hints:SpreadMillis=1000"] : [];
        string[] timeout = _shape.HasLongTimeout ? [ClusterShape.LongTimeoutFlag] : [];
        node.Arguments = _shape.ProgramArguments?.Invoke(node, _nodes) ??
        [
            .. members, .. security, .. hints, .. timeout, $"--Akka:Port={node.AkkaPort}", $"--Akka:Seeds={seeds}", .. _shape.Settings,
        ];
        node.Wrapper = _shape.Wrapper(_nodes.IndexOf(node), Work);
        _shape.Prepare(node);
    }

    private static bool IsReachable(JsonElement member) => member.GetProperty("reachable").GetBoolean();

    private static string Tail(string text, int length) => text.Length <= length ? text : "…" + text[^length..];
}

/// <summary>A test on processes failed; the message contains the output of the nodes.</summary>
internal sealed class ClusterTestException(string message, Exception cause) : Exception(message, cause);
