using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv where</c>: the owners of a key, and the nodes that stand in for them.</summary>
internal sealed class WhereCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyFlags _key = new();
    private readonly Option<int?> _n = QuorumFlags.NewN();

    public Command Build() => new Verb("where", "Shows a key's hash, partition, owners and fallbacks.", RunAsync) { _key.All, _n };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var key = _key.Read(parse);
        using var client = connection.Connect(parse);
        PlacementInfo placement = (await client.Diagnostics.PlacementAsync(key, new(parse.GetValue(_n)), cancellation)).Value;
        connection.PrintResult(parse, Json(placement), () => ReportPrinter.Print(terminal, PlacementReport.Of(placement)));
        return ExitCode.Ok;
    }

    private static object Json(PlacementInfo placement) => new
    {
        bucket = placement.Key.Bucket,
        key = placement.Key.NameText,
        hash = $"0x{placement.Hash:x16}",
        partition = placement.Partition,
        owners = placement.Owners,
        fallbacks = placement.Fallbacks,
    };
}
