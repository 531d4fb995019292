using System.CommandLine;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Ids;

/// <summary><c>akkakv id</c>: unique ids.</summary>
internal sealed class IdCommand(Terminal terminal, ConnectionFlags connection)
{
    public Command Build() => new("id", "Issues and decodes unique ids, and compares the id schemes.")
    {
        new IdNextCommand(terminal, connection).Build(),
        new IdDecodeCommand(terminal, connection).Build(),
        new IdCompareCommand(terminal, connection).Build(),
        new IdLayoutCommand(terminal, connection).Build(),
    };
}
