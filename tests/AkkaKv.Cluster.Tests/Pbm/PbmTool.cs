using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Pbm;

/// <summary><c>akkakv pbm</c> for one port, in the test's process.</summary>
internal sealed record PbmTool(int Port)
{
    public Dictionary<string, string> Variables { get; init; } = [];

    public Task<CliRun> RunAsync(string command, string input = "", bool isTerminal = false) => CliRun.RunAsync(
        ["pbm", $"127.0.0.1:{Port}", .. command.Split(' ', StringSplitOptions.RemoveEmptyEntries)],
        input: Encoding.UTF8.GetBytes(input),
        environment: Variables.GetValueOrDefault,
        keys: isTerminal ? "" : null).WaitAsync(2 * Wait.Long);

    /// <summary>Checks the exit code, and the output or the error.</summary>
    public async Task<string> ExpectAsync(string command, string pattern, int code = 0)
    {
        CliRun run = await RunAsync(command);
        run.Code.ShouldBe(code, $"{command}: {run.Out}{run.Error}");
        (code == 0 ? run.Out : run.Error).ShouldMatch(pattern);
        return run.Out;
    }

    /// <summary>Repeats a command until it succeeds with such output.</summary>
    public async Task<string> WaitForAsync(string command, string pattern)
    {
        CliRun? run = null;
        try
        {
            await Wait.UntilAsync(pattern, async () => (run = await RunAsync(command)).Code == 0 && Regex.IsMatch(run.Out, pattern));
            return run!.Out;
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{late.Message} '{command}' printed: {run?.Out}{run?.Error}", late);
        }
    }

    public Task WaitUpAsync(int members) => WaitForAsync("cluster show", $@"^(.* \| up \|  \| \S+\n){{{members}}}Count: {members} nodes$");
}
