using System.CommandLine;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Following;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Backup;

/// <summary><c>akkakv backup follow</c>: backs up a running cluster continuously, as a service.</summary>
internal sealed class BackupFollowCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Option<string> _to = new("--to") { Description = "The directory of the backups.", HelpName = "DIR", Required = true };
    private readonly Option<TimeSpan?> _interval = DurationOption.Of("--interval", "The time between instants, 100ms to 1m. Default: 10s.");
    private readonly Option<TimeSpan?> _keepFor = DurationOption.Of("--keep-for", "Delete older instants. Default: keep all.");

    public Command Build() => new Verb("follow", "Backs up continuously until it is stopped, for 'akkakv restore --at TIME'.", RunAsync)
    {
        _to, _interval, _keepFor,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var options = new FollowOptions { KeepFor = parse.GetValue(_keepFor) };
        options = options with { Interval = parse.GetValue(_interval) ?? options.Interval };
        using AkkaKvClient client = connection.Connect(parse);
        using var run = new FollowRun(new HttpCluster(client), parse.GetRequiredValue(_to), options, terminal.NewProgress());
        try
        {
            await run.RunAsync(cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // A signal is the normal end of a service.
            await terminal.Error.PrintLineAsync("stopped");
        }

        return ExitCode.Ok;
    }
}
