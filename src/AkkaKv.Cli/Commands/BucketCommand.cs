using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv bucket</c>: lists, configures and empties buckets.</summary>
internal sealed class BucketCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _name = new("BUCKET") { Description = "The bucket's name." };
    private readonly Option<int?> _r = QuorumFlags.NewR();
    private readonly Option<int?> _w = QuorumFlags.NewW();
    private readonly Option<bool?> _lww = new("--lww") { Description = "Whether the last write wins.", HelpName = "true|false" };
    private readonly Option<TimeSpan?> _ttl = DurationOption.Of("--ttl", "The lifetime of a key whose write names none.");
    private readonly Option<long?> _evictAbove =
        SizeOption.Of("--evict-above", "Evict the least recently used keys above this size, such as 2GB. 'none' ends that.");
    private readonly Option<TimeSpan?> _history = new("--history")
    {
        Description = "Let watches continue for this long, such as 24h. 'none' ends that.",
        HelpName = "DURATION",
        CustomParser = static result => result.Tokens[0].Value == "none" ? TimeSpan.Zero : DurationOption.Parse(result),
    };

    private readonly Option<bool> _replace = new("--replace") { Description = "Remove the agreed settings that are not named." };
    private readonly Option<bool> _yes = new("--yes") { Description = "Delete the keys. Without it, the command only counts them." };
    private readonly QuorumFlags _quorum = new();

    public Command Build() => new("bucket", "Lists, configures and empties buckets.")
    {
        new Verb("list", "Lists the buckets that have keys or settings.", Connected(ListAsync)),
        new Verb("show", "Shows the keys, the size and the settings of a bucket.", Connected(ShowAsync)) { _name },
        new Verb("set", "Creates or changes the settings of a bucket on all members.", Connected(SetAsync))
        {
            _name, _r, _w, _lww, _ttl, _evictAbove, _history, _replace,
        },
        new Verb("reset", "Removes the agreed settings of a bucket. Its keys stay.", Connected(ResetAsync)) { _name },
        new Verb("empty", "Deletes all keys of a bucket. If its clients name lower quorums, name them too.", Connected(EmptyAsync))
        {
            _name, _yes, _quorum.All,
        },
    };

    private static string[] RowOf(BucketInfo bucket) =>
    [
        bucket.Name, bucket.Keys is { } keys ? Shown.Count(keys) : "unknown", OverviewPrinter.Size(bucket.Bytes),
        $"{bucket.N}", Quorums.TextOf(bucket.R), Quorums.TextOf(bucket.W),
        StrongNames.IsStrong(bucket.Name) ? "none" : bucket.LastWriteWins ? "last write wins" : "kept",
        bucket.Settings?.DefaultTtl is { } ttl ? DurationText.Shortest(ttl) : "none",
        bucket.Settings?.EvictAboveBytes is { } size ? OverviewPrinter.Size(size) : "none",
        bucket.Settings?.History is { } history ? DurationText.Shortest(history) : "none",
    ];

    private Func<ParseResult, CancellationToken, Task<int>> Connected(Func<ParseResult, IBucketAdmin, CancellationToken, Task> run) =>
        async (parse, cancellation) =>
        {
            using AkkaKvClient client = connection.Connect(parse);
            await run(parse, client.Buckets, cancellation);
            return ExitCode.Ok;
        };

    private async Task ListAsync(ParseResult parse, IBucketAdmin buckets, CancellationToken cancellation)
    {
        IReadOnlyList<BucketInfo> all = (await buckets.ListAsync(cancellation)).Value;
        Print(parse, new { buckets = all }, all);
    }

    private async Task ShowAsync(ParseResult parse, IBucketAdmin buckets, CancellationToken cancellation)
    {
        BucketInfo one = (await buckets.GetAsync(parse.GetRequiredValue(_name), cancellation)).Value;
        Print(parse, one, [one]);
    }

    private async Task SetAsync(ParseResult parse, IBucketAdmin buckets, CancellationToken cancellation)
    {
        string name = parse.GetRequiredValue(_name);
        BucketSettings? old = parse.GetValue(_replace) ? null : (await buckets.GetAsync(name, cancellation)).Value.Settings;
        var settings = new BucketSettings
        {
            R = parse.GetValue(_r) ?? old?.R,
            W = parse.GetValue(_w) ?? old?.W,
            LastWriteWins = parse.GetValue(_lww) ?? old?.LastWriteWins,
            DefaultTtl = parse.GetValue(_ttl) ?? old?.DefaultTtl,
            EvictAboveBytes = (parse.GetValue(_evictAbove) ?? old?.EvictAboveBytes) is > 0 and var size ? size : null,
            History = (parse.GetValue(_history) ?? old?.History) is { Ticks: > 0 } history ? history : null,
        };
        Report(parse, (await buckets.ConfigureAsync(name, settings, cancellation)).Value, $"configured {name}");
    }

    private async Task ResetAsync(ParseResult parse, IBucketAdmin buckets, CancellationToken cancellation)
    {
        string name = parse.GetRequiredValue(_name);
        Report(parse, (await buckets.ConfigureAsync(name, settings: null, cancellation)).Value, $"removed the settings of {name}");
    }

    private async Task EmptyAsync(ParseResult parse, IBucketAdmin buckets, CancellationToken cancellation)
    {
        string name = parse.GetRequiredValue(_name);
        if (!parse.GetValue(_yes))
        {
            string count = (await buckets.GetAsync(name, cancellation)).ValueOrDefault?.Keys is { } keys ? $" ({Shown.Count(keys)})" : "";
            throw new UsageException($"this deletes all keys of {name}{count}, and cannot be undone. To go ahead, add --yes");
        }

        BucketReceipt receipt = (await buckets.EmptyAsync(name, _quorum.Read(parse), cancellation)).Value;
        Report(parse, receipt, $"emptied {name}{(receipt.DeletedKeys is { } deleted ? $" key by key ({Shown.Count(deleted)})" : "")}");
    }

    private void Print<T>(ParseResult parse, T json, IReadOnlyList<BucketInfo> rows)
    {
        string[] columns = ["bucket", "keys", "size", "N", "R", "W", "conflicts", "default ttl", "evict above", "history"];
        connection.PrintResult(parse, json, () => TablePrinter.ForOut(terminal).Print(columns, rows.Select(RowOf)));
    }

    private void Report(ParseResult parse, BucketReceipt receipt, string done) => connection.PrintResult(
        parse,
        receipt,
        receipt.Unconfirmed.Count > 0 ? $"{done}; {string.Join(", ", receipt.Unconfirmed)} will follow when reachable" : done);
}
