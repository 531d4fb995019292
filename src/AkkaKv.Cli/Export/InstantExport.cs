using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Cli.Export;

/// <summary><c>akkakv export --instant</c>: makes a temporary backup of one instant, and writes its keys as lines.</summary>
internal sealed class InstantExport(Terminal terminal)
{
    private readonly Option<bool> _instant = new("--instant")
    {
        Description = "Export one instant, with whole transactions. Needs the permissions and the disk space of a backup.",
    };
    private readonly WithoutOption _without = new();
    private readonly KeyFileOption _keyFile = new();

    /// <summary>The output may have keys of the instant.</summary>
    public bool HasWritten { get; private set; }

    public Symbol[] All => [_instant, _without, _keyFile];

    /// <exception cref="UsageException">One of its other options would have no effect.</exception>
    public bool IsWanted(ParseResult parse)
    {
        if (!parse.GetValue(_instant) && (parse.GetValue(_without) is [_, ..] || parse.GetValue(_keyFile) is [_, ..]))
            throw new UsageException("--without and --key-file are options of --instant. Add that, or leave them out");
        return parse.GetValue(_instant);
    }

    /// <summary>Exports one instant if the keys include a journal, which may not recover from keys of different moments.</summary>
    /// <returns>Null when nothing was written, and the keys must be read in turn.</returns>
    public async Task<(long Keys, long Failed)?> TryWriteJournalAsync(
        ParseResult parse, IBackupCluster cluster, string? bucket, ExportFile? file, CancellationToken cancellation)
    {
        if (await FindJournalAsync(cluster.Store, bucket, cancellation) is not { } journal)
            return null;
        try
        {
            return await WriteAsync(parse, cluster, bucket, file, cancellation);
        }
        catch (Exception obstacle) when (obstacle is AkkaKvException or IOException or UnauthorizedAccessException && !HasWritten)
        {
            await terminal.Error.WriteLineAsync($"warning: the journal in {journal} recovers from this export only if its actors are "
                + $"stopped, because no export of one instant is possible: {obstacle.Message}");
            return null;
        }
    }

    /// <param name="file">Null for standard output.</param>
    public async Task<(long Keys, long Failed)> WriteAsync(
        ParseResult parse, IBackupCluster cluster, string? bucket, ExportFile? file, CancellationToken cancellation)
    {
        (KeyRing? keys, ProgressLine progress) = (_keyFile.Read(parse), terminal.NewProgress());
        var options = new BackupOptions { RequireInstant = true, WithoutUnreachable = true, Without = parse.GetValue(_without) ?? [] };
        string scratch = Path.Combine(file?.Directory ?? Path.GetTempPath(), $"akkakv-export-{Guid.NewGuid():N}");
        try
        {
            BackupFolder backup = (await new BackupRun(cluster, options, progress).CopyAsync(scratch, cancellation)).Backup;
            using var reader = new BackupReader(backup, without: [], keys, progress, cancellation);
            (long written, long failed) = await WriteAsync(reader.Entries(bucket), file, progress, cancellation);
            file?.Save(cursor: null, written, failed);
            return (written, failed);
        }
        finally
        {
            if (Directory.Exists(scratch))
                Directory.Delete(scratch, recursive: true);
        }
    }

    private static async Task<string?> FindJournalAsync(IAkkaKvClient store, string? only, CancellationToken cancellation)
    {
        IEnumerable<string> buckets = only is null
            ? ((await store.Buckets.ListAsync(cancellation)).ValueOrDefault ?? []).Select(static one => one.Name)
            : [only];
        foreach (string bucket in buckets.Where(static name => StrongNames.IsStrong(name)))
        {
            var marker = EntryKey.FromText(bucket, JournalMarker.KeyOf(0));
            if ((await store.HeadAsync(marker, options: null, cancellation)).ValueOrDefault is { Found: true })
                return bucket;
        }

        return null;
    }

    // Values keep their expiries, even those that have just passed: only the clock of a cluster decides that.
    private async Task<(long Keys, long Failed)> WriteAsync(
        IEnumerable<KeyValues> entries, ExportFile? file, ProgressLine progress, CancellationToken cancellation)
    {
        (long keys, long failed, Stream output) = (0, 0, file?.Output ?? terminal.Out);
        foreach (KeyValues entry in entries)
        {
            cancellation.ThrowIfCancellationRequested();
            HasWritten = true;
            if (entry.Damage is { } damage)
            {
                progress.Announce($"akkakv: {entry.Key} is left out: {damage}");
                failed++;
                continue;
            }

            Sibling[] values =
                [.. entry.Values.Select(static one => new Sibling("", one.Value, one.ContentType, one.WrittenAt, one.ExpiresAt))];
            if (file?.Rdb is { } rdb)
            {
                var added = await rdb.AddAsync(entry.Key, values, entry.Large, cancellation);
                failed += added.Failed;
                progress.Update($"exported {Shown.Count(keys += added.Keys)} keys");
                continue;
            }

            ExportedEntry.Write(output, entry.Key, new EntrySnapshot(values, Context: null, Quorum: null), entry.Pieces is not null);
            if (entry.Pieces is { } pieces)
                await ExportedPiece.WriteAllAsync(output, entry.Key, pieces);
            progress.Update($"exported {Shown.Count(++keys)} keys");
        }

        return (keys, failed);
    }
}
