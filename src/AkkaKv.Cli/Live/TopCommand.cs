using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Live;

/// <summary><c>akkakv top</c>: the load of the cluster, from the same overview as the dashboard.</summary>
internal sealed class TopCommand(Terminal terminal, ConnectionFlags connection)
{
    /// <summary>Nodes stop measuring 10 s after the last request.</summary>
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(5);

    private readonly RefreshFlags _refresh = new(connection);

    public Command Build() =>
        new Verb("top", "Shows problems and the load of nodes, operations and keys, until q or Ctrl-C.", RunAsync) { _refresh.Pace };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        RefreshOptions options = _refresh.Read(parse);
        if (options.Interval > IntervalMax)
            throw new UsageException($"--interval must be at most {Shown.Age(IntervalMax)}, because nodes measure only while asked");
        using AkkaKvClient client = connection.Connect(parse);
        return await new RefreshLoop(terminal, options, ReportAsync).RunAsync("akkakv top", cancellation);

        async Task<int> ReportAsync(Terminal screen, CancellationToken end)
        {
            if (!(await client.OverviewAsync(end)).TryGetValue(out ClusterOverview? overview, out KvError? error))
                return new ErrorPrinter(screen, options.IsJson).Print(error);
            if (options.IsJson)
                await screen.OutText.PrintLineAsync(JsonText.LineOf(overview));
            else
                new OverviewPrinter(screen).Print(overview);
            return ExitCode.Ok;
        }
    }
}
