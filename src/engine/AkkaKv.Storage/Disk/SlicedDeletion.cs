namespace AkkaKv.Storage.Disk;

/// <summary>
/// Deletes a large file in slices. While a file system frees a whole segment, the syncs of all nodes on that disk wait. RocksDB's
/// DeleteScheduler renames and shrinks its files for the same reason.
/// </summary>
/// <remarks>
/// The file keeps a name until its last slice, because the kernel frees a file without one at once when the process ends. There is only one
/// such name, so a store deletes one file at a time.
/// </remarks>
internal static class SlicedDeletion
{
    /// <summary>An opening deletes it like any unfinished file, also in older releases.</summary>
    public const string TrashName = "trash" + WholeFile.UnfinishedExtension;

    /// <summary>Frees a slice in each step, and yields its bytes. The file is gone when the enumeration ends.</summary>
    /// <param name="wantedBytes">Returns the size of the next slice.</param>
    public static IEnumerable<long> Steps(IStoreDisk disk, string name, long length, long sliceBytesMin, Func<long> wantedBytes)
    {
        if (length <= sliceBytesMin || !TryMoveToTrash(disk, name))
        {
            disk.Delete(name);
            yield break;
        }

        // A power failure must not bring the old name back with a part of the file.
        bool isDurable = TrySyncDirectory(disk);
        while (isDurable && length > sliceBytesMin)
        {
            long sliceBytes = Math.Clamp(wantedBytes(), sliceBytesMin, length);
            length -= sliceBytes;
            if (!disk.TryShrink(TrashName, length))
                break;
            yield return sliceBytes;
        }

        disk.Delete(TrashName);
    }

    /// <summary>Deletes a file without pauses. A sync still waits for only one slice.</summary>
    public static void Run(IStoreDisk disk, string name, long sliceBytes)
    {
        foreach (long _ in Steps(disk, name, LengthOrZero(disk, name), sliceBytes, () => sliceBytes))
        {
            // The enumeration does the work.
        }
    }

    /// <summary>Returns false on a full disk. The caller must then free its file at once.</summary>
    public static bool TrySyncDirectory(IStoreDisk disk)
    {
        try
        {
            disk.SyncDirectory();
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    // A full disk may have no space for a new name, and an operator may delete an index at any time.
    private static bool TryMoveToTrash(IStoreDisk disk, string name)
    {
        try
        {
            if (name != TrashName)
                disk.Rename(name, TrashName);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    // A file that cannot be opened can still be deleted.
    private static long LengthOrZero(IStoreDisk disk, string name)
    {
        try
        {
            using IStoreFile file = disk.Open(name);
            return file.Length;
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
