using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

public class LargeFileTests
{
    private const string First = "segment-0000000001.log";
    private const int SliceBytes = 1024;

    private static StoreOptions SmallSlices => StoreDriver.Options() with { CompactionPieceBytes = SliceBytes / 8 };

    // Ten writes fill one segment. Forty make the compaction urgent.
    [Theory]
    [InlineData(10, 3)]
    [InlineData(40, 6)]
    public void A_replaced_file_is_freed_in_slices_and_a_power_failure_between_them_loses_nothing(int writes, int slices)
    {
        StoreDriver driver = Overwritten(writes);
        for (int step = 0; step < 2000 && driver.Disk.Shrinks < slices; step++)
        {
            driver.CompactionStep();
            using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing));
            reopened.Value("key")!.Length.ShouldBe(539);
        }

        driver.Disk.Shrinks.ShouldBe(slices);
    }

    // The end of a process frees its files without a name at once.
    [Fact]
    public void A_killed_process_leaves_the_remaining_slices_to_the_next_start()
    {
        StoreDriver driver = Overwritten(10);
        StepUntil(driver, () => driver.Disk.Shrinks == 1);
        FakeDisk disk = driver.Disk.Restart(Survival.All);
        disk.Create("compacted.new").WriteAt(0, new byte[2 * SliceBytes]);

        using var reopened = new StoreDriver(disk, SmallSlices);

        disk.Shrinks.ShouldBe(2 + 1);
        disk.List().ShouldNotContain(SlicedDeletion.TrashName);
    }

    [Fact]
    public void A_power_failure_does_not_bring_back_a_part_of_a_segment()
    {
        StoreDriver driver = Overwritten(10);
        StepUntil(driver, () => driver.Disk.Shrinks == 1);

        driver.Disk.Restart(Survival.Nothing).List().ShouldNotContain(First);
    }

    [Fact]
    public void A_disk_without_space_for_a_new_name_frees_the_whole_file()
    {
        StoreDriver driver = Overwritten(10);
        driver.Disk.NameWithoutSpace = SlicedDeletion.TrashName;

        driver.Compact();

        driver.Disk.List().ShouldNotContain(First);
        driver.Store.Status.Compaction!.Fault.ShouldBeNull();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failed_sync_of_the_new_name_leaves_no_trash_and_is_a_fault_unless_the_disk_is_full(bool isFull)
    {
        StoreDriver driver = Overwritten(10);
        IOException failure = isFull ? new DiskFullException("injected") : new IOException("injected");

        FailOneChange(driver, () => driver.Disk.Exists(SlicedDeletion.TrashName), failure);

        driver.Disk.List().ShouldNotContain(name => name == First || name == SlicedDeletion.TrashName);
        (driver.Disk.Shrinks, driver.Store.Status.Compaction!.Fault).ShouldBe((0, isFull ? null : "injected"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_large_index_is_freed_in_slices_unless_an_operator_has_deleted_it(bool isDeleted)
    {
        const string IndexName = "segment-0000000001.index";
        var driver = new StoreDriver(new FakeDisk(), SmallSlices);
        string[] keys = [.. Enumerable.Range(0, 20).Select(static key => $"{key}".PadRight(200))];
        Array.ForEach(keys, key => driver.Write(key, [1]));
        driver.Compact();
        IStoreFile index = driver.Disk.Open(IndexName);
        if (isDeleted)
            driver.Disk.Delete(IndexName);

        Array.ForEach(keys, key => driver.Write(key, [2]));
        driver.Compact();

        (index.Length > SliceBytes).ShouldBe(isDeleted);
        driver.Disk.List().ShouldNotContain(name => name == First || name == IndexName);
    }

    [Fact]
    public void A_start_frees_the_file_of_an_interrupted_compaction_in_slices()
    {
        FakeDisk disk = Overwritten(1).Disk.Restart(Survival.All);
        using (var unfinished = disk.Create("compacted.new"))
        {
            unfinished.WriteAt(0, new byte[7 << 20]);
            unfinished.Sync();
        }

        List<long> slices = [];
        disk.OnShrink = slices.Add;

        using var reopened = new StoreDriver(disk, StoreDriver.Options() with { FreedSliceBytes = 2 << 20 });

        slices.ShouldBe([2 << 20, 2 << 20, 2 << 20]);
        disk.List().ShouldNotContain("compacted.new");
        reopened.Value("key")!.Length.ShouldBe(539);
    }

    [Fact]
    public void A_checkpoint_that_begins_during_a_compaction_keeps_its_files_whole_and_frees_them_in_slices()
    {
        StoreDriver driver = Overwritten(40);
        StoreCheckpoint checkpoint = CheckpointDuringCompaction(driver);
        StepUntil(driver, () => !driver.Disk.Exists(First));
        driver.Disk.Restart(Survival.Nothing).List().ShouldNotContain(First);
        driver.Compact();

        driver.Disk.List().ShouldNotContain(First);
        checkpoint.Read(First, 0, 4096)!.Length.ShouldBe(4096);
        driver.Disk.Shrinks.ShouldBe(0);

        driver.Disk.OnRead = checkpoint.Dispose;
        Should.Throw<ObjectDisposedException>(() => checkpoint.Read(First, 0, 4096));
        driver.Disk.Shrinks.ShouldBe(3);
    }

    [Fact]
    public void A_full_disk_deletes_a_held_file_without_a_fault_and_does_not_shrink_it_while_its_name_may_return()
    {
        StoreDriver driver = Overwritten(40);
        IStoreFile first = driver.Disk.Open(First);
        StoreCheckpoint checkpoint = CheckpointDuringCompaction(driver);

        FailOneChange(driver, () => !driver.Disk.Exists(First), new DiskFullException("injected"));
        checkpoint.Dispose();

        driver.Store.Status.Compaction!.Fault.ShouldBeNull();
        first.Length.ShouldBe(4096);
    }

    [Fact]
    public void Large_writes_are_not_preceded_by_zeros_and_survive_a_power_failure()
    {
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { SegmentBytes = 4 << 20 });
        byte[] value = [.. Enumerable.Repeat((byte)1, 900_000)];
        long before = driver.Disk.BytesWritten;
        for (int key = 0; key < 10; key++)
        {
            driver.Write($"{key}", value);
            using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing));
            reopened.Value($"{key}")!.AsSpan().SequenceEqual(value).ShouldBeTrue();
        }

        (driver.Disk.BytesWritten - before).ShouldBeLessThan(11 * value.Length);
    }

    private static StoreCheckpoint CheckpointDuringCompaction(StoreDriver driver)
    {
        StepUntil(driver, () => driver.Disk.Exists("compacted.new"));
        StoreCheckpoint? checkpoint = null;
        driver.Store.TryBeginCheckpoint(made => checkpoint = made);
        driver.Commit();
        return checkpoint.ShouldNotBeNull();
    }

    private static void FailOneChange(StoreDriver driver, Func<bool> isDue, IOException failure)
    {
        driver.Disk.OnChange = () =>
        {
            if (!isDue())
                return;
            driver.Disk.OnChange = null;
            throw failure;
        };
        StepUntil(driver, () => driver.Disk.OnChange is null);
    }

    private static void StepUntil(StoreDriver driver, Func<bool> isReached)
    {
        for (int step = 0; step < 2000 && !isReached(); step++)
            driver.CompactionStep();
        isReached().ShouldBeTrue();
    }

    private static StoreDriver Overwritten(int writes)
    {
        var driver = new StoreDriver(new FakeDisk(), SmallSlices);
        for (int length = 540 - writes; length < 540; length++)
            driver.Write("key", new byte[length]);
        return driver;
    }
}
