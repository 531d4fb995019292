using AkkaKv.Backup.Clusters;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Backup.Following;

/// <summary>Finds out whether a directory can do what a follower does to its files. See ADR 172.</summary>
internal static class DirectoryProbe
{
    // These may respond from a local cache, and upload a file long after its sync. Mountpoint for S3 and BlobFuse have no subtype.
    private static readonly string[] ObjectStores = ["fuse", "fuse.s3fs", "fuse.gcsfuse", "fuse.rclone", "fuse.goofys", "fuse.geesefs"];

    /// <param name="fileSystem">Its type, as Linux names it; null on other systems.</param>
    /// <exception cref="BackupException">It cannot.</exception>
    /// <exception cref="DiskFullException">That cannot be tested now.</exception>
    public static void Require(IStoreDisk disk, string? fileSystem)
    {
        if ((ObjectStores.Contains(fileSystem) ? $"its type {fileSystem} is that of a mounted object store" : FaultOf(disk)) is { } fault)
        {
            throw new BackupException($"{disk.Directory} cannot hold a continuous backup: {fault}. "
                + "Use a disk or a network file system, and copy its backups to the object store");
        }
    }

    private static string? FaultOf(IStoreDisk disk)
    {
        string name = $"probe-{Guid.NewGuid():n}";
        try
        {
            WholeFile.Replace(disk, name, "old"u8);
            WholeFile.Replace(disk, name, "ab"u8);
            using (IStoreFile file = disk.Open(name))
            {
                file.WriteAt(1, "cd"u8);
                file.Sync();
            }

            Span<byte> content = stackalloc byte[4];
            using IStoreFile again = disk.Open(name);
            return content[..again.ReadAt(0, content)].SequenceEqual("acd"u8) ? null : "a file there has lost a synced write";
        }
        catch (IOException failure) when (failure is not DiskFullException)
        {
            return $"it cannot replace a file, or append to one ({failure.Message})";
        }
        finally
        {
            disk.DeleteIfExists(name);
            disk.DeleteIfExists(name + WholeFile.UnfinishedExtension);
        }
    }
}
