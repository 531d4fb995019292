using System.CommandLine;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Plans;
using AkkaKv.Backup.Restores;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Rdb;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Storage.Disk;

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

    private readonly Option<bool> _raiseNumbers = new("--raise-numbers")
    {
        Description = "The file names no cluster, but is from another one: let versions, fencing tokens and ids jump.",
    };

    public Command Build() => new Verb(
        "import", "Writes the keys of an export or an RDB file. Their values replace the present ones.", RunAsync)
    {
        _file, _flags.Resume, _flags.DryRun, _flags.Partial, _replaceJournals, _raiseNumbers, _encoding, _numbers.All,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        string path = parse.GetRequiredValue(_file);
        if (path.EndsWith(".partial", StringComparison.Ordinal))
            throw new UsageException($"{path} is an unfinished export. Export again, or rename it");
        AppendOnlyFiles.RefuseDirectory(path);
        RestoreOptions options = _numbers.Read(parse) with
        {
            DryRun = parse.GetValue(_flags.DryRun), Resume = parse.GetValue(_flags.Resume), Partial = parse.GetValue(_flags.Partial),
        };
        var flags = new RestoreFlags(options)
        {
            IsImport = true, ReplaceJournals = parse.GetValue(_replaceJournals), RaiseNumbers = parse.GetValue(_raiseNumbers),
        };
        await using FileStream? named = path == "-" ? null : File.OpenRead(path);
        using AkkaKvClient client = connection.Connect(parse);
        await using FileStream? copy = named is { CanSeek: true } ? null : await CopyAsync(named ?? terminal.In, cancellation);
        (FileStream file, ProgressLine progress) = (copy ?? named!, terminal.NewProgress());
        RdbImport? rdb = RdbImport.Of(file, progress, cancellation);
        if (rdb is null)
            AppendOnlyFiles.RefuseLog(path);
        var source = new ImportSource(file, rdb, _encoding.Read(parse), progress, cancellation);
        RestoreResult done = await ImportAsync(new HttpCluster(client), source, flags, progress, parse, cancellation);
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { done.Written, done.Failed, done.Expired, done.Deleted, done.Numbers });
        else
            await terminal.OutText.PrintLineAsync(_flags.SummaryOf(parse, "import", "imported", done));
        return done.Failed == 0 && rdb is not { HasLeftData: true } ? ExitCode.Ok : ExitCode.LoadIncomplete;
    }

    // A plan needs the end of a pipe before the first write. The copy loses its name at once, so a killed process leaves nothing behind.
    private static async Task<FileStream> CopyAsync(Stream pipe, CancellationToken cancellation)
    {
        string path = Path.Combine(Path.GetTempPath(), $"akkakv-import-{Path.GetRandomFileName()}");
        FileStream? copy = null;
        try
        {
            FileStream file = copy = PrivateFiles.Open(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
            File.Delete(path);

            // A read of standard input cannot be cancelled.
            await Task.Run(() => pipe.CopyToAsync(file, cancellation), cancellation).WaitAsync(cancellation);
            copy = null;
            return file;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"the input could not be copied, so nothing was imported: {failure.Message.TrimEnd('.')}. "
                + "Set TMPDIR to a directory with enough space, or import a file");
        }
        finally
        {
            await (copy?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    private async Task<RestoreResult> ImportAsync(
        HttpCluster cluster, ImportSource source, RestoreFlags flags, ProgressLine progress, ParseResult parse, CancellationToken stop)
    {
        try
        {
            return await PlannedRestore.RunAsync(cluster, source, flags, progress, _flags.ChangesOf(parse), stop);
        }
        catch (UsageException invalid) when (!source.IsChecked)
        {
            throw new UsageException($"{invalid.Message}. Nothing was imported");
        }
    }
}
