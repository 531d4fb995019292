using System.Text;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Backup.Following;

/// <summary>The directory of a running follower: its lock, its id, and the bases that have ended.</summary>
internal sealed class FollowerDirectory : IDisposable
{
    private const string IdName = "follower";

    private readonly IDisposable _lock;
    private readonly FollowerClaim _claim;

    // By folder, with the time up to which each has instants.
    private readonly Dictionary<string, (BackupFolder Backup, DateTimeOffset End)> _ended = [];

    // The newest base, if it cannot be continued. It is not deleted before another one is complete.
    private BackupFolder? _displaced;

    /// <summary>Locks the directory. It needs no space if a follower has used the directory before.</summary>
    /// <exception cref="IOException">Another follower uses the directory, or it cannot be used.</exception>
    public FollowerDirectory(string directory)
    {
        var disk = new LocalDisk(directory);
        (Folder, _lock) = (disk.Directory, LockOf(disk));
        try
        {
            // The id outlives the process, so that a restart takes over the segments that the members keep.
            if (!disk.Exists(IdName))
                WholeFile.Replace(disk, IdName, Encoding.ASCII.GetBytes(Guid.NewGuid().ToString("n")));
            Id = File.ReadAllText(Path.Combine(Folder, IdName));
            _claim = new FollowerClaim(Folder, LockIdOf(disk));
            foreach (BackupFolder backup in Bases(unreadable: null).SkipLast(1))
                NoteEnded(backup);
        }
        catch
        {
            _lock.Dispose();
            throw;
        }
    }

    public string Folder { get; }

    public string Id { get; }

    /// <inheritdoc cref="FollowerClaim.IsHeld"/>
    public bool IsClaimed() => _claim.IsHeld();

    /// <summary>Tests the directory, claims it, and deletes the bases that a killed follower has not finished.</summary>
    /// <param name="warn">Receives the damage that it finds.</param>
    /// <returns>The base that an earlier process has followed last; null if there is none, or if it cannot be continued.</returns>
    /// <exception cref="BackupException">The directory cannot hold a continuous backup.</exception>
    /// <exception cref="IOException">The disk is full, or has failed.</exception>
    public BackupFolder? Claim(Action<string> warn)
    {
        DirectoryProbe.Require(new LocalDisk(Folder), OperatingSystem.IsLinux() ? new DriveInfo(Folder).DriveFormat : null);

        // A follower on another machine may still write to its bases, until it notices the new claim.
        bool isAlone = _claim.Take();
        foreach (string folder in Directory.GetDirectories(Folder).Where(one => isAlone && IsOwn(one) && !BackupFolder.IsBackup(one)))
            Directory.Delete(folder, recursive: true);
        if (Bases(lost => warn(lost.Text)).LastOrDefault() is not { } newest)
            return null;
        string? obstacle = isAlone ? newest.MissingFiles().FirstOrDefault() : "its follower may still run on another machine";
        if (obstacle is null)
            return newest;
        warn($"{newest.Folder} is not continued: {obstacle}");
        _displaced = newest;
        return null;
    }

    /// <summary>A new base is complete, so the one before gets no more instants.</summary>
    /// <param name="last">Null if the follower has had none.</param>
    public void NoteReplaced(BackupFolder? last)
    {
        if ((last ?? _displaced) is { } ended)
            NoteEnded(ended);
    }

    /// <summary>Deletes the bases of a cluster that no restore to a later time needs. Those that the user has renamed stay.</summary>
    public void DeleteBefore(DateTimeOffset time, string clusterId, Action<string> deleted)
    {
        foreach ((BackupFolder old, _) in _ended.Values.Where(one => one.End < time && one.Backup.Manifest.ClusterId == clusterId).ToList())
        {
            if (File.Exists(old.ManifestPath))
            {
                old.Delete();
                deleted(old.Folder);
            }

            _ended.Remove(old.Folder);
        }
    }

    public void Dispose()
    {
        _ = _claim.TryRelease();
        _lock.Dispose();
    }

    private static bool IsOwn(string folder) => BackupFolder.IsNameOfBase(Path.GetFileName(folder));

    private IEnumerable<BackupFolder> Bases(Action<LostInstants>? unreadable) =>
        BackupFolder.In(Folder, unreadable).Where(static one => one.IsContinuous && IsOwn(one.Folder));

    private void NoteEnded(BackupFolder backup) => _ended[backup.Folder] =
        (backup, backup.ReadInstants().Instants is [.., var last] ? Timeline.EndOf(last) : backup.Manifest.StartedAt);

    // A lock on a network file system may hold only on this machine, or not at all.
    private static string LockIdOf(LocalDisk disk)
    {
        using IDisposable? second = SystemCalls.Current.TryLock(Path.Combine(disk.Directory, LocalDisk.LockName), FileAccess.ReadWrite);
        return second is null ? $"{Environment.MachineName} {disk.FileIdOf(LocalDisk.LockName)}" : $"{Guid.NewGuid():n}";
    }

    private static IDisposable LockOf(LocalDisk disk)
    {
        try
        {
            return disk.Lock();
        }
        catch (StoreOpenException)
        {
            throw new BackupException($"{disk.Directory} is in use by another follower or by a node. Stop it, or use another directory");
        }
    }
}
