using System.Diagnostics;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>A cluster of node processes, some of them members, and the operator's commands.</summary>
internal sealed class ChangingCluster : IAsyncDisposable
{
    private static readonly TimeSpan ChangeMax = TimeSpan.FromMinutes(15);

    private readonly HttpClient _http = KvHttp.NewClient();
    private readonly ITestOutputHelper _output;
    private readonly bool _isEmbedded;

    /// <param name="output">The output of the test.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="isEmbedded">True for nodes in programs (samples/Embedded), false for servers.</param>
    public ChangingCluster(ITestOutputHelper output, int nodes, bool isEmbedded = false)
    {
        _output = output;
        _isEmbedded = isEmbedded;
        string prefix = isEmbedded ? "/akkakv" : "";
        int[] ports = FreePorts.Take(2 * nodes);
        All = [.. Enumerable.Range(0, nodes).Select(index =>
            new NodeProcess($"node-{index + 1}", "127.0.0.1", ports[2 * index], ports[(2 * index) + 1], Work.Path, _http, prefix: prefix))];
    }

    public TempDirectory Work { get; } = new();

    /// <summary>Further flags of every server.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Every node, started or not.</summary>
    public IReadOnlyList<NodeProcess> All { get; }

    /// <summary>Starts a cluster of the first nodes; each node lists them as members.</summary>
    public async Task StartAsync(int members)
    {
        NodeProcess[] first = [.. All.Take(members)];
        foreach (NodeProcess node in first)
        {
            node.Arguments = _isEmbedded
                ? ProgramArguments(node, first)
                : [.. first.SelectMany(member => new[] { "--member", member.Member }), .. Settings];
            node.Start();
        }

        foreach (NodeProcess node in first)
        {
            await node.WaitReadyAsync();
            await ProcessCluster.WaitReachableAsync(node, members);
        }
    }

    /// <summary>Starts a node that requests to join, and waits until the join is staged.</summary>
    public async Task JoinAsync(NodeProcess node, NodeProcess at)
    {
        node.Arguments = ["--member", node.Member, "--join", at.Url.ToString(), .. Settings];
        node.Start();

        // Polling with the command would start a process for each attempt.
        await Wait.UntilAsync($"{at.Name} knows {node.Name}",
            async () => (await at.Http.GetAsync("/cluster/changes")).Text.Contains(node.Name, StringComparison.Ordinal));
        await Wait.UntilAsync($"{node.Name} is staged",
            async () => (await CommandAsync(at, "cluster", "status")).Text.Contains(node.Name, StringComparison.Ordinal));
    }

    /// <summary>Commits the staged change and waits until it is done.</summary>
    public async Task<TimeSpan> CommitAsync(NodeProcess at)
    {
        ChildProcess plan = await CommandAsync(at, "cluster", "plan");
        _output.WriteLine(plan.Text);
        var watch = Stopwatch.StartNew();
        (int code, string text) = await RunAsync(at, ChangeMax, "cluster", "commit", "--wait");
        _output.WriteLine(text);
        code.ShouldBe(0, text);
        return watch.Elapsed;
    }

    public async Task<ChildProcess> CommandAsync(NodeProcess at, params string[] arguments)
    {
        ChildProcess command = Start(at, arguments);
        int code = await command.WaitForExitAsync(TimeSpan.FromMinutes(1));
        code.ShouldBe(0, $"akkakv {string.Join(' ', arguments)}: {command.Text}");
        return command;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess node in All)
            await node.DisposeAsync();
        _http.Dispose();
        Work.Dispose();
    }

    public static string[] ProgramArguments(NodeProcess node, NodeProcess[] members) =>
    [
        $"--Urls={node.Url.GetLeftPart(UriPartial.Authority)}",
        "--Logging:LogLevel:Default=Warning",
        $"--Remote:HostName={node.Url.Host}",
        $"--Remote:Port={node.AkkaPort}",
        $"--AkkaKv:Node:Name={node.Name}",
        $"--AkkaKv:Node:DataDirectory={node.DataDirectory}",
        .. members.SelectMany((member, index) => new[]
        {
            $"--Seeds:{index}=akka.tcp://program@{member.Seed}",
            $"--AkkaKv:Cluster:Members:{index}:Name={member.Name}",
            $"--AkkaKv:Cluster:Members:{index}:Endpoint={member.Url.Host}:{member.PeerPort}",
        }),
    ];

    public async Task<(int Code, string Text)> RunAsync(NodeProcess at, TimeSpan limit, params string[] arguments)
    {
        await using ChildProcess command = Start(at, arguments);
        int code = await command.WaitForExitAsync(limit);
        return (code, command.Text);
    }

    private ChildProcess Start(NodeProcess at, string[] arguments) => ChildProcess.Start(
        [Programs.Dotnet, "exec", Programs.CommandLineTool, .. arguments, "--endpoint", at.Url.ToString()], Work.Path);
}
