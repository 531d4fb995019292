using System.CommandLine;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv drain</c>: takes a member out of its load balancers.</summary>
internal sealed class DrainCommand(ConnectionFlags connection)
{
    private readonly Argument<string> _node = new("node") { Description = "The member's name." };
    private readonly Option<bool> _undo = new("--undo") { Description = "Ends the drain." };

    public Command Build() =>
        new Verb("drain", "Makes a member report that it is not ready, so that load balancers avoid it.", RunAsync) { _node, _undo };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        var receipt = (await client.DrainAsync(parse.GetRequiredValue(_node), !parse.GetValue(_undo), cancellation)).Value;
        connection.PrintResult(parse, receipt, receipt.Detail);
        return ExitCode.Ok;
    }
}
