using System.Globalization;
using AkkaKv.Cluster.Tests.Http;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>A node of a cluster as a process, which can be killed and restarted with its data and its ports.</summary>
/// <param name="name">The node's name.</param>
/// <param name="host">The address of all its ports.</param>
/// <param name="httpPort">The port of HTTP.</param>
/// <param name="peerPort">The port for other nodes.</param>
/// <param name="workDirectory">The process's working directory, which contains its data.</param>
/// <param name="http">Sends requests to the node.</param>
/// <param name="akkaPort">The port of Akka.Remote.</param>
/// <param name="prefix">The path before all requests: empty for a server, and <c>/akkakv</c> in the sample program.</param>
internal sealed class NodeProcess(
    string name, string host, int httpPort, int peerPort, string workDirectory, HttpClient http, int? akkaPort = null, string prefix = "")
    : IAsyncDisposable
{
    private readonly List<ChildProcess> _lives = [];

    public string Name => name;

    public int HttpPort => httpPort;

    public int PeerPort => peerPort;

    /// <summary>The port of Akka.Remote: by default 100 past the peer port.</summary>
    public int AkkaPort => akkaPort ?? peerPort + 100;

    /// <summary>The address of the node's actor system, as a seed.</summary>
    public string Seed => $"{host}:{AkkaPort}";

    public string Scheme { get; init; } = "http";

    public Uri Url => new($"{Scheme}://{host}:{httpPort}{prefix}");

    public string DataDirectory { get; set; } = Path.Combine(workDirectory, name);

    /// <summary>The node's entry in the member list on the command line.</summary>
    public string Member => $"name={name},endpoint={host}:{peerPort},http={Scheme}://{host}:{httpPort}";

    /// <summary>The server's assembly for the next start.</summary>
    public string Server { get; set; } = Programs.Server;

    /// <summary>The settings for the next start.</summary>
    public IReadOnlyList<string> Arguments { get; set; } = [];

    /// <summary>The command prefix for the next start, for example a tracer.</summary>
    public IReadOnlyList<string> Wrapper { get; set; } = [];

    /// <summary>The entry for a node that reaches this one through another loopback port.</summary>
    public string MemberAt(string endpoint) => $"name={name},endpoint={endpoint},http={Scheme}://{host}:{httpPort}";

    public KvHttp Http => new(http, Url);

    public bool HasStarted => _lives.Count > 0;

    public ChildProcess Life => _lives[^1];

    private IReadOnlyList<string> Program => prefix.Length == 0
        ? [Server, "--node", name, "--data", DataDirectory, .. Arguments, "--exit-with-parent"]
        : [Programs.Embedded, .. Arguments];

    public string Text => string.Join("\n--- restarted ---\n", _lives.Select(life => life.Text + life.Ending));

    public void Start() => _lives.Add(ChildProcess.Start([.. Wrapper, Programs.Dotnet, "exec", .. Program], workDirectory));

    /// <summary>Waits until /ready returns 200.</summary>
    public Task WaitReadyAsync() => Wait.UntilAsync($"{name} is ready", async () =>
    {
        if (Life.HasExited)
            throw new NodeEndedException(name, await Life.WaitForExitAsync(), Life.Text);
        return (await Http.TryGetAsync("/ready"))?.Status == 200;
    });

    public Task WaitFoundedAsync() => Wait.UntilAsync("the cluster is founded", async () =>
        (await Http.GetAsync("/cluster/changes")).Json.GetProperty("clusterId").GetString() is { Length: > 0 });

    /// <summary>The values in /metrics of the series that begin with the name, and whose labels contain the text.</summary>
    public async Task<long[]> MetricAsync(string metric, string label = "") =>
    [
        .. (await Http.GetAsync("/metrics", accept: null)).Text.Split('\n')
            .Where(line => line.StartsWith(metric, StringComparison.Ordinal) && line.Contains(label, StringComparison.Ordinal))
            .Select(line => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)),
    ];

    /// <summary>Kills the process without warning; unlike a power failure, the system's memory survives.</summary>
    public async Task KillAsync()
    {
        Life.Signal(Signals.Kill);
        await Life.WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public async Task<int> TerminateAsync()
    {
        if (OperatingSystem.IsWindows())
            return await EndInputAsync();
        Life.Signal(Signals.Terminate);
        return await Life.WaitForExitAsync();
    }

    /// <summary>Closes the standard input, which is how a launcher stops a node; works through a tracer too.</summary>
    public async Task<int> EndInputAsync()
    {
        Life.EndInput();
        return await Life.WaitForExitAsync();
    }

    public async Task RestartAsync()
    {
        Start();
        await WaitReadyAsync();
    }

    /// <summary>Waits until the process has ended after a signal, and starts it again.</summary>
    public async Task WaitEndAndRestartAsync()
    {
        await Life.WaitForExitAsync();
        await RestartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var life in _lives)
            await life.DisposeAsync();
    }
}

/// <summary>A node exited instead of becoming ready.</summary>
internal sealed class NodeEndedException(string node, int exitCode, string text)
    : Exception($"{node} exited with code {exitCode} before it was ready:\n{text}")
{
    public int ExitCode => exitCode;
}
