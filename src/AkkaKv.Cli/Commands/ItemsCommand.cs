using System.CommandLine;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv items</c>: a page, a range, a rank or the size of a collection.</summary>
internal sealed class ItemsCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyFlags _key = new();
    private readonly QuorumFlags _quorum = new();
    private readonly Option<string?> _path = Of<string?>("--path", "POINTER", "The collection in the value, such as /items.");
    private readonly Option<bool> _count = new("--count") { Description = "Prints only the number of all its items." };
    private readonly Option<int?> _limit = Of<int?>("--limit", "N", $"The most items, up to {PartQuery.LimitMax}. Default: 100");
    private readonly Option<long> _start = Of<long>("--start", "N", "The items to skip. --start=-N begins N before the end.");
    private readonly Option<string?> _cursor = Of<string?>("--cursor", "CURSOR", "Continues after an earlier page.");
    private readonly Option<bool> _reverse = new("--reverse") { Description = "From the last item to the first." };
    private readonly Option<string?> _member = Of<string?>("--member", "NAME", "Only this field or member, with its rank.");
    private readonly Option<string?> _from = Of<string?>("--from", "NAME", "Map or set: the first name.");
    private readonly Option<string?> _to = Of<string?>("--to", "NAME", "Map or set: the first name after the range.");
    private readonly Option<double?> _min = Of<double?>("--min", "SCORE", "Sorted set: the lowest score.");
    private readonly Option<double?> _max = Of<double?>("--max", "SCORE", "Sorted set: the highest score.");

    private Option[] Selections => [_limit, _start, _cursor, _reverse, _member, _from, _to, _min, _max];

    public Command Build() => new Verb("items", "Lists a page of a map, a list, a set or a sorted set.", RunAsync)
    {
        _path, _count, Selections, _key.All, _quorum.All,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        (EntryKey key, PartQuery query) = (_key.Read(parse), Read(parse));
        using var client = connection.Connect(parse);
        ValuePart part = (await client.GetPartAsync(key, query, _quorum.Read(parse), cancellation)).Value;
        string? missing = part.Kind < PartKind.Map ? $"collection{(query.Path.Length == 0 ? "" : $" at {query.Path}")}"
            : query is { Member: { } member, Limit: > 0 } && part.Items.Count == 0 ? $"member '{member}'" : null;
        if (connection.IsJson(parse))
            PrintJson(part);
        else if (missing is not null)
            await terminal.Error.PrintLineAsync($"akkakv: {key} has no {missing}");
        else if (query.Limit == 0)
            await terminal.OutText.PrintLineAsync($"{part.Count}");
        else
            PrintTable(part);
        return missing is null ? ExitCode.Ok : ExitCode.NotFound;
    }

    private PartQuery Read(ParseResult parse)
    {
        if (parse.GetValue(_count) && Array.Find(Selections, option => parse.GetResult(option) is { Implicit: false }) is { } other)
            throw new UsageException($"--count counts the whole collection. Leave {other.Name} out");
        return new PartQuery(parse.GetValue(_path) ?? "")
        {
            Limit = parse.GetValue(_count) ? 0 : parse.GetValue(_limit) ?? PartQuery.DefaultLimit,
            Start = parse.GetValue(_start),
            Cursor = parse.GetValue(_cursor),
            Reverse = parse.GetValue(_reverse),
            Member = parse.GetValue(_member),
            From = parse.GetValue(_from),
            To = parse.GetValue(_to),
            MinScore = parse.GetValue(_min),
            MaxScore = parse.GetValue(_max),
        };
    }

    private void PrintJson(ValuePart part) => terminal.OutText.Write(Encoding.UTF8.GetString(Notation.Write(json =>
    {
        json.WriteStartObject();
        PartJson.Write(json, part);
        json.WriteEndObject();
    }).Span) + Environment.NewLine);

    private void PrintTable(ValuePart part)
    {
        List<(string Title, Func<PartItem, string> Cell)> columns = [("RANK", static item => $"{item.Rank}")];
        if (part.Kind is not (PartKind.List or PartKind.Conflict))
            columns.Add(("NAME", static item => item.Name!));
        if (part.Items.Any(static item => item.ExpiresAt is not null))
            columns.Add(("EXPIRES", static item => Shown.Moment(item.ExpiresAt)));
        if (part.Kind != PartKind.Set)
            columns.Add((part.Kind == PartKind.SortedSet ? "SCORE" : "VALUE", ValueOf));
        TablePrinter.ForOut(terminal).Print(
            columns.ConvertAll(static column => column.Title), part.Items.Select(item => columns.ConvertAll(column => column.Cell(item))));
        if (part.NextCursor is { } cursor)
            terminal.Error.WriteLine($"{part.Items.Count} of {Shown.Count(part.Count)} items. Continue with --cursor={cursor}");
    }

    private static string ValueOf(PartItem item) => item.IsOmitted ? "(large: use --path)" : Encoding.UTF8.GetString(item.Value.Span);

    private static Option<T> Of<T>(string name, string value, string meaning) => new(name) { Description = meaning, HelpName = value };
}
