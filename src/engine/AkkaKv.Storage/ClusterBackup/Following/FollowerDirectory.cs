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

    // With the time up to which each has instants.
    private readonly List<(BackupFolder Backup, DateTimeOffset End)> _ended = [];

    /// <summary>Locks the directory, and deletes the bases that a killed follower has not finished.</summary>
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
            foreach (string folder in Directory.GetDirectories(Folder).Where(static one => IsOwn(one) && !BackupFolder.IsBackup(one)))
                Directory.Delete(folder, recursive: true);
            BackupFolder[] bases = [.. BackupFolder.In(Folder).Where(static one => one.IsContinuous && IsOwn(one.Folder))];
            Newest = bases.LastOrDefault();
            foreach (BackupFolder backup in bases.SkipLast(1))
                NoteEnded(backup, new InstantFile(backup.Folder).Instants is [.., var last] ? last : null);
        }
        catch
        {
            _lock.Dispose();
            throw;
        }
    }

    public string Folder { get; }

    public string Id { get; }

    /// <summary>The base that an earlier process has followed last; null for none.</summary>
    public BackupFolder? Newest { get; }

    /// <summary>A base gets no more instants.</summary>
    public void NoteEnded(BackupFolder backup, BackupInstant? last) =>
        _ended.Add((backup, last is null ? backup.Manifest.StartedAt : Timeline.EndOf(last)));

    /// <summary>Deletes the bases of a cluster that no restore to a later time needs. Those that the user has renamed stay.</summary>
    public void DeleteBefore(DateTimeOffset time, string clusterId, Action<string> deleted)
    {
        foreach (var old in _ended.FindAll(one => one.End < time && one.Backup.Manifest.ClusterId == clusterId))
        {
            if (BackupFolder.IsBackup(old.Backup.Folder))
            {
                old.Backup.Delete();
                deleted(old.Backup.Folder);
            }

            _ended.Remove(old);
        }
    }

    public void Dispose() => _lock.Dispose();

    private static bool IsOwn(string folder) => BackupFolder.IsNameOfBase(Path.GetFileName(folder));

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
