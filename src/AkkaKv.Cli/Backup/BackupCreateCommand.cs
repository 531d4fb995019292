using System.CommandLine;
using AkkaKv.Api.Backups;
using AkkaKv.Backup;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Backup;

/// <summary><c>akkakv backup create</c>: copies every node of a running cluster, and verifies the copies.</summary>
internal sealed class BackupCreateCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Option<string> _to = new("--to") { Description = "The directory of the backups.", HelpName = "DIR", Required = true };
    private readonly Option<bool> _full = new("--full") { Description = "Copy every file, and share none with the previous backup." };
    private readonly WithoutOption _without = new();
    private readonly Option<bool> _instant = new("--instant") { Description = "The default. It overrides --best-effort." };
    private readonly Option<bool> _bestEffort = new("--best-effort")
    {
        Description = "Keep a backup that may lack writes or have parts of transactions, if no whole one is possible.",
    };
    private readonly Option<bool> _withoutUnreachable = new("--without-unreachable")
    {
        Description = "Leave out unreachable members, if they are fewer than W.",
    };
    private readonly Option<int> _keep = KeepOption("--keep", "the N newest backups");
    private readonly Option<int> _daily = KeepOption("--keep-daily", "the last backup of each of N days");
    private readonly Option<int> _weekly = KeepOption("--keep-weekly", "the last backup of each of N weeks");
    private readonly Option<int> _monthly = KeepOption("--keep-monthly", "the last backup of each of N months");

    public Command Build() => new Verb("create", "Copies every node of a running cluster, and verifies the copies.", RunAsync)
    {
        _to, _full, _without, _withoutUnreachable, _bestEffort, _instant, _keep, _daily, _weekly, _monthly,
    };

    private static Option<int> KeepOption(string name, string kept) =>
        new(name) { Description = $"Keep {kept}, and delete those that no rule keeps.", HelpName = "N" };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var options = new BackupOptions
        {
            Full = parse.GetValue(_full),
            RequireInstant = parse.GetValue(_instant) || !parse.GetValue(_bestEffort),
            Without = parse.GetValue(_without) ?? [],
            WithoutUnreachable = parse.GetValue(_withoutUnreachable),
            Keep = parse.GetValue(_keep),
            KeepDaily = parse.GetValue(_daily),
            KeepWeekly = parse.GetValue(_weekly),
            KeepMonthly = parse.GetValue(_monthly),
        };
        using AkkaKvClient client = connection.Connect(parse);
        var run = new BackupRun(new HttpCluster(client), options, terminal.NewProgress());
        BackupResult made = await run.CreateAsync(parse.GetRequiredValue(_to), cancellation);
        new BackupPrinter(terminal, connection.IsJson(parse)).PrintCreated(made);
        return ExitCode.Ok;
    }
}
