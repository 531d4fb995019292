using System.CommandLine;
using AkkaKv.Api.Backups;
using AkkaKv.Backup;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;
using AkkaKv.Client;

namespace AkkaKv.Cli.Backup;

/// <summary><c>akkakv restore</c>: writes the keys, users and floors of a backup into a running cluster of any size.</summary>
internal sealed class RestoreCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _backup = BackupCommand.BackupArgument();
    private readonly Option<string?> _at = new("--at")
    {
        Description = "The last instant of a continuous backup up to this time, such as 2030-01-31T12:00:00Z.", HelpName = "TIME",
    };
    private readonly Option<string?> _bucket = new("--bucket", "-b") { Description = "Only this bucket. Default: all.", HelpName = "NAME" };
    private readonly Option<bool> _deleteOthers = new("--delete-others")
    {
        Description = "Also delete the keys that the backup lacks, and replace journals and the settings of buckets that have keys.",
    };
    private readonly WriteFlags _flags = new(terminal, connection);
    private readonly WithoutOption _without = new();
    private readonly KeyFileOption _keyFile = new();
    private readonly NumberFlags _numbers = new("users|numbers|settings|keys");

    public Command Build() => new Verb(
        "restore", "Writes the keys of a backup into a running cluster. Their values replace the present ones.", RunAsync)
    {
        _backup, _at, _bucket, _deleteOthers, _without, _flags.Resume, _flags.DryRun, _flags.Partial, _keyFile, _numbers.All,
    };

    private static DateTimeOffset TimeOf(string text) => ZonedTimeConverter.Parse(text) ?? throw new UsageException(
        $"--at must be a time with its zone, such as 2030-01-31T12:00:00Z or \"2030-01-31 13:00+01:00\"; found \"{text}\"");

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        RestoreOptions options = _numbers.Read(parse) with
        {
            At = parse.GetValue(_at) is { } time ? TimeOf(time) : null,
            Bucket = parse.GetValue(_bucket),
            DeleteOthers = parse.GetValue(_deleteOthers),
            DryRun = parse.GetValue(_flags.DryRun),
            Partial = parse.GetValue(_flags.Partial),
            Without = parse.GetValue(_without) ?? [],
            KeyFiles = parse.GetValue(_keyFile) ?? [],
            Resume = parse.GetValue(_flags.Resume),
        };
        using AkkaKvClient client = connection.Connect(parse);
        var run = new RestoreRun(new HttpCluster(client), options, terminal.NewProgress(), _flags.ChangesOf(parse));
        RestoreResult done = await run.RunAsync(parse.GetRequiredValue(_backup), cancellation);
        if (connection.IsJson(parse))
            JsonText.Print(terminal, done);
        else
            await terminal.OutText.PrintLineAsync(_flags.SummaryOf(parse, "restore", "restored", done));
        return done.Failed == 0 ? ExitCode.Ok : ExitCode.LoadIncomplete;
    }
}
