using System.CommandLine;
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
    private readonly Argument<string> _file = new("FILE") { Description = "An export, or a dump.rdb of Redis; - for standard input." };
    private readonly WriteFlags _flags = new(terminal, connection);
    private readonly EncodingOption _encoding = new();
    private readonly NumberFlags _numbers = new("numbers");

    private readonly Option<bool> _replaceJournals = new("--replace-journals")
    {
        Description = "Stop the persistent actors of each journal in the export, and delete its present keys.",
    };

    public Command Build() => new Verb(
        "import", "Writes the keys of an export or an RDB file. Their values replace the present ones.", RunAsync)
    {
        _file, _flags.Resume, _flags.DryRun, _replaceJournals, _encoding, _numbers.All,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        string path = parse.GetRequiredValue(_file);
        if (path.EndsWith(".partial", StringComparison.Ordinal))
            throw new UsageException($"{path} is an unfinished export. Export again, or rename it");
        AppendOnlyFiles.RefuseDirectory(path);
        await using FileStream? file = path == "-" ? null : File.OpenRead(path);
        using AkkaKvClient client = connection.Connect(parse);
        (var cluster, ProgressLine progress, var encoding) = (new HttpCluster(client), terminal.NewProgress(), _encoding.Read(parse));
        var numbers = new NumberRestore(cluster, _numbers.Read(parse), progress)
        {
            Preview = parse.GetValue(_flags.DryRun) ? _flags.ChangesOf(parse) : null,
        };
        EntryCheck check = await EntryCheck.OfAsync(cluster, progress, cancellation);
        (Stream input, bool isRdb) = await RdbImport.PeekAsync(file ?? terminal.In, cancellation);
        RdbImport? rdb = isRdb ? new RdbImport(input, progress, cancellation) : null;
        if (!isRdb)
            AppendOnlyFiles.RefuseLog(path);

        // Unlike an export, a snapshot has no key twice.
        var present = await PresentAsync(client, rdb?.Check(), repeated: [], cancellation);
        string? resume = parse.GetValue(_flags.Resume);
        var journals = new ImportFence(cluster, progress, cancellation)
        {
            Replaces = parse.GetValue(_replaceJournals), Resumes = resume is not null, IsDryRun = parse.GetValue(_flags.DryRun),
        };
        if (!isRdb && file is { CanSeek: true })
        {
            var repeated = new RepeatedKeys(file.Length);
            await CheckAsync(check, ReaderOf(static _ => { }), journals, repeated, cancellation);
            present = journals.IsDryRun ? null : await PresentAsync(client, check.Keys, repeated.Keys, cancellation);
            file.Position = 0;
        }

        IEntrySink sink = journals.IsDryRun
            ? new EntryPreview(cluster, check, progress, _flags.ChangesOf(parse))
            : new EntryWriter(cluster, check, progress) { Present = present };
        await (rdb?.WriteAsync(sink, resume, line => OnFrame(ExportFrame.OfProperty(line)))
            ?? sink.WriteAsync(journals.Guard(ReaderOf(OnFrame).Entries().Select(numbers.Adjust), sink), resume, cancellation));
        await journals.OpenAsync(isWhole: sink.Failed == 0);
        long failed = sink.Failed + journals.LeftOut;
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { sink.Written, failed, sink.Expired });
        else
            await terminal.OutText.PrintLineAsync(_flags.SummaryOf(parse, "imported", sink.Written, failed, sink.Expired));
        return failed == 0 && rdb is not { HasLeftData: true } ? ExitCode.Ok : ExitCode.LoadIncomplete;

        ExportReader ReaderOf(Action<ExportFrame> onFrame) => new(TextSource.Open(input, encoding, cancellation), onFrame);

        // The sink reads its input synchronously.
        void OnFrame(ExportFrame frame) => TakeAsync(frame, numbers, progress, cancellation).GetAwaiter().GetResult();
    }

    /// <returns>The keys that may have a value when their entry is written; null for all.</returns>
    private static async Task<IReadOnlySet<EntryKey>?> PresentAsync(
        AkkaKvClient client, long? entries, IEnumerable<EntryKey>? repeated, CancellationToken cancellation) =>
        entries > RestoreRun.ScanKeysMin && repeated is not null
            ? (await PresentKeys.ScanAsync(client, bucket: null, cancellation))?.Concat(repeated).ToHashSet()
            : null;

    private static async Task TakeAsync(ExportFrame frame, NumberRestore numbers, ProgressLine progress, CancellationToken cancellation)
    {
        if (frame.End is { Failed: > 0 and var failed })
            progress.Announce($"warning: the export has left out {Shown.Count(failed)} keys that it could not read");
        if (frame.Export is not { } header)
            return;
        if (!header.Instant)
            progress.Announce("warning: the export is not of one instant, so it may have parts of transactions");

        // Floors also grow with the calendar, which covers most clusters whose numbers are unknown.
        await numbers.BeginAsync(header.Cluster, header.Time, () => header.Floors ?? new(0, 0, 0), cancellation);
    }

    // A faulty export changes nothing, because its first keys alone are no state of the cluster. Other lines count one by one.
    private async Task CheckAsync(
        EntryCheck check, ExportReader reader, ImportFence journals, RepeatedKeys repeated, CancellationToken cancellation)
    {
        try
        {
            await check.RunAsync(journals.Note(reader.Entries()).Select(repeated.Note), cancellation);
        }
        catch (UsageException invalid) when (reader.IsWithinExport)
        {
            throw new UsageException($"{invalid.Message}. Nothing was imported");
        }
        catch (UsageException invalid) when (check.Keys > 0 && !journals.Replaces)
        {
            await terminal.Error.PrintLineAsync($"warning: the import will stop early: {invalid.Message}");
        }
    }
}
