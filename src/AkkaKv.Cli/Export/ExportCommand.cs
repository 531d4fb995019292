using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Rdb;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Export;

/// <summary><c>akkakv export</c>: writes all keys with their values as JSON Lines, or as a snapshot of Redis.</summary>
internal sealed class ExportCommand(Terminal terminal, ConnectionFlags connection)
{
    private const int ReadsAtOnce = 16;

    private readonly Argument<string> _file = new("FILE") { Description = "The file to create; - for standard output." };
    private readonly Option<string?> _bucket = new("--bucket", "-b") { Description = "Only this bucket. Default: all.", HelpName = "NAME" };
    private readonly Option<bool> _resume = new("--resume") { Description = "Continue an interrupted export to the same file." };
    private readonly InstantExport _instant = new(terminal);

    private readonly Option<string?> _rdbVersion = new Option<string?>("--rdb-version")
    {
        Description = "The newest format for FILE.rdb: 9 for Redis 5, 10 for 7.0, 12 for 7.4, 14 (the default) for 8.8, "
            + "80 for Valkey 9.1.",
    }.AcceptOnlyFromAmong("9", "10", "12", "14", "80", RdbExport.Valkey90);

    private RdbExport? _rdb;
    private long _keys;
    private long _failed;

    public Command Build() => new Verb("export", "Writes all keys as JSON Lines; to FILE.rdb, as a snapshot for Redis.", RunAsync)
    {
        _file, _bucket, _resume, _rdbVersion, _instant.All,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        (string path, string? bucket) = (parse.GetRequiredValue(_file), parse.GetValue(_bucket));
        if (path == "-" && parse.GetValue(_resume))
            throw new UsageException("--resume needs a file; standard output cannot be continued");
        bool instant = _instant.IsWanted(parse);
        if (instant && parse.GetValue(_resume))
            throw new UsageException("an export of one instant cannot be resumed. Delete its .partial file, and leave --resume out");
        bool isRdb = path.EndsWith(".rdb", StringComparison.OrdinalIgnoreCase) || parse.GetValue(_rdbVersion) is not null;
        if (isRdb && (path == "-" || parse.GetValue(_resume)))
            throw new UsageException("an RDB export needs a file, and cannot be resumed. Delete its .partial file, if there is one");
        using AkkaKvClient client = connection.Connect(parse);
        // An invalid bucket or an unreachable cluster leaves no file behind.
        _ = (await client.ScanAsync(bucket, ulong.MaxValue, cancellation)).Value;
        string clusterId = await ClusterIdentity.OfAsync(client, cancellation);
        using IDisposable? exclusive = path == "-" ? null : ExportFile.Lock(path);
        using ExportFile? file = path == "-" ? null : new ExportFile(path, clusterId, bucket, parse.GetValue(_resume));
        (_keys, _failed) = (file?.Start.Keys ?? 0, file?.Start.Failed ?? 0);
        if (isRdb)
            file!.Rdb = _rdb = new RdbExport(file.Output, parse.GetValue(_rdbVersion), terminal.Error.WriteLine);
        try
        {
            var cluster = new HttpCluster(client);
            (long, long)? ofInstant = instant ? await _instant.WriteAsync(parse, cluster, bucket, file, cancellation)
                : isRdb || parse.GetValue(_resume) ? null
                : await _instant.TryWriteJournalAsync(parse, cluster, bucket, file, cancellation);
            if (ofInstant is { } counts)
                ((_keys, _failed), instant) = (counts, true);
            else
                await ExportAsync(client, bucket, file, cancellation);
        }
        catch when (instant || isRdb || _instant.HasWritten)
        {
            file?.Discard();
            throw;
        }
        catch when (file is not null)
        {
            await terminal.Error.WriteLineAsync("akkakv: the export is incomplete. Continue it with the same command and --resume");
            throw;
        }

        if (_keys + _failed == 0 && bucket is not null)
            await terminal.Error.WriteLineAsync($"warning: bucket '{bucket}' has no keys. Check its name");
        await terminal.Error.WriteLineAsync(
            instant ? "the export is of one instant" : "the export is not of one instant: it has read the keys in turn (see --instant)");
        if (file is not null && connection.IsJson(parse))
            JsonText.Print(terminal, new { keys = _keys, failed = _failed, instant });
        else
            await (file is null ? terminal.Error : terminal.OutText).WriteLineAsync(Summary());
        return _failed == 0 ? ExitCode.Ok : ExitCode.LoadIncomplete;
    }

