using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Backup;

/// <summary>The file system that holds backups: a real one, or a simulated one that loses unsynced data.</summary>
public interface IBackupVolume
{
    /// <summary>Creates a folder. Durable on return.</summary>
    IStoreDisk CreateFolder(string path);

    /// <summary>Gives a file a second name, which is durable when its folder is synced.</summary>
    /// <returns>False when that is not possible, for example on a file system without hard links.</returns>
    bool TryLink(string existingPath, string path);

    /// <summary>Deletes a folder with its content, in any order.</summary>
    void DeleteFolder(string path);
}

/// <summary>The file systems of this machine.</summary>
public sealed class LocalVolume : IBackupVolume
{
    /// <inheritdoc/>
    public IStoreDisk CreateFolder(string path) => new LocalDisk(path);

    /// <inheritdoc/>
    public bool TryLink(string existingPath, string path) => SystemCalls.Current.TryLink(existingPath, path);

    /// <inheritdoc/>
    public void DeleteFolder(string path) => Directory.Delete(path, recursive: true);
}
