using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv get</c>: writes the value's bytes, or lists the concurrent values and how to resolve them.</summary>
internal sealed class GetCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyFlags _key = new();
    private readonly QuorumFlags _quorum = new();
    private readonly ContextFlags _context = new();
    private readonly Option<bool> _all = CheckedOption.Flag("--all", "Lists all concurrent values and exits with code 0.");
    private readonly Option<string?> _sibling = CheckedOption.Text("--sibling", "TAG", "Writes the concurrent value with this tag.");
    private readonly Option<string?> _path =
        CheckedOption.Text("--path", "POINTER", "Writes only the JSON at this path of a structured value, such as /address/city.");
    private ValueSnapshot? _streamed;

    public Command Build() => new Verb("get", "Writes a key's value to standard output, byte for byte.", RunAsync)
    {
        _key.All, _quorum.All, _context.Out, _all, _sibling, _path,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var key = _key.Read(parse);
        using var client = connection.Connect(parse);
        RequestOptions options = _quorum.Read(parse);
        if (parse.GetValue(_path) is { } path)
        {
            return parse.GetValue(_all) || parse.GetValue(_sibling) is not null
                ? throw new UsageException("--path reads the structured value. Leave --all and --sibling out")
                : await WritePathAsync(parse, key, (await client.OpenAsync(key, path, options, cancellation)).Value, cancellation);
        }

        var result = connection.IsJson(parse)
            ? await client.GetAsync(key, options, cancellation)
            : await client.GetUnpagedAsync(key, options, cancellation);
        if (result.Error is { Code: KvErrorCode.CollectionTooLarge } && !connection.IsJson(parse))
            result = (_streamed = (await client.OpenAsync(key, "", options, cancellation)).Value).Entry;
        EntrySnapshot entry = result.Value;
        await _context.WriteAsync(parse, entry.Context, terminal, cancellation);
        if (connection.IsJson(parse))
            return PrintJson(parse, entry);
        if (!entry.Found)
            return NotFound(key, entry);
        if (parse.GetValue(_sibling) is { } tag)
            return await WriteSiblingAsync(key, entry, tag, cancellation);
        if (parse.GetValue(_all) || (connection.IsTable(parse) && entry.Siblings.Count == 1))
        {
            SiblingTable.Print(TablePrinter.ForOut(terminal), entry.Siblings);
            return ExitCode.Ok;
        }
        return await WriteOnlyAsync(key, entry, cancellation);
    }

    private async Task<int> WritePathAsync(ParseResult parse, EntryKey key, ValueSnapshot value, CancellationToken cancellation)
    {
        await _context.WriteAsync(parse, value.Entry.Context, terminal, cancellation);
        if (value.Kind != PartKind.Absent)
            return await WriteAsync(value.ReadJsonAsync(cancellation), cancellation);
        if (!value.Entry.Found)
            return NotFound(key, value.Entry);
        return terminal.Fail(ExitCode.NotFound, $"{key} has no structured value at '{parse.GetValue(_path)}'");
    }

    private async Task<int> WriteOnlyAsync(EntryKey key, EntrySnapshot entry, CancellationToken cancellation)
    {
        if (entry.Siblings.Count > 1 && !AreAlike(entry.Siblings))
            return Conflict(key, entry);
        if (entry.Siblings.Count > 1)
            await terminal.Error.PrintLineAsync(
                $"akkakv: {key} has {entry.Siblings.Count} siblings with the same bytes. Any write with the context merges them");
        return await WriteValueAsync(entry.Siblings[0], cancellation);
    }

    private async Task<int> WriteSiblingAsync(EntryKey key, EntrySnapshot entry, string tag, CancellationToken cancellation)
    {
        if (entry.Siblings.FirstOrDefault(each => each.Tag == tag) is not { } sibling)
            return terminal.Fail(
                ExitCode.NotFound, $"{key} has no sibling '{tag}'; it has: {string.Join(", ", entry.Siblings.Select(each => each.Tag))}");
        return await WriteValueAsync(sibling, cancellation);
    }

    private Task<int> WriteValueAsync(Sibling sibling, CancellationToken cancellation) => WriteAsync(
        sibling == _streamed?.Sibling ? _streamed.ReadJsonAsync(cancellation) : new[] { sibling.Value }.ToAsyncEnumerable(), cancellation);

    private async Task<int> WriteAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, CancellationToken cancellation)
    {
        bool isInLine = false;
        await foreach (ReadOnlyMemory<byte> piece in pieces.TakeWhile(_ => !terminal.OutIsClosed()))
        {
            await terminal.WriteBytesAsync(piece, cancellation);
            isInLine = piece.Span is [.., not (byte)'\n'];
        }

        // Otherwise the prompt would continue the value.
        if (terminal.OutIsTerminal && isInLine)
            await terminal.WriteBytesAsync("\n"u8.ToArray(), cancellation);
        return ExitCode.Ok;
    }

    private int PrintJson(ParseResult parse, EntrySnapshot entry)
    {
        JsonText.Print(terminal, SiblingTable.Json(entry));
        if (!entry.Found)
            return ExitCode.NotFound;
        return entry.Siblings.Count == 1 || parse.GetValue(_all) || AreAlike(entry.Siblings) ? ExitCode.Ok : ExitCode.Conflict;
    }

    private int NotFound(EntryKey key, EntrySnapshot entry) =>
        terminal.Fail(ExitCode.NotFound, $"{key} was not found{(entry.Context is null ? "" : " (it was deleted or expired)")}");

    private int Conflict(EntryKey key, EntrySnapshot entry)
    {
        terminal.Error.WriteLine($"akkakv: {key} has {entry.Siblings.Count} concurrent values:");
        SiblingTable.Print(TablePrinter.ForError(terminal), entry.Siblings);
        terminal.Error.WriteLine($"  see one:  akkakv get {key.NameText} -b {key.Bucket} --sibling TAG");
        terminal.Error.WriteLine("  resolve:  write the merged value with this context, which covers all of them:");
        terminal.Error.WriteLine($"            akkakv put {key.NameText} VALUE -b {key.Bucket} --context {entry.Context}");
        return ExitCode.Conflict;
    }

    /// <summary>Siblings with the same bytes come from a repeated write and are no conflict for a reader.</summary>
    private static bool AreAlike(IReadOnlyList<Sibling> siblings) => siblings.All(each =>
        each.ContentType == siblings[0].ContentType && each.Value.Span.SequenceEqual(siblings[0].Value.Span));
}
