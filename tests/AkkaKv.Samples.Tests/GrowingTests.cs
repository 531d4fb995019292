using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Samples.Tests;

/// <summary>Real processes of samples/Growing and of the server, whose founder loses its disk.</summary>
public sealed class GrowingTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Pages = 40;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TempDirectory _directory = new();
    private readonly int[] _ports = FreePorts.Take(3), _httpPorts = FreePorts.Take(3);
    private readonly HttpClient _http = new();
    private readonly List<ChildProcess> _started = [];
    private readonly long[] _visits = new long[Pages];

    [Fact]
    public void The_manual_shows_the_whole_program() => string.Join('\n', SourceTree.Lines("docs/using/akka.md"))
        .ShouldContain(string.Join('\n', SourceTree.Lines("samples/Growing/Program.cs")));

    [Fact]
    public async Task Equal_processes_found_one_store_and_an_emptied_founder_returns_to_it()
    {
        ChildProcess[] all = [StartProgram(0), StartProgram(1), StartProgram(2)];
        await UntilGrownAsync();
        await VisitAllAsync(0);

        var sinceKill = Stopwatch.StartNew();
        await WipeFirstAsync(all[0]);
        await VisitAllAsync(1);
        output.WriteLine($"All entities answered {sinceKill.Elapsed.TotalSeconds:0} s after the kill of the oldest process.");

        ChildProcess soleSeed = StartProgram(0, "--Join=false", $"--Seeds=127.0.0.1:{_ports[0]}");
        await soleSeed.WaitForTextAsync("expects this node as a member");
        (await TryAsync(0, HttpMethod.Get, "healthz")).ShouldBeNull();
        await WipeFirstAsync(soleSeed);

        all[0] = StartProgram(0, "--Join=false");
        await UntilGrownAsync();
        await VisitAllAsync(0);

        await Task.WhenAll(WipeFirstAsync(all[0]), KillAsync(all[1]), KillAsync(all[2]));
        await StartProgram(0).WaitForTextAsync("only when every seed says that it has none");
        StartProgram(1);
        StartProgram(2);
        await UntilGrownAsync();
        await VisitAllAsync(0);

        _started.SelectMany(process => process.Text.Split('\n'))
            .Where(line => line.Contains("SettingsDiffer", StringComparison.Ordinal) || line.Contains("akkakv-replica", StringComparison.Ordinal))
            .ShouldBeEmpty();
    }

    [Fact]
    public async Task An_emptied_server_founds_no_second_cluster()
    {
        ChildProcess first = StartServer(0, "--bootstrap");
        await StartServer(1, $"--join=http://127.0.0.1:{_httpPorts[0]}").WaitForTextAsync("node-2 runs");
        await WipeFirstAsync(first);

        ChildProcess again = StartServer(0, "--bootstrap");
        (await again.WaitForExitAsync()).ShouldBe(5);
        again.Text.ShouldContain("node-2 expects node-1 as a member");

        Directory.Delete(Path.Combine(_directory.Path, "data", "node-1"), recursive: true);
        ChildProcess launcher = Start("AkkaKv.Server", "--nodes=1", "--redis-port=0", "--data=data", $"--http-port={_httpPorts[2]}", $"--peer-port={_ports[2]}");
        (await launcher.WaitForExitAsync()).ShouldNotBe(0);
        launcher.Text.ShouldContain("Start with --nodes 2");
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (ChildProcess process in _started)
        {
            output.WriteLine(process.Text);
            await process.DisposeAsync();
        }

        _http.Dispose();
        _directory.Dispose();
    }

    private static Task<int> KillAsync(ChildProcess process)
    {
        process.Signal(Signals.Kill);
        return process.WaitForExitAsync();
    }

    private async Task WipeFirstAsync(ChildProcess first)
    {
        await KillAsync(first);
        Directory.Delete(Path.Combine(_directory.Path, "data", "node-1"), recursive: true);
    }

    private Task UntilGrownAsync() => Task.WhenAll(Enumerable.Range(0, 3).Select(at => Wait.UntilAsync(
        $"process {at} is a ready member of three",
        async () => await TryAsync(at, HttpMethod.Get, "members") == "3 members, N = 3, Settled" && await TryAsync(at, HttpMethod.Get, "healthz") is not null,
        Patience)));

    // A visit that has timed out may count too.
    private Task VisitAllAsync(int at) => Task.WhenAll(Enumerable.Range(0, Pages).Select(async page =>
    {
        string reply = await Wait.ForAsync($"page {page} answers", () => TryAsync(at, HttpMethod.Post, $"visits/{page}"), Patience);
        long visits = long.Parse(reply, CultureInfo.InvariantCulture);
        visits.ShouldBeGreaterThan(_visits[page]);
        _visits[page] = visits;
    }));

    private async Task<string?> TryAsync(int at, HttpMethod method, string path)
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_httpPorts[at]}/{path}");
            using HttpResponseMessage response = await _http.SendAsync(request);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private ChildProcess StartProgram(int at, params string[] more) => Start(
        "Growing",
        [
            $"--Name=node-{at + 1}", $"--Port={_ports[at]}", $"--urls=http://127.0.0.1:{_httpPorts[at]}", "--Logging:LogLevel:Default=None",
            $"--Seeds={string.Join(',', _ports.Select(port => $"127.0.0.1:{port}"))}", .. more,
        ]);

    private ChildProcess StartServer(int at, string admission) => Start(
        "AkkaKv.Server", $"--node=node-{at + 1}", $"--data=data/node-{at + 1}", "--Cluster:Partitions=16", admission,
        $"--member=name=node-{at + 1},endpoint=127.0.0.1:{_ports[at]},http=http://127.0.0.1:{_httpPorts[at]}");

    private ChildProcess Start(string program, params string[] arguments)
    {
        string dotnet = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet");
        _started.Add(ChildProcess.Start([dotnet, Path.Combine(AppContext.BaseDirectory, $"{program}.dll"), .. arguments], _directory.Path));
        return _started[^1];
    }
}
