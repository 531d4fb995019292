using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Access;
using AkkaKv.Cli.Backup;
using AkkaKv.Cli.Bench;
using AkkaKv.Cli.Certificates;
using AkkaKv.Cli.Commands;
using AkkaKv.Cli.Completion;
using AkkaKv.Cli.Doctor;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Ids;
using AkkaKv.Cli.Live;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Migration;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Pbm;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;
using AkkaKv.Security.Certificates;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli;

/// <summary>The tree of commands, and how a run of it ends.</summary>
internal static class CommandLine
{
    private static readonly string[] Watchable = ["status", "hints", "tombstones", "ring", "where", "cluster status"];

    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, CancellationToken cancellation)
    {
        try
        {
            return await InvokeAsync(arguments, terminal, isRepetition: false, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return terminal.Fail(ExitCode.Interrupted, "interrupted; a write that was under way may or may not have taken effect");
        }
    }

    public static RootCommand Build(Terminal terminal, ConnectionFlags connection, RefreshFlags refresh)
    {
        RootCommand root = Tree(terminal, connection);
        new CompletionCommands(terminal, connection, root).Add();
        foreach (string path in Watchable)
            refresh.AddWatchTo(path.Split(' ').Aggregate<string, Command>(root, ChildOf));
        return root;

        static Command ChildOf(Command parent, string name) => parent.Subcommands.Single(child => child.Name == name);
    }

    private static async Task<int> InvokeAsync(
        IReadOnlyList<string> arguments, Terminal terminal, bool isRepetition, CancellationToken cancellation)
    {
        var connection = new ConnectionFlags(terminal);
        var refresh = new RefreshFlags(connection);
        (ParseResult parse, IReadOnlyList<string> errors) = ArgumentParser.Parse(Build(terminal, connection, refresh), arguments);
        if (errors.Count > 0)
            return Misused(terminal, parse, errors);
        terminal.ShowsAllColumns = connection.IsWide(parse);
        try
        {
            if (isRepetition || refresh.ReadWatch(parse) is not { } options)
                return await parse.InvokeAsync(terminal.Invocation(), cancellation);
            var loop = new RefreshLoop(terminal, options, (screen, end) => InvokeAsync(arguments, screen, isRepetition: true, end));
            return await loop.RunAsync($"akkakv {PathOf(parse.CommandResult).TrimEnd()}", cancellation);
        }
        catch (AkkaKvException failure)
        {
            return new ErrorPrinter(terminal, connection.IsJson(parse)).Print(failure.Error);
        }
        catch (Exception failure) when (
            failure is UsageException or IOException or UnauthorizedAccessException or CertificateException or StoreOpenException)
        {
            TextPrinter.ForError(terminal).WriteLine($"akkakv: {failure.Message}", Tone.Bad);
            return failure is BackupException { IsDamage: true } ? ExitCode.StoreDamaged : ExitCode.Usage;
        }
    }

    private static RootCommand Tree(Terminal terminal, ConnectionFlags connection)
    {
        var root = new RootCommand(
            "AkkaKv: a replicated key-value store. Exit codes: 0 ok, 1 not found, 2 usage, 3 conflict, 4 refused, 5 unavailable, "
            + "6 indeterminate, 7 load incomplete, 8 repair incomplete, 9 measurement void, 10 store damaged, 11 lock lost, "
            + "12 access denied, 13 purge incomplete.");
        connection.AddTo(root);
        root.Subcommands.Add(new GetCommand(terminal, connection).Build());
        root.Subcommands.Add(new ItemsCommand(terminal, connection).Build());
        root.Subcommands.Add(new PutCommand(terminal, connection).Build());
        root.Subcommands.Add(new UpdateCommand(terminal, connection).Build());
        root.Subcommands.Add(new DeleteCommand(terminal, connection).Build());
        root.Subcommands.Add(new LockCommand(terminal, connection).Build());
        root.Subcommands.Add(new KeysCommand(terminal, connection).Build());
        root.Subcommands.Add(new WatchCommand(terminal, connection).Build());
        root.Subcommands.Add(new CountCommand(terminal, connection).Build());
        root.Subcommands.Add(new BucketCommand(terminal, connection).Build());
        root.Subcommands.Add(new LoadCommand(terminal, connection).Build());
        root.Subcommands.Add(new ExportCommand(terminal, connection).Build());
        root.Subcommands.Add(new ImportCommand(terminal, connection).Build());
        root.Subcommands.Add(new MigrateCommand(terminal, connection).Build());
        root.Subcommands.Add(new BackupCommand(terminal, connection).Build());
        root.Subcommands.Add(new RestoreCommand(terminal, connection).Build());
        root.Subcommands.Add(new StatusCommand(terminal, connection).Build());
        root.Subcommands.Add(new TopCommand(terminal, connection).Build());
        root.Subcommands.Add(new DoctorCommand(terminal, connection).Build());
        root.Subcommands.Add(new HintsCommand(terminal, connection).Build());
        root.Subcommands.Add(new RepairCommand(terminal, connection).Build());
        root.Subcommands.Add(new PurgeCommand(terminal, connection).Build());
        root.Subcommands.Add(new DrainCommand(connection).Build());
        root.Subcommands.Add(new TombstonesCommand(terminal, connection).Build());
        root.Subcommands.Add(new ClusterCommand(terminal, connection).Build());
        root.Subcommands.Add(new RevocationCommands(terminal, connection).AddTo(new CertCommand(terminal, connection).Build()));
        root.Subcommands.Add(new RingCommand(terminal, connection).Build());
        root.Subcommands.Add(new WhereCommand(terminal, connection).Build());
        root.Subcommands.Add(new PbmCommand(terminal, connection).Build());
        root.Subcommands.Add(new Command("id", "Issues and decodes unique ids, and compares the id schemes.")
        {
            new IdNextCommand(terminal, connection).Build(),
            new IdDecodeCommand(terminal, connection).Build(),
            new IdCompareCommand(terminal, connection).Build(),
            new IdLayoutCommand(terminal, connection).Build(),
        });
        root.Subcommands.Add(new StoreCommand(terminal, connection).Build());
        root.Subcommands.Add(new BenchCommand(terminal, connection).Build());
        foreach (Command command in new AccessCommands(terminal, connection).Build())
            root.Subcommands.Add(command);
        root.Subcommands.Add(new ProfileCommand(terminal, connection).Build());
        return root;
    }

    // "id next " for a command within another.
    private static string PathOf(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{PathOf(parent)}{command.Command.Name} " : "";

    private static int Misused(Terminal terminal, ParseResult parse, IReadOnlyList<string> errors)
    {
        foreach (string error in errors)
            TextPrinter.ForError(terminal).WriteLine($"akkakv: {error}", Tone.Bad);
        terminal.Error.WriteLine($"Run 'akkakv {PathOf(parse.CommandResult)}--help' for its options.");
        return ExitCode.Usage;
    }
}
