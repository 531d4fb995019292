using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Sets a log aside that is too damaged to open, so that the next opening creates an empty store with new identities.</summary>
/// <remarks>
/// All files go, not only the damaged one: it may have held the removal of a key that an older file still has. See
/// <c>docs/adr/0031-heal-a-damaged-record-from-all-other-owners.md</c>.
/// </remarks>
public static class DamagedLog
{
    public const string FolderName = "damaged";

    /// <summary>The folder with the log that was set aside in a data directory; null when there is none.</summary>
    public static string? FolderIn(string directory)
    {
        string folder = Path.Combine(directory, FolderName);
        return Directory.Exists(folder) ? folder : null;
    }

    /// <summary>Moves the files of the store into a folder of the data directory. Nothing is deleted.</summary>
    /// <returns>The folder.</returns>
    /// <exception cref="StoreOpenException">The directory is in use, an earlier log is still there, or the disk failed.</exception>
    public static string SetAside(string directory)
    {
        try
        {
            var disk = new LocalDisk(directory);
            using IDisposable held = disk.Lock();
            var folder = new LocalDisk(Path.Combine(directory, FolderName));
            // The manifest goes first. After a crash the remaining files count as damaged, and the next start continues here.
            string[] names = [.. disk.List().Where(IsOfStore).OrderBy(static name => name != Manifest.FileName)];
            if (names.Intersect(folder.List(), StringComparer.Ordinal).Any())
            {
                throw new StoreOpenException(
                    $"The log is damaged again, and {folder.Directory} holds the last one. Replace the disk, or delete that folder.");
            }

            foreach (string name in names)
                disk.Rename(name, Path.Combine(FolderName, name));
            folder.SyncDirectory();
            disk.SyncDirectory();
            return folder.Directory;
        }
        catch (IOException failure)
        {
            throw new StoreOpenException(
                $"The damaged log in {directory} cannot be set aside: {failure.Message}. Check the disk.", failure);
        }
    }

    internal static bool IsOfStore(string name) => name is Manifest.FileName or SyncedMark.FileName
        || LogFileName.TryParse(name, out _) || name.EndsWith(IndexHeader.Extension, StringComparison.Ordinal);
}
