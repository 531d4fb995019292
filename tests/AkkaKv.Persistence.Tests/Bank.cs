using System.Net.Http.Json;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Persistence.Tests;

/// <summary>Processes of samples/Accounts. Each has its own network namespace, so its ports are free.</summary>
internal sealed class Bank(int size = 3, bool grows = false) : IAsyncDisposable
{
    private const string QuickFailover = """
        akka.remote { retry-gate-closed-for = 500ms, use-passive-connections = off }
        akka.cluster {
          gossip-interval = 250ms
          leader-actions-interval = 250ms
          retry-unsuccessful-join-after = 1s
          down-removal-margin = 500ms
          split-brain-resolver { stable-after = 2s, down-all-when-unstable = off }
          sharding { retry-interval = 500ms, rebalance-interval = 1s, handoff-timeout = 6s, entity-restart-backoff = 1s, shard-failure-backoff = 1s }
        }
        """;

    private readonly TempDirectory _data = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(60) };
    private readonly List<(int Server, ChildProcess Process)> _started = [];

    public NamespaceNetwork Network { get; } = new(size);

    public int[] Servers { get; } = [.. Enumerable.Range(0, size)];

    /// <summary>The program of the next starts; null for this build's.</summary>
    public string? Program { get; set; }

    public string Logs => string.Join('\n', _started.Select(run => $"=== server {run.Server}\n{run.Process.Text}{run.Process.Ending}"));

    public ChildProcess this[int server] => _started.FindLast(run => run.Server == server).Process;

    /// <summary>Kills these servers if they run, and starts them on their data.</summary>
    public async Task RestartAsync(params int[] servers)
    {
        await Task.WhenAll(_started.Where(run => servers.Contains(run.Server)).Select(run => run.Process.DisposeAsync().AsTask()));
        foreach (int server in servers)
        {
            string[] command =
            [
                .. NamespaceNetwork.WrapperOf(server), "dotnet", Program ?? Path.Combine(AppContext.BaseDirectory, "Accounts.dll"),
                $"--Server={server + 1}", $"--Servers={string.Join(',', Servers.Select(each => $"{NamespaceNetwork.HostOf(each)}:4071"))}",
                $"--urls={UrlOf(server)}", "--Insecure=true", "--Logging:LogLevel:Default=Warning", $"--Hocon={QuickFailover}",
                $"--Grow={grows}", "--Admin=true",
            ];
            _started.Add((server, ChildProcess.Start(command, _data.Path, new Dictionary<string, string> { ["DOTNET_TieredPGO"] = "0" })));
        }
    }

    /// <summary>The body of a successful response, or null.</summary>
    public async Task<T?> SendAsync<T>(int server, HttpMethod method, string path)
        where T : class
    {
        try
        {
            using var request = new HttpRequestMessage(method, UrlOf(server) + path);
            // The client would repeat a request that meets a closed connection of its pool.
            request.Headers.ConnectionClose = true;
            using HttpResponseMessage response = await _http.SendAsync(request);
            return response.IsSuccessStatusCode ? await response.Content.ReadFromJsonAsync<T>() : null;
        }
        catch (Exception lost) when (lost is HttpRequestException or TaskCanceledException)
        {
            return null;
        }
    }

    public Task<T> GetAsync<T>(int server, string path)
        where T : class => Wait.ForAsync($"server {server} serves {path}", () => SendAsync<T>(server, HttpMethod.Get, path));

    public async ValueTask DisposeAsync()
    {
        foreach ((_, ChildProcess process) in _started)
            await process.DisposeAsync();
        _http.Dispose();
        Network.Dispose();
        _data.Dispose();
    }

    private static string UrlOf(int server) => $"http://{NamespaceNetwork.HostOf(server)}:5000";
}
