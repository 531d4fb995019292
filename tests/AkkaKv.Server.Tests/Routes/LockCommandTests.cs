using System.Diagnostics;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Tests;

namespace AkkaKv.Server.Tests.Routes;

[Collection(nameof(ServedNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LockCommandTests(ServedNode served)
{
    [TheoryExcept(Systems.Windows | Systems.MacOS, "needs the env of GNU, and /proc")]
    [InlineData("kill -QUIT $PPID")]
    [InlineData("kill -TERM $PPID; kill -HUP $PPID")]
    [InlineData("kill -USR1 $PPID")]
    [InlineData("kill -USR2 $PPID")]
    [InlineData("kill -ALRM $PPID")]
    [InlineData("kill -KILL $PPID")]
    [InlineData("(sleep 600 &); env -i sleep 600 & kill -KILL $PPID")]
    public async Task A_program_does_not_outlive_a_command_that_signals_end_at_once(string signals)
    {
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());
        using var profiles = new ScratchDirectory();
        string[] command = ["lock", signals, "--wait", "0s", "--lease", "2m", "-e", server.App.Urls.Single(), "--"];
        string script = $"trap '' TERM; echo started; read go; {signals}; read never";

        // A test run in the background inherits an ignored SIGQUIT.
        using Process tool = Process.Start(new ProcessStartInfo(
            "env", ["--default-signal", "dotnet", Path.Combine(AppContext.BaseDirectory, "akkakv.dll"), .. command, "sh", "-c", script])
        {
            UseShellExecute = false,
            RedirectStandardInput = true, RedirectStandardOutput = true, Environment = { ["AKKAKV_CONFIG_DIR"] = profiles.File("none") },
        })!;
        await using StreamWriter input = tool.StandardInput;
        (await tool.StandardOutput.ReadLineAsync()).ShouldBe("started");
        (await CliRun.RunAsync([.. command, "true"], time: TimeProvider.System)).Code.ShouldBe(ExitCode.Conflict);

        await input.WriteLineAsync();

        // The output ends when the command and the program have both ended.
        (await tool.StandardOutput.ReadToEndAsync().WaitAsync(Wait.Long)).ShouldBeEmpty();
    }
}
