using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv count</c>: the number of keys of a bucket that have a value.</summary>
internal sealed class CountCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyRangeFlags _query = new();
    private readonly Option<bool> _estimate = new("--estimate") { Description = "Extrapolate if the count takes long." };

    public Command Build() => new Verb("count", "Counts the keys of a bucket.", RunAsync) { _query.All, _estimate };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var progress = terminal.NewProgress();
        using var client = connection.Connect(parse);
        KeyCount count = (await client.CountUntilAsync(_query.Read(parse), IsEnough, cancellation)).Value;
        bool isExact = count.NextCursor is null;
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { keys = count.Estimate, isExact, counted = count.Counted });
        else
            await terminal.OutText.PrintLineAsync(isExact ? $"{count.Counted}" : $"about {count.Estimate}");
        return ExitCode.Ok;

        bool IsEnough(KeyCount soFar)
        {
            progress.Update($"counted {Shown.Count(soFar.Counted)} of about {Shown.Count(soFar.Estimate)} keys");
            return parse.GetValue(_estimate) && soFar.Counted >= KeyLists.SampleKeys;
        }
    }
}
