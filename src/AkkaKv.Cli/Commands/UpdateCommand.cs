using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Api.Structures;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv update</c>.</summary>
internal sealed class UpdateCommand(Terminal terminal, ConnectionFlags connection)
{
    private const string Names =
        "increment, decrement, reset, include, exclude, enable, disable, push, pop, set, unset, merge, expire, or json";

    private readonly KeyFlags _key = new();
    private readonly QuorumFlags _quorum = new();
    private readonly ContextFlags _context = new();
    private readonly Argument<string> _operation = new("OPERATION") { Description = $"One of {Names} with a whole update." };
    private readonly Argument<string[]> _values = new("VALUES")
    {
        Description = "The amount, the members of a set, a time to live or 'never'; JSON for the others.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string> _path =
        CheckedOption.Optional<string>("--path", "POINTER", "A part of the value, such as /items/0. Default: the whole value.");
    private readonly Option<string?> _id =
        CheckedOption.Text("--id", "TEXT", "Names the update, so that it can be repeated for 10 minutes without a second effect.");

    public Command Build() => new Verb(
        "update", "Changes a counter, a set, a list, a flag or a document. Concurrent changes are merged.", RunAsync)
    {
        _key.All, _operation, _values, _path, _id, _quorum.All, _context.In, _context.Out,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        EntryKey key = _key.Read(parse);
        PutRequest put = PutOf(parse) with { Context = await _context.ReadAsync(parse, cancellation) };
        using var client = connection.Connect(parse);
        WriteReceipt receipt = (await client.PutAsync(key, put, _quorum.Read(parse), cancellation)).Value;
        await _context.WriteAfterChangeAsync(parse, receipt.Context, terminal, cancellation);
        return new WriteReport(terminal, connection.IsJson(parse)).PrintUpdate(key, receipt);
    }

    private PutRequest PutOf(ParseResult parse)
    {
        (string name, string[] values) = (parse.GetRequiredValue(_operation), parse.GetValue(_values) ?? []);
        (Update update, string path) = (new Update { Id = parse.GetValue(_id) }, parse.GetValue(_path) ?? "");
        if (name == "json" && values is [var body] && update.Id is null && path.Length == 0)
            return new PutRequest(StrictText.Encode(body), ContentTypes.Update);
        return ((name, values) switch
        {
            ("increment" or "decrement", [] or [_])
                when long.TryParse(values is [var by] ? by : "1", NumberStyles.None, null, out long amount) =>
                update.Increment(path, name == "increment" ? amount : -amount),
            ("reset", []) => update.Reset(path),
            ("include", [_, ..]) => update.Include(path, values),
            ("exclude", [_, ..]) => update.Exclude(path, values),
            ("enable", []) => update.Enable(path),
            ("disable", []) => update.Disable(path),
            ("push", [_, ..]) => values.Aggregate(update, (all, value) => all.Push(path, JsonOf(value))),
            ("pop", []) => update.Pop(path),
            ("set", [var value]) => update.Set(path, JsonOf(value)),
            ("unset", []) => update.Unset(path),
            ("merge", [var patch]) => update.Merge(path, JsonOf(patch)),
            ("expire", ["never"]) => update.Expire(path, null),
            ("expire", [var ttl]) when DurationText.TryParse(ttl, out TimeSpan life) => update.Expire(path, life),
            ("expire", [var ttl]) => throw new UsageException($"The time to live must be 'never' or {DurationText.Required}; found {ttl}"),
            _ => throw new UsageException(
                $"'{string.Join(' ', [name, .. values])}' is no operation. Examples: 'increment 5', 'include red green', 'push 42', 'pop', "
                + "'set true --path /paid', 'expire 30s'. The operation 'json' takes a whole update, and neither --path nor --id"),
        }).ToPut();
    }

    private static JsonNode? JsonOf(string text)
    {
        try
        {
            using JsonDocument value = Notation.Parse(StrictText.Encode(text));
            return DocumentKey.NodeOf(value.RootElement);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            throw new UsageException($"A value must be JSON; found {text}. A string needs quotes that the shell keeps: '\"text\"'");
        }
    }
}