    private string Summary() => $"exported {Shown.Count(_keys)} keys; {Shown.Count(_failed)} failed";

    private async Task ExportAsync(AkkaKvClient client, string? bucket, ExportFile? file, CancellationToken cancellation)
    {
        var progress = terminal.NewProgress();
        var reads = new OwnerReads(new HttpCluster(client), progress);
        await foreach (KeyPage page in KeyPages.ReadAsync(client, bucket, file?.Start.Cursor ?? 0, progress, cancellation))
        {
            string share = Shown.Percent((double)(page.NextCursor ?? ulong.MaxValue) / ulong.MaxValue);
            progress.Update($"{share}: {Summary()}");
            if (page is { Keys.Count: 0, NextCursor: not null })
                continue;
            await reads.RefreshAsync(cancellation);
            foreach (EntryKey[] keys in page.Keys.Chunk(ReadsAtOnce))
            {
                foreach (var (key, read) in keys.Zip(await Task.WhenAll(keys.Select(key => reads.GetAsync(key, cancellation)))))
                    await WriteAsync(file?.Output ?? terminal.Out, key, read, reads, cancellation);
                progress.Update($"{share}: {Summary()}");
            }

            file?.Save(page.NextCursor, _keys, _failed);
        }
    }

    private async Task WriteAsync(Stream output, EntryKey key, KvResult<EntrySnapshot> read, OwnerReads reads, CancellationToken stop)
    {
        bool isLarge = read.ValueOrDefault?.Siblings.Any(ValuePieces.IsLarge) ?? read.Error!.Code == KvErrorCode.CollectionTooLarge;
        KvResult<ValueSnapshot> opened = isLarge ? await reads.OpenAsync(key, stop) : default;
        if (_rdb is not null && (opened.ValueOrDefault?.Entry ?? read.ValueOrDefault) is { } entry)
        {
            (int keys, int failed) = await _rdb.AddAsync(key, entry.Siblings, opened.ValueOrDefault, stop);
            (_keys, _failed) = (_keys + keys, _failed + failed);
            return;
        }

        if (opened.ValueOrDefault is not { } value)
        {
            // The value is small, or could not be opened.
            Write(output, key, read.IsSuccess ? read : opened.Error ?? read);
            return;
        }

        bool hasPieces = value.Kind >= PartKind.Map;
        Write(output, key, value.EntryWith(await ValuePieces.OutlineAsync(value, stop)), hasPieces);
        if (hasPieces)
            await ExportedPiece.WriteAllAsync(output, key, ValuePieces.UpdatesAsync(value, stop));
    }

    // A record that no other owner can heal, or a key that the node refuses, must not keep the other keys from being saved.
    private void Write(Stream output, EntryKey key, KvResult<EntrySnapshot> read, bool hasPieces = false)
    {
        if (read.Error is { Code: KvErrorCode.DataCorrupt or KvErrorCode.InvalidKey } error)
        {
            terminal.Error.WriteLine($"akkakv: {key} is left out: {error.Detail}");
            _failed++;
        }
        else if (read.Error is { } failure)
        {
            throw new AkkaKvException(failure with { Detail = $"{key}: {failure.Detail}" });
        }
        else if (read.Value.Found)
        {
            ExportedEntry.Write(output, key, read.Value, hasPieces);
            _keys++;
        }
    }
}
