using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv keys</c>: the keys of a bucket that have a value, one on each line.</summary>
internal sealed class KeysCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyRangeFlags _query = new();
    private readonly Option<bool> _sorted = new("--sorted") { Description = "In the order of their bytes. Default: in no order." };
    private readonly Option<long?> _limit = new("--limit") { Description = "Stop after this many keys. Default: all.", HelpName = "N" };
    private readonly Option<string?> _cursor = new("--cursor") { Description = "Continue an earlier listing.", HelpName = "CURSOR" };

    public Command Build() => new Verb("keys", "Lists the keys of a bucket.", RunAsync) { _query.All, _sorted, _limit, _cursor };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        long left = parse.GetValue(_limit) ?? long.MaxValue;
        if (left < 1)
            throw new UsageException($"--limit must be at least 1; found {left}");
        string? cursor = parse.GetValue(_cursor);
        KeyQuery? query = FirstQuery(_query.Read(parse) with { Sorted = parse.GetValue(_sorted) }, cursor);
        var progress = terminal.NewProgress();
        using var client = connection.Connect(parse);
        try
        {
            while (query is not null && left > 0)
            {
                query = query with { Limit = (int)Math.Min(left, KeyQuery.LimitMax) };
                KeyList page = (await client.ListKeysAsync(query, cancellation)).Value;
                foreach (EntryKey key in page.Keys)
                    Print(key, connection.IsJson(parse));
                (query, cursor, left) = (query.After(page), ListCursor.Of(page), left - page.Keys.Count);
                if (page.NextCursor is { } hash)
                    progress.Update($"{Shown.Percent((double)hash / ulong.MaxValue)} of the bucket is listed");
            }
        }
        finally
        {
            if (cursor is not null)
                await terminal.Error.PrintLineAsync($"akkakv: the list is incomplete. Continue with --cursor {cursor}");
        }

        return ExitCode.Ok;
    }

    private static KeyQuery FirstQuery(KeyQuery query, string? cursor) => cursor is null ? query : ListCursor.Continue(query, cursor)
        ?? throw new UsageException($"--cursor must be the cursor that an incomplete list has printed; found '{cursor}'");

    private void Print(EntryKey key, bool isJson)
    {
        if (!isJson)
            terminal.OutText.WriteLine(key.NameText);
        else if (StrictText.TryDecode(key.Name.Span, out string? text))
            terminal.OutText.WriteLine(JsonText.LineOf(new { key = text }));
        else
            terminal.OutText.WriteLine(JsonText.LineOf(new { keyBase64 = key.Name }));
    }
}
