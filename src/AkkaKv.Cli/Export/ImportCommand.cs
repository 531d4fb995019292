using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using AkkaKv.Api;
using AkkaKv.Backup;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Rdb;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Export;

/// <summary><c>akkakv import</c>: writes the keys of an export, or of a snapshot of Redis.</summary>
internal sealed class ImportCommand(Terminal terminal, ConnectionFlags connection)
{
    // The largest key with all its siblings fits, even if JSON escapes every character.
    private const int LineBytesMax = 512 << 20;

    private readonly Argument<string> _file = new("FILE") { Description = "An export, or a dump.rdb of Redis; - for standard input." };
    private readonly WriteFlags _flags = new(terminal, connection);
    private readonly EncodingOption _encoding = new();

    private readonly Option<bool> _replaceJournals = new("--replace-journals")
    {
        Description = "Stop the persistent actors of each journal in the export, and delete its present keys.",
    };

    public Command Build() => new Verb(
        "import", "Writes the keys of an export or an RDB file. Their values replace the present ones.", RunAsync)
    {
        _file, _flags.Resume, _flags.DryRun, _replaceJournals, _encoding,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        string path = parse.GetRequiredValue(_file);
        if (path.EndsWith(".partial", StringComparison.Ordinal))
            throw new UsageException($"{path} is an unfinished export. Complete it with 'akkakv export --resume', or rename it");
        AppendOnlyFiles.RefuseDirectory(path);
        await using FileStream? file = path == "-" ? null : File.OpenRead(path);
        using AkkaKvClient client = connection.Connect(parse);
        (var cluster, ProgressLine progress, var encoding) = (new HttpCluster(client), terminal.NewProgress(), _encoding.Read(parse));
        EntryCheck check = await EntryCheck.OfAsync(cluster, progress, cancellation);
        (Stream input, bool isRdb) = await RdbImport.PeekAsync(file ?? terminal.In, cancellation);
        RdbImport? rdb = isRdb ? new RdbImport(input, progress, cancellation) : null;
        if (!isRdb)
            AppendOnlyFiles.RefuseLog(path);

        // Unlike an export, a snapshot has no key twice.
        var present = rdb?.Check() > RestoreRun.ScanKeysMin ? await PresentKeys.ScanAsync(client, bucket: null, cancellation) : null;
        string? resume = parse.GetValue(_flags.Resume);
        var journals = new ImportFence(cluster, progress, cancellation)
        {
            Replaces = parse.GetValue(_replaceJournals), Resumes = resume is not null, IsDryRun = parse.GetValue(_flags.DryRun),
        };
        if (!isRdb && file is { CanSeek: true })
        {
            await CheckAsync(check, journals.Note(Entries()), mustBeWhole: journals.Replaces, cancellation);
            file.Position = 0;
        }

        IEntrySink sink = journals.IsDryRun
            ? new EntryPreview(cluster, check, progress, _flags.ChangesOf(parse))
            : new EntryWriter(cluster, check, progress) { Present = present };
        await (rdb?.WriteAsync(sink, resume) ?? sink.WriteAsync(journals.Guard(Entries(), sink), resume, cancellation));
        await journals.OpenAsync(isWhole: sink.Failed == 0);
        long failed = sink.Failed + journals.LeftOut;
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { sink.Written, failed, sink.Expired });
        else
            await terminal.OutText.WriteLineAsync(_flags.SummaryOf(parse, "imported", sink.Written, failed, sink.Expired));
        return failed == 0 && rdb is not { HasLeftData: true } ? ExitCode.Ok : ExitCode.LoadIncomplete;

        IEnumerable<KeyValues> Entries() => Read(new ByteSource(input) { Stop = cancellation, Encoding = encoding });
    }

    // A truncated export may be all that is left of a cluster, so its first lines are still imported. It replaces no journal.
    private async Task CheckAsync(EntryCheck check, IEnumerable<KeyValues> entries, bool mustBeWhole, CancellationToken cancellation)
    {
        try
        {
            await check.RunAsync(entries, cancellation);
        }
        catch (UsageException invalid) when (check.Keys > 0 && !mustBeWhole)
        {
            await terminal.Error.WriteLineAsync($"warning: the import will stop early: {invalid.Message}");
        }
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
