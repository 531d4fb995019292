using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using AkkaKv.Api;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Export;

/// <summary><c>akkakv import</c>: writes the keys of an export.</summary>
internal sealed class ImportCommand(Terminal terminal, ConnectionFlags connection)
{
    // The largest key with all its siblings fits, even if JSON escapes every character.
    private const int LineBytesMax = 512 << 20;

    private readonly Argument<string> _file = new("FILE") { Description = "A file of 'akkakv export'; - for standard input." };
    private readonly Option<string?> _resume = EntryWriter.ResumeOption();
    private readonly EncodingOption _encoding = new();

    public Command Build()
    {
        var command = new Command("import", "Writes the keys of an export. Their values replace the present ones.")
        {
            _file, _resume, _encoding,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        string path = parse.GetRequiredValue(_file);
        if (path.EndsWith(".partial", StringComparison.Ordinal))
            throw new UsageException($"{path} is an unfinished export. Complete it with 'akkakv export --resume', or rename it");
        await using FileStream? file = path == "-" ? null : File.OpenRead(path);
        using AkkaKvClient client = connection.Connect(parse);
        var writer = new EntryWriter(client, terminal, new ProgressLine(terminal));
        var source = new ByteSource(file ?? terminal.In) { Stop = cancellation, Encoding = _encoding.Read(parse) };
        await writer.WriteAsync(Read(source), parse.GetValue(_resume), cancellation);
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { writer.Written, writer.Failed, writer.Expired });
        else
            await terminal.OutText.WriteLineAsync($"imported {writer.Summary}");
        return writer.Exit;
    }

    private static IEnumerable<KeyValues> Read(ByteSource source)
    {
        bool hasKeys = false;
        InputCheck.Require(source.Ahead());
        using IEnumerator<JsonRecord> lines = new JsonRecords(source, LineBytesMax).Read().GetEnumerator();
        while (lines.MoveNext())
        {
            (long number, ReadOnlyMemory<byte> text, bool isTooLong) = lines.Current;
            if (isTooLong)
                throw new UsageException($"line {number} must have at most {LineBytesMax} bytes; found more");
            KeyValues entry = Parse(text.Span, number, isFirst: !hasKeys);
            PieceLines? pieces = entry.Pieces is null ? null : new PieceLines(lines, entry.Key);
            yield return pieces is null ? entry : entry with { Pieces = pieces.Remaining().ToAsyncEnumerable() };

            // A key that is skipped or refused leaves its pieces unread.
            _ = pieces?.Remaining().Count();
            hasKeys = true;
        }

        if (!hasKeys)
            throw new UsageException("the file is empty, so nothing was imported");
    }

    private static KeyValues Parse(ReadOnlySpan<byte> line, long number, bool isFirst)
    {
        if (!Utf8.IsValid(line))
            throw new UsageException($"the import stopped at line {number}: {EncodingOption.NotUtf8}");
        try
        {
            return ExportedEntry.Read(line);
        }
        catch (JsonException failure)
        {
            string remedy = isFirst
                ? "Correct it, or use 'akkakv load' for other files"
                : "The import is incomplete. Correct the file, and repeat it";
            throw new UsageException(
                $"line {number + (failure.LineNumber ?? 0)} is not a line of an export. {ExportedEntry.CauseOf(failure)}. {remedy}");
        }
    }

    private sealed class PieceLines(IEnumerator<JsonRecord> lines, EntryKey key)
    {
        private long _read;
        private bool _hasEnded;

        public IEnumerable<ReadOnlyMemory<byte>> Remaining()
        {
            while (!_hasEnded)
            {
                (long line, long number) = (lines.Current.Line, ++_read);
                ExportedPiece piece = (lines.MoveNext() ? ExportedPiece.Read(lines.Current.Text.Span, key, number) : null)
                    ?? throw new UsageException(
                        $"piece {number} of {key} must follow line {line}, so that key is incomplete. Import the whole file in its order");
                _hasEnded = piece.Update is null;
                if (piece.Update is { } update)
                    yield return Encoding.UTF8.GetBytes(update);
            }
        }
    }
}
