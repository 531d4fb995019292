using System.Collections;
using System.Diagnostics;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>
/// A process whose output is kept. Its standard input stays open, so a node started with --exit-with-parent
/// stops when the tests die. Disposing ends the process and all of its children. The environment names a proxy that does not exist,
/// because no program may use one to reach a node.
/// </summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    private const string DeadProxy = "http://127.0.0.1:1";

    private static readonly string[] ProxyVariables = ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];

    private readonly Process _process;
    private readonly List<string> _lines = [];
    private readonly Lock _turn = new();
    private bool _disposed;

    private ChildProcess(Process process) => _process = process;

    public int Id { get; private init; }

    public bool HasExited => _process.HasExited;

    /// <summary>The output so far, both streams.</summary>
    public string Text
    {
        get
        {
            lock (_turn)
                return string.Join('\n', _lines);
        }
    }

    /// <summary>The exit code and time as a last line; empty while the process runs.</summary>
    public string Ending =>
        _disposed || !_process.HasExited ? "" : $"\n(ended with exit code {_process.ExitCode} at {_process.ExitTime:HH:mm:ss.fff})";

    public static ChildProcess Start(IReadOnlyList<string> command, string directory, IReadOnlyDictionary<string, string>? variables = null)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            WorkingDirectory = directory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            if (variable.Key is string name && name.StartsWith("AKKAKV", StringComparison.OrdinalIgnoreCase))
                start.Environment.Remove(name);
        }

        start.Environment["AKKAKV_CONFIG_DIR"] = Path.Combine(directory, "akkakv-profiles");
        foreach (string name in ProxyVariables)
            start.Environment[name] = DeadProxy;
        start.Environment.Remove("no_proxy");
        start.Environment.Remove("NO_PROXY");
        foreach (var (name, value) in variables ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        var process = new Process { StartInfo = start };
        ChildProcess? child = null;
        process.OutputDataReceived += (_, line) => child!.Keep(line.Data);
        process.ErrorDataReceived += (_, line) => child!.Keep(line.Data);
        process.Start();
        child = new ChildProcess(process) { Id = process.Id };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return child;
    }

    /// <summary>Runs a program until it exits.</summary>
    public static async Task<(int ExitCode, string Text)> RunAsync(
        IReadOnlyList<string> command, string directory, IReadOnlyDictionary<string, string>? variables = null)
    {
        await using var process = Start(command, directory, variables);
        int code = await process.WaitForExitAsync();
        return (code, process.Text);
    }

    /// <summary>Waits until the process has exited and its output is complete.</summary>
    /// <returns>The exit code; 128 plus the number of the signal that ended it.</returns>
    public async Task<int> WaitForExitAsync(TimeSpan? limit = null)
    {
        try
        {
            await _process.WaitForExitAsync().WaitAsync(limit ?? Wait.Long);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"Process {Id} did not exit in time. Its output:\n{Text}", late);
        }

        return _process.ExitCode;
    }

    /// <summary>Waits for a line that contains the text, or for the process to exit.</summary>
    public async Task<string> WaitForTextAsync(string text)
    {
        await Wait.UntilAsync(
            $"\"{text}\" in the output of process {Id}", () => Text.Contains(text, StringComparison.Ordinal) || HasExited);
        string lines = Text;
        lines.ShouldContain(text);
        return lines;
    }

    public void Signal(int signal) => Signals.Send(Id, signal);

    public void WriteLine(string line) => _process.StandardInput.WriteLine(line);

    /// <summary>Closes the standard input, as the death of a launcher would.</summary>
    public void EndInput() => _process.StandardInput.Close();

    public async ValueTask DisposeAsync()
    {
        if (_disposed)
            return;
        _disposed = true;
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        await WaitForExitAsync();
        _process.Dispose();
    }

    private void Keep(string? line)
    {
        if (line is null)
            return;
        lock (_turn)
            _lines.Add(line);
    }
}
