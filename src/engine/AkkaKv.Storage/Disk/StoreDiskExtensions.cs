namespace AkkaKv.Storage.Disk;

/// <summary>Each of these calls lists the whole directory.</summary>
internal static class StoreDiskExtensions
{
    public static bool Exists(this IStoreDisk disk, string name) => disk.List().Contains(name, StringComparer.Ordinal);

    public static void DeleteIfExists(this IStoreDisk disk, string name)
    {
        if (disk.Exists(name))
            disk.Delete(name);
    }
}
