using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Cli.Access;
using AkkaKv.Cli.Backup;
using AkkaKv.Cli.Bench;
using AkkaKv.Cli.Certificates;
using AkkaKv.Cli.Commands;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Ids;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Pbm;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;

namespace AkkaKv.Cli;

/// <summary>The tree of commands, and how a run of it ends.</summary>
internal static class CommandLine
{
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, CancellationToken cancellation)
    {
        var connection = new ConnectionFlags(terminal);
        (ParseResult parse, IReadOnlyList<string> errors) = ArgumentParser.Parse(Tree(terminal, connection), arguments);
        if (errors.Count > 0)
            return Misused(terminal, parse, errors);
        var configuration = new InvocationConfiguration
        {
            Output = terminal.OutText,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };
        try
        {
            return await parse.InvokeAsync(configuration, cancellation);
        }
        catch (UsageException misuse)
        {
            await terminal.Error.WriteLineAsync($"akkakv: {misuse.Message}");
            return ExitCode.Usage;
        }
        catch (AkkaKvException failure)
        {
            return new ErrorPrinter(terminal, connection.IsJson(parse)).Print(failure.Error);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await terminal.Error.WriteLineAsync($"akkakv: {failure.Message}");
            return ExitCode.Usage;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            await terminal.Error.WriteLineAsync("akkakv: interrupted; a write that was under way may or may not have taken effect");
            return ExitCode.Interrupted;
        }
    }

    private static RootCommand Tree(Terminal terminal, ConnectionFlags connection)
    {
        var root = new RootCommand(
            "AkkaKv: a replicated key-value store. Exit codes: 0 ok, 1 not found, 2 usage, 3 conflict, 4 refused, 5 unavailable, "
            + "6 indeterminate, 7 load incomplete, 8 repair incomplete, 9 measurement void, 10 store damaged, 11 lock lost, "
            + "12 access denied.");
        connection.AddTo(root);
        root.Subcommands.Add(new GetCommand(terminal, connection).Build());
        root.Subcommands.Add(new PutCommand(terminal, connection).Build());
        root.Subcommands.Add(new UpdateCommand(terminal, connection).Build());
        root.Subcommands.Add(new DeleteCommand(terminal, connection).Build());
        root.Subcommands.Add(new LockCommand(terminal, connection).Build());
        root.Subcommands.Add(new KeysCommand(terminal, connection).Build());
        root.Subcommands.Add(new WatchCommand(terminal, connection).Build());
        root.Subcommands.Add(new CountCommand(terminal, connection).Build());
        root.Subcommands.Add(new LoadCommand(terminal, connection).Build());
        root.Subcommands.Add(new ExportCommand(terminal, connection).Build());
        root.Subcommands.Add(new ImportCommand(terminal, connection).Build());
        root.Subcommands.Add(new BackupCommand(terminal, connection).Build());
        root.Subcommands.Add(new RestoreCommand(terminal, connection).Build());
        root.Subcommands.Add(new StatusCommand(terminal, connection).Build());
        root.Subcommands.Add(new HintsCommand(terminal, connection).Build());
        root.Subcommands.Add(new RepairCommand(terminal, connection).Build());
        root.Subcommands.Add(new DrainCommand(terminal, connection).Build());
        root.Subcommands.Add(new TombstonesCommand(terminal, connection).Build());
        root.Subcommands.Add(new ClusterCommand(terminal, connection).Build());
        root.Subcommands.Add(new RevocationCommands(terminal, connection).AddTo(new CertCommand(terminal, connection).Build()));
        root.Subcommands.Add(new RingCommand(terminal, connection).Build());
        root.Subcommands.Add(new WhereCommand(terminal, connection).Build());
        root.Subcommands.Add(new PbmCommand(terminal, connection).Build());
        root.Subcommands.Add(new IdCommand(terminal, connection).Build());
        root.Subcommands.Add(new StoreCommand(terminal, connection).Build());
        root.Subcommands.Add(new BenchCommand(terminal, connection).Build());
        foreach (Command command in new AccessCommands(terminal, connection).Build())
            root.Subcommands.Add(command);
        return root;
    }

    // "id next " for a command within another.
    private static string PathOf(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{PathOf(parent)}{command.Command.Name} " : "";

    private static int Misused(Terminal terminal, ParseResult parse, IReadOnlyList<string> errors)
    {
        foreach (string error in errors)
            terminal.Error.WriteLine($"akkakv: {error}");
        terminal.Error.WriteLine($"Run 'akkakv {PathOf(parse.CommandResult)}--help' for its options.");
        return ExitCode.Usage;
    }
}
