using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Launching;

/// <summary>The program without --node, which users start first. Everything is read from its output.</summary>
internal sealed partial class Launcher : IAsyncDisposable
{
    private const int PortInUse = 3;

    private readonly HttpClient _http = KvHttp.NewClient();
    private readonly string[] _command;

    private Launcher(TempDirectory work, int httpPort, string[] command, IReadOnlyList<string> flags)
    {
        _command = command;
        Work = work;
        HttpPort = httpPort;
        Process = ChildProcess.Start([.. command, .. flags], work.Path);
        Http = [.. Enumerable.Range(httpPort, 3).Select(port => new KvHttp(_http, new Uri($"http://127.0.0.1:{port}")))];
    }

    public TempDirectory Work { get; }

    public int HttpPort { get; }

    public ChildProcess Process { get; private set; }

    /// <summary>The nodes, in order.</summary>
    public IReadOnlyList<KvHttp> Http { get; }

    /// <summary>The process ids of the nodes, from the banner.</summary>
    public IReadOnlyList<int> NodeIds =>
        [.. NodeLine().Matches(Process.Text).Select(match => int.Parse(match.Groups["pid"].Value, CultureInfo.InvariantCulture))];

    public static async Task RunAsync(ITestOutputHelper output, IReadOnlyList<string> flags, Func<Launcher, Task> test)
    {
        await using var launcher = await StartAsync(flags);
        try
        {
            await launcher.Process.WaitForTextAsync("Stop with Ctrl-C.");
            await test(launcher);
        }
        catch (Exception failure)
        {
            output.WriteLine(launcher.Process.Text);
            throw new ClusterTestException($"{failure.Message}\n\nOutput of the launcher:\n{launcher.Process.Text}", failure);
        }
    }

    /// <summary>The commands in the output: indented lines that begin with this program.</summary>
    public IReadOnlyList<string> Commands(string program) =>
        [.. Process.Text.Split('\n').Where(line => line.StartsWith("  " + program, StringComparison.Ordinal)).Select(line => line.Trim())];

    /// <summary>Stops the cluster, and starts its directory with other flags.</summary>
    public async Task RestartAsync(IReadOnlyList<string> flags, string until = "Stop with Ctrl-C.")
    {
        Process.Signal(Signals.Terminate);
        (await Process.WaitForExitAsync()).ShouldBe(0);
        await Process.DisposeAsync();
        Process = ChildProcess.Start([.. _command, .. flags], Work.Path);
        await Process.WaitForTextAsync(until);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (int node in NodeIds.Where(Signals.IsRunning))
            Signals.Send(node, Signals.Kill);
        await Process.DisposeAsync();
        _http.Dispose();
        Work.Dispose();
    }

    private static async Task<Launcher> StartAsync(IReadOnlyList<string> flags)
    {
        while (true)
        {
            var work = new TempDirectory();
            int httpPort = FreePorts.TakeRow(3);
            int peerPort = FreePorts.TakeRow(3);
            var launcher = new Launcher(
                work,
                httpPort,
                [
                    Programs.Dotnet, Programs.Server, "--http-port", $"{httpPort}", "--peer-port", $"{peerPort}",
                    "--data", work.Of("data of a person"),
                ],
                flags);
            ChildProcess process = launcher.Process;
            await Wait.UntilAsync(
                "the launcher is ready or ends", () => process.HasExited || process.Text.Contains("Stop with", StringComparison.Ordinal));
            if (!process.HasExited || await process.WaitForExitAsync() != PortInUse)
                return launcher;
            await launcher.DisposeAsync();
        }
    }

    [GeneratedRegex(@"^  node-\d  https?://127\.0\.0\.1:\d+  pid (?<pid>\d+)$", RegexOptions.Multiline, matchTimeoutMilliseconds: 1000)]
    private static partial Regex NodeLine();
}
