using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Backup;

/// <summary>Writes one backup. After a crash at any step, its folder has either no manifest or all its files.</summary>
/// <param name="folder">The path of the backup. It must not exist.</param>
/// <param name="previousFolder">The backup whose unchanged files become hard links; null copies all files.</param>
public sealed class BackupWriter(IBackupVolume volume, string folder, string? previousFolder)
{
    /// <summary>A folder without this file is not a backup.</summary>
    public const string ManifestName = "backup.json";

    private long _bytesLinked;

    /// <summary>The bytes of the files that are shared with the previous backup.</summary>
    public long BytesLinked => Interlocked.Read(ref _bytesLinked);

    /// <summary>Copies the nodes concurrently, verifies the copies, and writes the manifest.</summary>
    /// <remarks>After a failure the folder is deleted, unless the disk fails again.</remarks>
    /// <returns>True when the backup is durable; false when <paramref name="verify"/> rejected it.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task<bool> WriteAsync(IReadOnlyList<BackupSource> nodes, Func<bool> verify, byte[] manifest)
    {
        IStoreDisk disk = volume.CreateFolder(folder);
        bool isComplete = false;
        try
        {
            await Task.WhenAll(nodes.Select(CopyNodeAsync)).ConfigureAwait(false);
            if (verify())
            {
                WholeFile.Replace(disk, ManifestName, manifest);
                isComplete = true;
            }
        }
        finally
        {
            if (!isComplete)
                Discard(disk);
        }

        return isComplete;
    }

    // If only the last sync failed, the manifest exists. It must not outlive any of its files.
    private void Discard(IStoreDisk disk)
    {
        if (disk.Exists(ManifestName))
        {
            disk.Delete(ManifestName);
            disk.SyncDirectory();
        }

        volume.DeleteFolder(folder);
    }

    private async Task CopyNodeAsync(BackupSource node)
    {
        IStoreDisk disk = volume.CreateFolder(Path.Combine(folder, node.Node));
        var unchanged = node.PreviousFiles.Where(static file => file.Tag is not null).ToHashSet();
        foreach ((int index, var file) in node.Files.Index())
        {
            if (unchanged.Contains(file) && TryLink(Path.Combine(node.Node, file.Name)))
                Interlocked.Add(ref _bytesLinked, file.Bytes);
            else
                await CopyFileAsync(node, index, disk).ConfigureAwait(false);
        }

        disk.SyncDirectory();
    }

    private bool TryLink(string file) =>
        previousFolder is not null && volume.TryLink(Path.Combine(previousFolder, file), Path.Combine(folder, file));

    private static async Task CopyFileAsync(BackupSource node, int index, IStoreDisk disk)
    {
        (string name, long bytes, _) = node.Files[index];
        using IStoreFile copy = disk.Create(name);
        for (long offset = 0; offset < bytes;)
        {
            byte[] part = await node.ReadAsync(index, offset).ConfigureAwait(false);
            if (part.Length == 0)
            {
                // The zeros at the end of the last segment take no disk space this way.
                copy.WriteAt(bytes - 1, [0]);
                break;
            }

            copy.WriteAt(offset, part);
            offset += part.Length;
        }

        copy.Sync();
    }
}
