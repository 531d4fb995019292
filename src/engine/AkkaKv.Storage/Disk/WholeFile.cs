namespace AkkaKv.Storage.Disk;

/// <summary>Replaces small files atomically.</summary>
public static class WholeFile
{
    /// <summary>Ends the name of a file that is not complete yet.</summary>
    public const string UnfinishedExtension = ".new";

    /// <summary>
    /// Replaces the file. After a crash the directory holds the complete old or the complete new file. Durable on
    /// return.
    /// </summary>
    public static void Replace(IStoreDisk disk, string name, ReadOnlySpan<byte> bytes) =>
        Replace(disk, name, bytes, name + UnfinishedExtension);

    /// <param name="unfinished">The name of the temporary file. An existing file of this name is lost.</param>
    internal static void Replace(IStoreDisk disk, string name, ReadOnlySpan<byte> bytes, string unfinished)
    {
        disk.DeleteIfExists(unfinished);
        using (IStoreFile file = disk.Create(unfinished))
        {
            file.WriteAt(0, bytes);
            file.Sync();
        }

        disk.Rename(unfinished, name);
        disk.SyncDirectory();
    }
}
