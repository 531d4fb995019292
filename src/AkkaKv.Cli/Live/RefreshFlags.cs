using System.CommandLine;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Live;

/// <summary>How a report is repeated.</summary>
/// <param name="Interval">The pause between two reports.</param>
/// <param name="Limit">The number of reports; null for no end.</param>
/// <param name="IsJson">Standard output must contain nothing but the reports.</param>
internal sealed record RefreshOptions(TimeSpan Interval, int? Limit, bool IsJson);

/// <summary>The options of the commands that repeat a report.</summary>
internal sealed class RefreshFlags(ConnectionFlags connection)
{
    private readonly Option<bool> _watch = new("--watch") { Description = "Repeats the report until q or Ctrl-C." };
    private readonly Option<TimeSpan?> _interval = DurationOption.Of("--interval", "The pause between two reports. Default: 2s.");
    private readonly Option<int?> _limit = new("--limit") { Description = "Ends after this many reports.", HelpName = "N" };

    /// <summary>For a command that always repeats its report.</summary>
    public Option[] Pace => [_interval, _limit];

    /// <summary>For a command that changes nothing and prints only text.</summary>
    public void AddWatchTo(Command command) => Array.ForEach([_watch, .. Pace], command.Options.Add);

    /// <returns>Null without <c>--watch</c>.</returns>
    public RefreshOptions? ReadWatch(ParseResult parse)
    {
        // With --help, the action is not the command's.
        if (parse.Action != parse.CommandResult.Command.Action)
            return null;
        if (parse.IsGiven(_watch))
            return Read(parse);
        return parse.IsGiven(_interval) || parse.IsGiven(_limit) ? throw new UsageException("--interval and --limit need --watch") : null;
    }

    public RefreshOptions Read(ParseResult parse)
    {
        TimeSpan interval = parse.GetValue(_interval) ?? TimeSpan.FromSeconds(2);
        if (interval < TimeSpan.FromMilliseconds(100) || interval > TimeSpan.FromHours(1))
            throw new UsageException($"--interval must be 100ms to 1h; found {parse.GetResult(_interval)?.Tokens[0].Value}");
        if (parse.GetValue(_limit) is < 1 and var limit)
            throw new UsageException($"--limit must be at least 1; found {limit}");
        return new RefreshOptions(interval, parse.GetValue(_limit), connection.IsJson(parse));
    }
}
