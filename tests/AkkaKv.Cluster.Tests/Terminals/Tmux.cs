using AkkaKv.Architecture.Tests;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Terminals;

/// <summary>A tmux server of its own, with both programs on the path. Disposing ends everything that runs in its terminals.</summary>
internal sealed class Tmux : IAsyncDisposable
{
    public const int Columns = 80;
    public const int Rows = 24;

    private readonly ChildProcess _server;
    private readonly List<TmuxPane> _panes = [];

    private Tmux()
    {
        // Without this directory, fish indexes all manual pages in the background.
        Directory.CreateDirectory(Work.Of(".local/share/fish/generated_completions"));
        Directory.CreateDirectory(Work.Of("bin"));
        foreach ((string name, string program) in new[] { ("akkakv", Programs.CommandLineTool), ("akkakv-server", Programs.Server) })
            File.WriteAllText(Work.Of("bin/" + name), $"#!/bin/sh\nexec '{Programs.Dotnet}' exec '{program}' \"$@\"\n");
        string script = Path.Combine(SourceTree.Root, "tests/AkkaKv.Cluster.Tests/Terminals/server.sh");
        _server = ChildProcess.Start(["sh", script, Programs.DotnetRoot], Work.Path);
    }

    public TempDirectory Work { get; } = new();

    public static async Task RunAsync(Func<Tmux, Task> test)
    {
        await using var tmux = new Tmux();
        await Wait.UntilAsync("tmux runs", async () => (await tmux.TryAsync("set", "-g", "status", "off")).ExitCode == 0);
        await tmux.CommandAsync("set", "-g", "remain-on-exit", "on");
        try
        {
            await test(tmux);
        }
        catch (Exception failure)
        {
            string[] screens = await Task.WhenAll(tmux._panes.Select(async pane => $"=== {pane.Name} ===\n{await pane.TextAsync()}"));
            throw new ClusterTestException($"{failure.Message}\n{string.Join('\n', screens)}", failure);
        }
    }

    /// <summary>Opens a terminal, and waits for the prompt "$" of its shell.</summary>
    public async Task<TmuxPane> OpenAsync(string name, string shell = TmuxPane.Bash)
    {
        await CommandAsync("new-session", "-d", "-s", name, "-x", $"{Columns}", "-y", $"{Rows}", $"PATH=\"$PWD/bin:$PATH\"; {shell}");
        var pane = new TmuxPane(this, name);
        _panes.Add(pane);
        await pane.WaitForAsync(@"^\$ *$");
        return pane;
    }

    public async Task<string> CommandAsync(params string[] arguments)
    {
        (int code, string text) = await TryAsync(arguments);
        code.ShouldBe(0, text);
        return text;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Work.Dispose();
    }

    private Task<(int ExitCode, string Text)> TryAsync(params string[] arguments) =>
        ChildProcess.RunAsync(["tmux", "-u", "-N", "-S", "socket", .. arguments], Work.Path);
}
