using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Tests.Faults;

/// <summary>On a nearly full disk the compaction has the space that it needs to free more.</summary>
public class FullDiskCompactionTests
{
    private const int Segment = 4096;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deletes_and_facts_leave_the_compaction_its_space(bool hasLimit)
    {
        const long max = 12 * Segment;
        var driver = new StoreDriver(
            new FakeDisk { CapacityBytes = hasLimit ? long.MaxValue : max }, StoreDriver.Options() with { BytesMax = hasLimit ? max : 0 });
        int written = driver.Fill();
        for (int i = 0; i < written; i++)
            driver.Remove("key-" + i);
        for (byte i = 0; i < 200; i++)
            driver.WriteFact("fact", i);
        driver.WriteFact("fact", 1).ShouldBeFalse();
        driver.Store.Status.Disk!.FreeBytes.ShouldBeGreaterThanOrEqualTo(Segment);

        driver.Compact();
        driver.Store.Status.Compaction!.Fault.ShouldBeNull();
        driver.Rest();
        driver.WriteFact("fact", 1).ShouldBeTrue();
        driver.Write("more", [1]).ShouldBe(StoreOutcome.Done);
    }

    [Fact]
    public void Deletes_free_space_although_they_leave_little_garbage_in_each_file()
    {
        var driver = new StoreDriver(new FakeDisk { CapacityBytes = 24 * Segment });
        int written = driver.Fill();
        for (int i = 0; i < written; i += 9)
            driver.Remove("key-" + i).ShouldBe(StoreOutcome.Done);
        driver.Compact();
        driver.Rest();
        driver.Write("more", [1]).ShouldBe(StoreOutcome.Done);
    }

    [Fact]
    public void Removals_that_need_more_than_the_reserve_are_compacted_file_by_file()
    {
        var driver = new StoreDriver(new FakeDisk());
        // The oldest file has no garbage and stays. So the removals must stay, too.
        for (int i = 0; i < 28; i++)
            driver.Write("old-" + i, new byte[100]);
        for (int i = 0; i < 180; i++)
            driver.Write("key-" + i, [1]);
        for (int i = 0; i < 180; i++)
            driver.Remove("key-" + i);
        long used = driver.Disk.UsedBytes;
        driver.Disk.CapacityBytes = used + Segment + 100;
        driver.Compact();
        driver.Compact();
        driver.Store.Status.Compaction!.Fault.ShouldBeNull();
        driver.Disk.UsedBytes.ShouldBeLessThan(used - Segment);
    }

    [Fact]
    public void A_disk_that_removals_have_filled_behind_old_data_accepts_writes_again()
    {
        var driver = new StoreDriver(new FakeDisk { CapacityBytes = 24 * Segment });
        for (int i = 0; i < 400; i++)
            driver.Write("old-" + i, new byte[100]).ShouldBe(StoreOutcome.Done);
        for (int i = 0; i < 3000; i++)
        {
            if (driver.Write("key-" + i, [1]) != StoreOutcome.Done)
            {
                driver.Compact();
                driver.Rest();
                driver.Write("key-" + i, [1]).ShouldBe(StoreOutcome.Done, $"key {i}");
            }

            driver.Remove("key-" + i).ShouldBe(StoreOutcome.Done);
        }
    }

    [Fact]
    public void Files_that_are_too_large_to_be_copied_do_not_keep_others_from_compaction()
    {
        var disk = new FakeDisk();
        using (var earlier = new StoreDriver(disk, StoreDriver.Options() with { SegmentBytes = 8 * Segment }))
        {
            for (int i = 0; i < 250; i++)
                earlier.Write("large-" + i, new byte[100]);
            for (int i = 0; i < 120; i++)
                earlier.Write("large-" + i, new byte[100]);
        }

        // The first file has the most garbage. The second one is filled before smaller ones follow.
        var driver = new StoreDriver(disk);
        for (int i = 0; i < 400; i++)
            driver.Write("small-" + i, new byte[100]);
        for (int i = 300; i < 400; i += 3)
            driver.Write("small-" + i, new byte[100]);
        disk.CapacityBytes = disk.UsedBytes + (Segment * 5 / 4);
        driver.Compact();
        driver.Compact();
        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(0);
    }

    [Fact]
    public void The_next_segment_waits_for_a_running_compaction()
    {
        var driver = new StoreDriver(new FakeDisk { CapacityBytes = 6 * Segment, HidesQuota = true });
        driver.Fill();
        for (int i = 0; i < 8; i++)
            driver.Remove("key-" + i).ShouldBe(StoreOutcome.Done);
        long used = driver.Disk.UsedBytes;
        for (int steps = 0; steps < 100 && driver.Disk.UsedBytes == used; steps++)
            driver.CompactionStep();
        driver.Disk.List().ShouldContain("compacted.new");
        driver.Disk.CapacityBytes = driver.Disk.UsedBytes + Segment + 10;
        driver.Rest();
        driver.Compact();
        driver.Store.Status.Compaction!.Fault.ShouldBeNull();
        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(0);
    }

    [Fact]
    public void Indexes_are_written_when_the_log_does_not_need_the_space()
    {
        var driver = new StoreDriver(new FakeDisk { CapacityBytes = 12 * Segment });
        driver.Fill();
        driver.Compact();
        Indexes(driver).ShouldBe(0);

        driver.Disk.CapacityBytes = 24 * Segment;
        driver.Rest();
        driver.Compact();
        Indexes(driver).ShouldBeGreaterThan(5);
    }

    [Fact]
    public void An_index_that_does_not_fit_takes_no_space()
    {
        var driver = new StoreDriver(new FakeDisk { HidesQuota = true });
        for (int i = 0; i < 60; i++)
            driver.Write("key-" + i, new byte[100]);
        driver.Disk.CapacityBytes = driver.Disk.UsedBytes + 50;
        driver.Compact();
        Indexes(driver).ShouldBe(0);
        driver.Disk.List().ShouldNotContain("index.new");
    }

    [Fact]
    public void Indexes_count_against_the_limit_of_the_store()
    {
        const long max = 12 * Segment;
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { BytesMax = max });
        for (int i = 0; driver.Write("key-" + i, [1]) == StoreOutcome.Done; i++)
        {
            driver.Compact();
            driver.Disk.UsedBytes.ShouldBeLessThanOrEqualTo(max);
        }

        Indexes(driver).ShouldBeGreaterThan(3);
    }

    private static int Indexes(StoreDriver driver) =>
        driver.Disk.List().Count(name => name.EndsWith(".index", StringComparison.Ordinal));
}
