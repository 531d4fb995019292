using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

public class LargeFileTests
{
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

        using var reopened = new StoreDriver(disk);

        slices.ShouldBe([2 << 20, 2 << 20, 2 << 20]);
        disk.List().ShouldNotContain("compacted.new");
        reopened.Value("key")!.Length.ShouldBe(539);
    }

    [Fact]
    public void A_checkpoint_that_begins_during_a_compaction_keeps_its_files_whole()
    {
        StoreDriver driver = Overwritten(40);
        for (int step = 0; step < 2000 && !driver.Disk.List().Contains("compacted.new"); step++)
            driver.CompactionStep();
        StoreCheckpoint? checkpoint = null;
        driver.Store.TryBeginCheckpoint(made => checkpoint = made);
        driver.Commit();
        driver.Compact();

        driver.Disk.List().ShouldNotContain("segment-0000000001.log");
        checkpoint!.Read("segment-0000000001.log", 0, 4096)!.Length.ShouldBe(4096);
        driver.Disk.Shrinks.ShouldBe(0);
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

    private static StoreDriver Overwritten(int writes)
    {
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { CompactionPieceBytes = 128 });
        for (int length = 540 - writes; length < 540; length++)
            driver.Write("key", new byte[length]);
        return driver;
    }
}
