using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Following;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Tests.Backup;

/// <summary>A follower refuses a directory that cannot keep its files.</summary>
public sealed class DirectoryProbeTests : IDisposable
{
    private readonly ScratchDirectory _files = new();

    public enum Fault
    {
        None,
        RefusesRename,
        RefusesAppend,
        LosesAppend,
    }

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("nfs4", Fault.None, null)]
    [InlineData("fuse.glusterfs", Fault.None, null)]
    [InlineData("fuse.rclone", Fault.None, "a mounted object store")]
    [InlineData(null, Fault.RefusesRename, "cannot replace a file, or append to one (not supported)")]
    [InlineData(null, Fault.RefusesAppend, "cannot replace a file, or append to one (not supported)")]
    [InlineData(null, Fault.LosesAppend, "has lost a synced write")]
    public void The_refusal_says_what_the_directory_cannot_do_and_no_file_stays(string? fileSystem, Fault fault, string? refusal)
    {
        var disk = new FaultyDisk(new LocalDisk(_files.File("backups")), fault);

        if (refusal is null)
            DirectoryProbe.Require(disk, fileSystem);
        else
            Should.Throw<BackupException>(() => DirectoryProbe.Require(disk, fileSystem)).Message.ShouldContain(refusal);

        disk.List().ShouldBeEmpty();
    }

    private sealed class FaultyDisk(LocalDisk disk, Fault fault) : IStoreDisk
    {
        public string Directory => disk.Directory;

        public long FreeBytes => disk.FreeBytes;

        public IDisposable Lock() => disk.Lock();

        public IReadOnlyList<string> List() => disk.List();

        public IStoreFile Create(string name) => disk.Create(name);

        public IStoreFile Open(string name) => fault switch
        {
            Fault.RefusesAppend => throw new IOException("not supported"),
            Fault.LosesAppend => new ForgetfulFile(disk.Open(name)),
            _ => disk.Open(name),
        };

        public void Delete(string name) => disk.Delete(name);

        public void Rename(string from, string to) => disk.Rename(from, fault == Fault.RefusesRename ? throw new IOException("not supported") : to);

        public void SyncDirectory() => disk.SyncDirectory();
    }

    private sealed class ForgetfulFile(IStoreFile file) : IStoreFile
    {
        public long Length => file.Length;

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes) => file.WriteAt(offset, []);

        public int ReadAt(long offset, Span<byte> buffer) => file.ReadAt(offset, buffer);

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
