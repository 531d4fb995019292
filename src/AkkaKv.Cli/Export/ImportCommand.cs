using System.CommandLine;
using System.Text.Json;
using System.Text.Unicode;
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
        foreach ((long number, ReadOnlyMemory<byte> text, bool isTooLong) in new JsonRecords(source, LineBytesMax).Read())
        {
            if (isTooLong)
                throw new UsageException($"line {number} must have at most {LineBytesMax} bytes; found more");
            yield return Parse(text.Span, number, isFirst: !hasKeys);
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
}
