using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Tests;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Tests.Disk;

public sealed class LocalDiskTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [FactExcept(Systems.Windows | Systems.MacOS, "needs /dev/full")]
    public void A_failed_sync_throws_with_the_system_error()
    {
        using var nobodys = new SafeFileHandle(999_999, ownsHandle: false);
        IOException bad = Should.Throw<IOException>(() => SystemCalls.Current.SyncData(nobodys, "/some/file"));
        bad.Message.ShouldContain("fdatasync of /some/file");
        bad.Message.ShouldContain("errno 9");

        // A device that cannot be synced, through the class that the store uses.
        using var file = new LocalFile("/dev/full", File.OpenHandle("/dev/full", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite));
        Should.Throw<IOException>(file.Sync).Message.ShouldContain("errno 22");
        Should.Throw<DiskFullException>(() => file.WriteAt(0, new byte[10])).Message.ShouldContain("No space left");
        Should.Throw<IOException>(() => SystemCalls.Current.SyncDirectory("/no/such/directory")).Message.ShouldContain("errno 2");
    }

    [Fact]
    public void A_denied_read_or_write_is_a_disk_failure()
    {
        // The framework reports EACCES, EPERM and EBADF as exceptions other than IOException. They once escaped the
        // committer's guard and ended the process from the writer's thread.
        string path = Path.Combine(_directory.Path, "file");
        File.WriteAllText(path, "content");
        using (var readOnly = new LocalFile(path, File.OpenHandle(path, FileMode.Open, FileAccess.Read)))
            Should.Throw<IOException>(() => readOnly.WriteAt(0, new byte[10]));
        using var writeOnly = new LocalFile(path, File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.None));
        Should.Throw<IOException>(() => writeOnly.ReadAt(0, new byte[10]));
    }

    [FactExcept(Systems.Windows | Systems.MacOS, "only Linux frees a file in slices")]
    public void A_file_is_shrunk_only_after_its_last_name_was_deleted()
    {
        var disk = new LocalDisk(_directory.Path);
        using IStoreFile file = disk.Create("segment");
        file.WriteAt(0, new byte[100]);
        SystemCalls.Current.TryLink(Path.Combine(disk.Directory, "segment"), Path.Combine(disk.Directory, "copy")).ShouldBeTrue();

        disk.Delete("segment");
        (file.TryShrinkDeleted(10), file.Length).ShouldBe((false, 100));
        disk.Delete("copy");
        (file.TryShrinkDeleted(10), file.Length).ShouldBe((true, 10));
        file.Dispose();
        file.TryShrinkDeleted(5).ShouldBeFalse();
    }

    [TheoryExcept(Systems.Windows | Systems.MacOS, "only Linux frees a file in slices")]
    [InlineData("copy", 9)]
    [InlineData("hard link", 0)]
    [InlineData("symbolic link", 0)]
    public void A_deletion_in_slices_leaves_an_operators_file_whole(string kind, int slices)
    {
        var disk = new LocalDisk(_directory.Path);
        (string own, string kept) = (Path.Combine(disk.Directory, "segment"), Path.Combine(disk.Directory, "kept"));
        File.WriteAllBytes(kept, new byte[100]);
        if (kind == "copy")
            File.Copy(kept, own);
        else if (kind == "hard link")
            SystemCalls.Current.TryLink(kept, own).ShouldBeTrue();
        else
            File.CreateSymbolicLink(own, kept);

        SlicedDeletion.Steps(disk, "segment", 100, sliceBytesMin: 10, () => 10).Count().ShouldBe(slices);

        disk.List().ShouldBe(["kept"]);
        new FileInfo(kept).Length.ShouldBe(100);
        SlicedDeletion.Steps(disk, "missing", 100, sliceBytesMin: 10, () => 10).ShouldBeEmpty();
    }

    [FactExcept(Systems.Windows | Systems.MacOS, "only Linux allocates ahead")]
    public void Allocated_space_extends_a_file_by_zeros()
    {
        using IStoreFile file = new LocalDisk(_directory.Path).Create("segment");
        file.WriteAt(0, [7]);
        file.TryAllocate(1, 3).ShouldBeTrue();
        byte[] read = [1, 1, 1, 1, 1];
        read[..file.ReadAt(0, read)].ShouldBe([7, 0, 0, 0]);
    }

    [Fact]
    public void Files_fulfil_the_disk_contract()
    {
        var disk = new LocalDisk(Path.Combine(_directory.Path, "made", "with-parents"));
        using (IStoreFile file = disk.Create("b.new"))
        {
            file.WriteAt(10, [1, 2, 3]);
            file.Length.ShouldBe(13);
            var buffer = new byte[20];
            file.ReadAt(9, buffer).ShouldBe(4);
            buffer.AsSpan(0, 4).ToArray().ShouldBe([0, 1, 2, 3]);
            file.Sync();
        }

        Should.Throw<IOException>(() => disk.Create("b.new"));
        disk.Rename("b.new", "b");
        disk.Create("a").Dispose();
        disk.SyncDirectory();
        disk.List().ShouldBe(["a", "b"]);
        disk.Delete("a");
        disk.List().ShouldBe(["b"]);
        Should.Throw<IOException>(() => disk.Open("a"));
    }

    [FactExcept(Systems.Windows, "it has no limit of descriptors")]
    public void Files_are_made_and_opened_while_the_process_has_no_other_descriptor()
    {
        const int ProcessTableFull = 24;
        int attempts = 0;
        var disk = new LocalDisk(_directory.Path)
        {
            // Every second attempt finds the descriptor that the disk has given back after the first.
            OpenHandle = (path, mode) => ++attempts % 2 == 1
                ? throw new IOException("Too many open files", ProcessTableFull)
                : File.OpenHandle(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite),
        };

        using (IStoreFile made = disk.Create("segment"))
            made.WriteAt(0, [1, 2, 3]);
        using IStoreFile opened = disk.Open("segment");

        opened.Length.ShouldBe(3);
        attempts.ShouldBe(4);
    }

    [Fact]
    public void A_directory_in_use_is_refused_and_names_the_process()
    {
        using (var store = LogStore.Open(_directory.Path, RealStore.Options(), 1, _ => 0))
        {
            var error = Should.Throw<StoreOpenException>(() => LogStore.Open(_directory.Path, RealStore.Options(), 1, _ => 0));
            error.Message.ShouldContain(_directory.Path);
            error.Message.ShouldContain("process " + Environment.ProcessId);
        }

        LogStore.Open(_directory.Path, RealStore.Options(), 1, _ => 0).Dispose();
    }

    [FactExcept(Systems.Windows | Systems.MacOS, "needs /dev/full")]
    public void A_full_disk_can_be_locked()
    {
        // This device rejects all bytes, as a full disk does.
        File.CreateSymbolicLink(Path.Combine(_directory.Path, "lock"), "/dev/full");
        using (new LocalDisk(_directory.Path).Lock())
            SystemCalls.Current.TryLock("/dev/full", FileAccess.ReadWrite).ShouldBeNull();

        using SafeFileHandle? again = SystemCalls.Current.TryLock("/dev/full", FileAccess.ReadWrite);
        again.ShouldNotBeNull();
    }

    [Fact]
    public void The_free_space_is_that_of_the_directory()
    {
        var disk = new LocalDisk(Path.Combine(_directory.Path, "new"));
        disk.FreeBytes.ShouldBeGreaterThan(0);
        if (OperatingSystem.IsLinux())
            new LocalDisk("/proc").FreeBytes.ShouldBe(0);
    }

    [Fact]
    public void A_directory_that_cannot_be_created_is_a_clear_error()
    {
        string file = Path.Combine(_directory.Path, "file");
        File.WriteAllText(file, "not a directory");
        Should.Throw<StoreOpenException>(() => LogStore.Open(file, RealStore.Options(), 1, _ => 0)).Message.ShouldContain(file);
    }

    [Fact]
    public void Acknowledged_writes_are_in_the_files_when_the_process_is_killed()
    {
        const int turns = 200;
        string killed;
        ulong actor;
        using (var store = LogStore.Open(_directory.Path, RealStore.Options(), 1, _ => 0))
        {
            var host = new RealStore(store, 1);
            for (int turn = 0; turn < turns; turn++)
            {
                for (int i = 0; i < 5; i++)
                    host.Submit(0, $"key-{turn}-{i}", [(byte)turn, (byte)i]);
                host.EndTurn(0);
                host.CompleteNext();
            }

            host.Outcomes.Count.ShouldBe(turns * 5);
            host.Outcomes.ShouldAllBe(outcome => outcome == StoreOutcome.Done);
            actor = store.Identity.WriterId;
            killed = _directory.CopyOf(_directory.Path);
        }

        foreach (string path in new[] { killed, _directory.Path })
        {
            using var reopened = LogStore.Open(path, RealStore.Options(), 3, hash => (int)(hash % 3));
            reopened.Identity.WriterId.ShouldBe(actor);
            var host = new RealStore(reopened, 3, hash => (int)(hash % 3));
            for (int turn = 0; turn < turns; turn++)
            {
                for (int i = 0; i < 5; i++)
                    host.Read($"key-{turn}-{i}").ShouldBe([(byte)turn, (byte)i]);
            }
        }
    }
}
