using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Terminals;

/// <summary>A terminal: its keyboard and its screen.</summary>
internal sealed class TmuxPane(Tmux tmux, string name)
{
    /// <summary>Each prompt writes the last exit code to the title, so the title changes only after all output is on the screen.</summary>
    public const string Bash = """PS1='$ ' PROMPT_COMMAND='printf "\033]2;%s\007" $?' exec bash --norc --noprofile""";

    private const string Running = "running";

    public string Name => name;

    public Task TypeAsync(string keys) => CommandAsync("send-keys", "-l", "--", keys);

    /// <summary>The screen and the lines that have left it. Lines that the terminal had to wrap are joined.</summary>
    public async Task<string> TextAsync() => Recording.Plain(await ColouredAsync());

    public async Task<string> ColouredAsync() => (await CommandAsync("capture-pane", "-p", "-e", "-J", "-S", "-")).TrimEnd();

    /// <returns>The coloured screen that has matched.</returns>
    public Task<string> WaitForAsync(string pattern) => Wait.ForAsync($"the terminal '{name}' shows {pattern}", async () =>
        await ColouredAsync() is var screen && Regex.IsMatch(Recording.Plain(screen), pattern, RegexOptions.Multiline) ? screen : null);

    public async Task StartAsync(string command)
    {
        await CommandAsync("select-pane", "-T", Running);
        await TypeAsync(command + "\r");
    }

    public async Task<int> ExitCodeAsync()
    {
        string code = await Wait.ForAsync($"the command in the terminal '{name}' ends", async () =>
            await CommandAsync("display-message", "-p", "#{pane_title}") is not Running and var title ? title : null, 3 * Wait.Long);
        await WaitForAsync(@"\$\z");
        return int.Parse(code);
    }

    public async Task RunAsync(string command, int exitCode = 0)
    {
        await StartAsync(command);
        (await ExitCodeAsync()).ShouldBe(exitCode, command);
    }

    public Task ClearAsync() => RunAsync(@"printf '\033[H\033[2J\033[3J'");

    private Task<string> CommandAsync(string command, params string[] arguments) =>
        tmux.CommandAsync([command, "-t", name + ":", .. arguments]);
}
