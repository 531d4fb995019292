using System.CommandLine;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store</c>: reads the data directory of a stopped node.</summary>
internal sealed class StoreCommand(Terminal terminal, ConnectionFlags connection)
{
    public Command Build()
    {
        var command = new Command("store", "Inspects the data directory of a stopped node, without changing it. Manages key files.");
        command.Subcommands.Add(new StoreCheckCommand(terminal, connection).Build());
        command.Subcommands.Add(new StoreStatsCommand(terminal, connection).Build());
        command.Subcommands.Add(new StoreDumpCommand(terminal).Build());
        command.Subcommands.Add(new StoreKeyCommand(terminal, connection).Build());
        return command;
    }

    public static Argument<string> DirectoryArgument() => new("DIR") { Description = "The node's data directory." };

    public static StoppedStore Open(string directory, KeyRing? keys = null)
    {
        try
        {
            return StoppedStore.Open(directory, keys);
        }
        catch (StoreOpenException refused)
        {
            throw new UsageException(refused.Message);
        }
    }
}
