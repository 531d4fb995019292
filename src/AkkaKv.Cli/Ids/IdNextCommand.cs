using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Ids;

/// <summary><c>akkakv id next</c>: ids from the cluster, one per line.</summary>
internal sealed class IdNextCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Option<string> _scheme =
        CheckedOption.Choice("--scheme", string.Join('|', EnumText.All<IdScheme>()), "The id scheme.", EnumText.Of(IdScheme.Snowflake));

    private readonly Option<int> _count = CheckedOption.Value("--count", "N", $"The number of ids, 1 to {IIdService.CountMax}.", 1);

    public Command Build() => new Verb("next", "Prints new ids from the cluster, one per line.", RunAsync) { _scheme, _count };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        int count = parse.GetValue(_count);
        if (count is < 1 or > IIdService.CountMax)
            throw new UsageException($"--count must be 1 to {IIdService.CountMax}; found {count}");
        IdScheme scheme = Enum.GetValues<IdScheme>().Single(one => EnumText.Of(one) == parse.GetRequiredValue(_scheme));
        using var client = connection.Connect(parse);
        IdBatch batch = (await client.Ids.NextAsync(scheme, count, cancellation)).Value;
        if (batch.Warning is { } warning)
            await terminal.Error.PrintLineAsync($"akkakv: {warning}");
        connection.PrintResult(parse, new { scheme, ids = batch.Ids }, () => batch.Ids.ToList().ForEach(terminal.OutText.WriteLine));
        return ExitCode.Ok;
    }
}
