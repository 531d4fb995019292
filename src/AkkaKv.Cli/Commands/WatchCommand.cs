using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv watch</c>: the writes of a key, a prefix or a bucket, one on each line.</summary>
internal sealed class WatchCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly KeyQueryFlags _query = new();
    private readonly Argument<string?> _key = new("key") { Description = "Only this key.", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<long?> _limit = new("--limit") { Description = "Stop after this many writes. Default: never.", HelpName = "N" };
    private readonly Option<string?> _cursor = new("--cursor") { Description = "Continue an earlier watch.", HelpName = "CURSOR" };
    private readonly Option<bool> _values = new("--values") { Description = "Print the values too. The bucket needs a history." };
    private readonly Option<bool> _fromStart = new("--from-start") { Description = "Begin with all existing keys. It needs a history." };

    public Command Build() => new Verb("watch", "Prints the writes of a key, a prefix or a bucket as they happen.", RunAsync)
    {
        _key, _query.All, _limit, _cursor, _values, _fromStart,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        long left = parse.GetValue(_limit) ?? long.MaxValue;
        if (left < 1)
            throw new UsageException($"--limit must be at least 1; found {left}");
        (WatchQuery query, string? cursor, string? state) = (QueryOf(parse), null, null);
        using var client = connection.Connect(parse);
        try
        {
            await foreach (KeyEvent one in client.WatchAsync(query, cancellation))
            {
                if (terminal.OutIsClosed())
                    break;
                if (one.Kind != KeyEventKind.Progress)
                    await PrintAsync(one, connection.IsJson(parse), cancellation);
                else if (StateOf(one) != state)
                    await terminal.Error.PrintLineAsync(state = StateOf(one));
                cursor = one.Cursor;
                if (one.Key is not null && --left == 0)
                    break;
            }
        }
        catch (AkkaKvException failure) when (failure.Error.Code == KvErrorCode.InvalidContext)
        {
            return new ErrorPrinter(terminal, connection.IsJson(parse))
                .Print(failure.Error, "Give --cursor the text that an earlier 'akkakv watch' of the same keys has printed at its end");
        }
        finally
        {
            if (cursor is not null)
                await terminal.Error.PrintLineAsync($"akkakv: continue with --cursor {cursor}");
        }

        return ExitCode.Ok;
    }

    private static string StateOf(KeyEvent progress) => progress.MissingNodes.Count == 0
        ? "akkakv: waiting for writes"
        : $"akkakv: waiting for writes; those through {string.Join(", ", progress.MissingNodes)} are delayed until it responds";

    private static string TextOf(Sibling value) => value.OmittedBytes > 0 ? "(too large; read the key)" : VisibleText.Of(value.Value.Span);

    private WatchQuery QueryOf(ParseResult parse)
    {
        (KeyQuery keys, string? key) = (_query.Read(parse), parse.GetValue(_key));
        if (key is not null && !keys.Prefix.IsEmpty)
            throw new UsageException("give a key or --prefix, not both");
        ReadOnlyMemory<byte> prefix = key is null ? keys.Prefix : StrictText.Encode(key);
        return new WatchQuery(keys.Bucket)
        {
            Prefix = prefix,
            IsExact = key is not null,
            Cursor = parse.GetValue(_cursor),
            WithValues = parse.GetValue(_values),
            FromStart = parse.GetValue(_fromStart),
        };
    }

    private Task PrintAsync(KeyEvent one, bool isJson, CancellationToken cancellation)
    {
        string subject = one switch
        {
            { Key: { } key } => string.Join(' ', [key.NameText, .. (one.Siblings ?? []).Select(TextOf)]),
            { Listing: { } tag } => string.Join(' ', tag.Keys.Select(static name => VisibleText.Of(name.Span))
                .Prepend($"{(tag.Tag.IsEmpty ? tag.TagHash : VisibleText.Of(tag.Tag.Span))}:")),
            { Kind: KeyEventKind.Emptied } => "All earlier keys are gone.",
            _ => "Events may have been lost. Read the keys again.",
        };
        terminal.OutText.WriteLine(isJson
            ? JsonText.LineOf(KeyEventBody.Of(one))
            : $"{KeyEventBody.NameOf(one.Kind)}{(one.IsIndeterminate ? " (indeterminate)" : "")} {subject}");
        return terminal.OutText.FlushAsync(cancellation);
    }
}
