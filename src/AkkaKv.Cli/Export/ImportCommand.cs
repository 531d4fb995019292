using System.CommandLine;
using System.Text.Json;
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

    public Command Build()
    {
        var command = new Command("import", "Writes the keys of an export. Their values replace the present ones.") { _file, _resume };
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
        await writer.WriteAsync(Read(new ByteSource(file ?? terminal.In) { Stop = cancellation }), parse.GetValue(_resume), cancellation);
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { writer.Written, writer.Failed, writer.Expired });
        else
            await terminal.OutText.WriteLineAsync($"imported {writer.Summary}");
        return writer.Exit;
    }

    private static IEnumerable<KeyValues> Read(ByteSource source)
    {
        bool hasKeys = false;
        using var line = new MemoryStream();
        for (long number = 1; source.TakeLine(line, LineBytesMax, out bool isTooLong); number++, line.SetLength(0))
        {
            if (isTooLong)
                throw new UsageException($"line {number} must have at most {LineBytesMax} bytes; found more");
            if (Parse(line.GetBuffer().AsSpan(0, (int)line.Length), number) is not { } entry)
                continue;
            hasKeys = true;
            yield return entry;
        }

        if (!hasKeys)
            throw new UsageException("the file is empty, so nothing was imported");
    }

    /// <returns>Null for an empty line.</returns>
    private static KeyValues? Parse(ReadOnlySpan<byte> line, long number)
    {
        if (line is [0x1F, 0x8B, ..])
            throw new UsageException("the file is compressed. Use: gunzip -c FILE | akkakv import -");
        try
        {
            return line.ContainsAnyExcept(" \t\r"u8) ? ExportedEntry.Read(line) : null;
        }
        catch (JsonException failure)
        {
            string finding = failure.Path is { } place ? $"Something is invalid, unknown or missing at {place}." : failure.Message;
            string remedy = number == 1 ? "Use 'akkakv load' for other files" : "The import is incomplete. Correct the file, and repeat it";
            throw new UsageException($"line {number} is not a line of an export. {finding} {remedy}");
        }
    }
}
