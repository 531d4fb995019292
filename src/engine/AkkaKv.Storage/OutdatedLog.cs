using System.Globalization;
using AkkaKv.Core.Directories;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage;

/// <summary>Sets a log aside that has gone back in time, so that the next opening creates an empty store. Nothing is deleted.</summary>
public static class OutdatedLog
{
    /// <summary>A number follows it in the name of each folder.</summary>
    public const string FolderPrefix = "outdated-";

    private const string UnfinishedFolder = FolderPrefix + "unfinished";

    /// <summary>Whether the last process has found that the other members can replace this store's data.</summary>
    public static bool IsToReplace(INodeStore store) => store.TryReadFact(DirectoryRecord.FactName, out ReadOnlyMemory<byte> stored)
        && DirectoryCodec.DecodeRecord(stored) is { Stage: DirectoryStage.ToReplace };

    /// <summary>A crash has interrupted <see cref="SetAside"/>, which must be repeated before the next opening.</summary>
    public static bool IsUnfinished(string directory) => Directory.Exists(Path.Combine(directory, UnfinishedFolder));

    /// <summary>The folders with logs that were set aside; none when the directory cannot be listed.</summary>
    public static IReadOnlyList<string> FoldersIn(string directory)
    {
        try
        {
            return [.. Directory.EnumerateDirectories(directory, FolderPrefix + "*").Order(StringComparer.Ordinal)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Moves the files of a closed store into a new folder of its directory.</summary>
    /// <returns>The folder.</returns>
    /// <exception cref="StoreOpenException">The directory is in use, or the disk failed.</exception>
    public static string SetAside(string directory)
    {
        try
        {
            var disk = new LocalDisk(directory);
            using IDisposable held = disk.Lock();
            var unfinished = new LocalDisk(Path.Combine(directory, UnfinishedFolder));
            disk.SyncDirectory();
            foreach (string name in disk.List().Where(DamagedLog.IsOfStore).ToArray())
                disk.Rename(name, Path.Combine(UnfinishedFolder, name));
            unfinished.SyncDirectory();
            disk.SyncDirectory();
            string folder = Enumerable.Range(1, int.MaxValue)
                .Select(number => Path.Combine(directory, FolderPrefix + number.ToString(CultureInfo.InvariantCulture)))
                .First(static path => !Path.Exists(path));
            Directory.Move(unfinished.Directory, folder);
            disk.SyncDirectory();
            return folder;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StoreOpenException(
                $"The outdated log in {directory} cannot be set aside: {failure.Message}. Check the disk.", failure);
        }
    }
}
