using System.CommandLine;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store</c>: reads the data directory of a stopped node.</summary>
internal sealed class StoreCommand(Terminal terminal, ConnectionFlags connection)
{
    public Command Build() => new("store", "Inspects the data directory of a stopped node, without changing it. Manages key files.")
    {
        new StoreCheckCommand(terminal, connection).Build(),
        new StoreStatsCommand(terminal, connection).Build(),
        new StoreDumpCommand(terminal).Build(),
        new StoreKeyCommand(terminal, connection).Build(),
    };

    public static Argument<string> DirectoryArgument() => new("DIR") { Description = "The node's data directory." };
}
