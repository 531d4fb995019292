using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv put</c>.</summary>
internal sealed class PutCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyFlags _key = new();
    private readonly ValueSource _value = new(terminal);
    private readonly QuorumFlags _quorum = new();
    private readonly ContextFlags _context = new();
    private readonly Option<string?> _contentType =
        CheckedOption.Text("--content-type", "TYPE", "The value's content type, such as application/json.");
    private readonly Option<TimeSpan?> _ttl = DurationOption.Of("--ttl", "The time until the value expires, such as 30s or 12h.");
    private readonly Option<bool> _replace =
        CheckedOption.Flag("--replace", "Replaces all values of the key, in turn with other such writes.");
    private readonly Option<bool> _lww =
        CheckedOption.Flag("--lww", "Last write wins: replaces all values of the coordinating replica, even unread ones.");
    private readonly Option<bool> _noLww = CheckedOption.Flag("--no-lww", "Keeps concurrent values, even in a bucket with LastWriteWins.");

    public Command Build() => new Verb(
        "put", "Writes a value. Without --context or --replace, existing values are kept as siblings.", RunAsync)
    {
        _key.All, _value.All, _quorum.All, _context.In, _context.Out, _contentType, _ttl, _replace, _lww, _noLww,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var key = _key.Read(parse);
        bool replace = parse.GetValue(_replace);
        if (replace && _context.IsGiven(parse))
            throw new UsageException("--replace reads the context itself. Give --replace or --context, not both");
        var put = new PutRequest(
            await _value.ReadAsync(parse, cancellation),
            parse.GetValue(_contentType),
            await _context.ReadAsync(parse, cancellation),
            parse.GetValue(_ttl) is { } ttl ? terminal.Time.GetUtcNow() + ttl : null,
            LastWriteWinsOf(parse));
        using var client = connection.Connect(parse);
        var options = _quorum.Read(parse);
        WriteReceipt receipt = replace
            ? (await client.ReplaceAsync(key, put, options, cancellation)).Value
            : (await client.PutAsync(key, put, options, cancellation)).Value;
        await _context.WriteAfterChangeAsync(parse, receipt.Context, terminal, cancellation);
        return new WriteReport(terminal, connection.IsJson(parse)).PrintPut(key, receipt);
    }

    private bool? LastWriteWinsOf(ParseResult parse) => (parse.GetValue(_lww), parse.GetValue(_noLww)) switch
    {
        (true, true) => throw new UsageException("--lww and --no-lww contradict each other. Give only one of them"),
        (true, _) => true,
        (_, true) => false,
        _ => null,
    };
}
