using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;
using AkkaKv.Backup.Restores;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Cli.Export;

/// <summary>Makes a temporary backup of one instant, and writes its keys.</summary>
/// <param name="without">The nodes that the user leaves out.</param>
internal sealed class InstantExport(IBackupCluster cluster, IReadOnlyList<string> without, KeyRing? keys, ProgressLine progress)
{
    private const string Remedy = "With --key-by-key an export needs no backup, but may have parts of transactions.";

    /// <param name="scratch">The folder for the backup. It is deleted, with whatever a killed export has left in it.</param>
    public async Task WriteAsync(string? bucket, string scratch, ExportWriter writer, CancellationToken cancellation)
    {
        var run = new BackupRun(cluster, new BackupOptions { WithoutUnreachable = true, Without = without }, progress) { Remedy = Remedy };
        try
        {
            Delete(scratch);
            (BackupManifest manifest, BackupReader opened) = await OpenAsync(run, scratch, cancellation);
            using BackupReader reader = opened;
            writer.Begin(
                new(ExportHeader.Plain, manifest.ClusterId, manifest.StartedAt, Instant: true, reader.HighestNumbers()),
                [.. BackupSource.FencesOf(reader, name => bucket is null || name == bucket, run.PassedTime)]);
            foreach (KeyValues entry in reader.Entries(bucket))
            {
                cancellation.ThrowIfCancellationRequested();
                await WriteAsync(entry, run.PassedTime, writer, cancellation);
                progress.Update(writer.Summary);
            }
        }
        finally
        {
            Delete(scratch);
        }
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }

    private static async Task WriteAsync(KeyValues entry, DateTimeOffset passed, ExportWriter writer, CancellationToken cancellation)
    {
        PutRequest[] live = [.. entry.Values.Where(one => one.ExpiresAt is null || one.ExpiresAt > passed)];
        if (entry.Damage is { } damage)
            writer.LeaveOut(entry.Key, damage);
        if (live.Length == 0)
            return;
        Sibling[] values = Array.ConvertAll(live, static one => new Sibling("", one.Value, one.ContentType, one.WrittenAt, one.ExpiresAt));
        var large = live.Any(one => ReferenceEquals(one, entry.Structure)) ? entry.Large : null;
        await writer.AddAsync(entry.Key, new EntrySnapshot(values, Context: null, Quorum: null), large, entry.FencingToken, cancellation);
    }

    // Whatever prevents the backup, the user learns of the way that needs none.
    private async Task<(BackupManifest, BackupReader)> OpenAsync(BackupRun run, string scratch, CancellationToken cancellation)
    {
        try
        {
            BackupFolder backup = (await run.CopyAsync(scratch, cancellation)).Backup;
            return (backup.Manifest, new BackupReader(backup, without: [], keys, progress, cancellation));
        }
        catch (AkkaKvException failure) when (!failure.Error.Detail.Contains("--key-by-key", StringComparison.Ordinal))
        {
            string needs = failure.Error.IsAccessDenied ? " An export needs the permissions of a backup." : "";
            throw new AkkaKvException(failure.Error with { Detail = $"{failure.Error.Detail}{needs} {Remedy}" }, failure);
        }
        catch (IOException failure)
        {
            bool isDamage = failure is BackupException { IsDamage: true };
            throw new BackupException($"{failure.Message.TrimEnd('.')}. {Remedy}") { IsDamage = isDamage };
        }
    }
}
