using AkkaKv.Api;
using AkkaKv.Cli.Export;
using AkkaKv.Client.Reports;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Backup;

/// <summary>Copies a checkpoint of one node into a backup. Files that the previous backup has become hard links to these.</summary>
internal sealed class NodeDownload(string name, ICheckpoints node, ProgressLine progress) : IAsyncDisposable
{
    private const int AttemptsMax = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Null until it is open.</summary>
    public CheckpointInfo? Checkpoint { get; private set; }

    /// <summary>The bytes that came over the network.</summary>
    public long BytesCopied { get; private set; }

    /// <summary>The bytes of the files that are shared with the previous backup.</summary>
    public long BytesLinked { get; private set; }

    public async Task OpenAsync(CancellationToken cancellation)
    {
        Checkpoint = await RetryAsync(() => node.OpenCheckpointAsync(cancellation), cancellation);
        if (Checkpoint.Node != name)
        {
            throw new AkkaKvException(new KvError(
                KvErrorCode.NoCheckpoint, $"{Checkpoint.Node} responds at the URL of {name}. Correct the URL with 'akkakv cluster move'."));
        }
    }

    public async Task CopyAsync(BackupFolder backup, BackupFolder? previous, CancellationToken cancellation)
    {
        var disk = new LocalDisk(backup.FolderOf(Checkpoint!));
        HashSet<CheckpointFile> known = [.. previous?.Manifest.Nodes.FirstOrDefault(before => before.Node == name)?.Files ?? []];
        foreach ((int number, CheckpointFile file) in Checkpoint!.Files.Index())
        {
            bool isKnown = file.Tag is not null && known.Contains(file);
            if (isKnown && disk.TryLink(BackupFolder.Below(previous!.FolderOf(Checkpoint), file.Name), file.Name))
                BytesLinked += file.Bytes;
            else
                await CopyAsync(disk, file, number, cancellation);
        }

        disk.SyncDirectory();
    }

    // A checkpoint that cannot be closed expires.
    public async ValueTask DisposeAsync()
    {
        if (Checkpoint is not null)
            await node.CloseCheckpointAsync(Checkpoint.Id, CancellationToken.None);
    }

    private async Task CopyAsync(LocalDisk disk, CheckpointFile file, int number, CancellationToken cancellation)
    {
        using IStoreFile copy = disk.Create(BackupFolder.Below("", file.Name));
        for (long offset = 0; offset < file.Bytes;)
        {
            byte[] part = await RetryAsync(() => node.ReadCheckpointAsync(Checkpoint!.Id, file.Name, offset, cancellation), cancellation);
            if (part.Length == 0)
            {
                // The zeros at the end of the last segment take no disk space this way.
                copy.WriteAt(file.Bytes - 1, [0]);
                break;
            }

            copy.WriteAt(offset, part);
            offset += part.Length;
            BytesCopied += part.Length;
            progress.Update($"{name}: file {number + 1} of {Checkpoint!.Files.Count}, {Shown.Count(BytesCopied)} bytes copied");
        }

        copy.Sync();
    }

    private async Task<T> RetryAsync<T>(Func<ValueTask<KvResult<T>>> call, CancellationToken cancellation)
        where T : class
    {
        for (int attempt = 1; ; attempt++)
        {
            if ((await call()).TryGetValue(out T? value, out KvError? error))
                return value;
            if (error.IsAccessDenied)
                throw new AkkaKvException(error);
            if (!error.Retryable || attempt == AttemptsMax)
                throw new AkkaKvException(error with { Detail = $"{error.Detail} To leave this node out, add --without {name}." });
            string reason = $"waiting for {name}, attempt {attempt} of {AttemptsMax} (--without {name} leaves it out): {error.Detail}";
            await progress.WaitAsync(reason, Pause, cancellation);
        }
    }
}
