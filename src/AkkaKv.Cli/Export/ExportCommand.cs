using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Export;

/// <summary><c>akkakv export</c>: writes all keys with their values as JSON Lines.</summary>
internal sealed class ExportCommand(Terminal terminal, ConnectionFlags connection)
{
    private const int ReadsAtOnce = 16;

    // A fallback knows only its hints, so it must not count as a reply.
    private static readonly RequestOptions FromOwners = new(Mode: QuorumMode.Strict);

    private readonly Argument<string> _file = new("FILE") { Description = "The file to create; - for standard output." };
    private readonly Option<string?> _bucket = new("--bucket", "-b") { Description = "Only this bucket. Default: all.", HelpName = "NAME" };
    private readonly Option<bool> _resume = new("--resume") { Description = "Continue an interrupted export to the same file." };

    public Command Build()
    {
        var command = new Command("export", "Writes all keys with their values as JSON Lines.") { _file, _bucket, _resume };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        (string path, string? bucket) = (parse.GetRequiredValue(_file), parse.GetValue(_bucket));
        if (path == "-" && parse.GetValue(_resume))
            throw new UsageException("--resume needs a file; standard output cannot be continued");
        using AkkaKvClient client = connection.Connect(parse);
        // An invalid bucket or an unreachable cluster leaves no file behind.
        _ = (await client.ScanAsync(bucket, ulong.MaxValue, cancellation)).Value;
        using ExportFile? file = path == "-" ? null : new ExportFile(path, bucket, parse.GetValue(_resume));
        long keys;
        try
        {
            keys = await ExportAsync(client, bucket, file, cancellation);
        }
        catch when (file is not null)
        {
            await terminal.Error.WriteLineAsync("akkakv: the export is incomplete. Continue it with the same command and --resume");
            throw;
        }

        if (file is not null && connection.IsJson(parse))
            JsonText.Print(terminal, new { keys });
        else
            await (file is null ? terminal.Error : terminal.OutText).WriteLineAsync($"exported {Shown.Count(keys)} keys");
        return ExitCode.Ok;
    }

    private async Task<long> ExportAsync(AkkaKvClient client, string? bucket, ExportFile? file, CancellationToken cancellation)
    {
        var progress = new ProgressLine(terminal);
        long keys = file?.Start.Keys ?? 0;
        await foreach (KeyPage page in KeyPages.ReadAsync(client, bucket, file?.Start.Cursor ?? 0, progress, cancellation))
        {
            string share = Shown.Percent((double)(page.NextCursor ?? ulong.MaxValue) / ulong.MaxValue);
            foreach (EntryKey[] part in page.Keys.Chunk(ReadsAtOnce))
            {
                keys += await WriteAsync(client, part, file?.Output ?? terminal.Out, cancellation);
                progress.Update($"exported {Shown.Count(keys)} keys, {share}");
            }

            progress.Update($"exported {Shown.Count(keys)} keys, {share}");
            if (page.Keys.Count > 0 || page.NextCursor is null)
                file?.Save(page.NextCursor, keys);
        }

        return keys;
    }

    private static async Task<int> WriteAsync(AkkaKvClient client, EntryKey[] keys, Stream output, CancellationToken cancellation)
    {
        var read = await Task.WhenAll(keys.Select(async key => (key, entry: (await client.GetAsync(key, FromOwners, cancellation)).Value)));
        var found = Array.FindAll(read, static one => one.entry.Found);
        foreach ((EntryKey key, EntrySnapshot entry) in found)
            ExportedEntry.Write(output, key, entry);
        return found.Length;
    }
}
