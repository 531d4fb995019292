using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

/// <summary>Clients do not wait for the compaction, so it must keep up with them.</summary>
public sealed class FastClientTests
{
    private const int SegmentBytes = 256 << 10;
    private const int PieceBytes = 4 << 10;
    private const int Keys = 4000;
    private const int RecordBytes = 256;

    private static readonly byte[] Value = new byte[RecordBytes - 40];

    // For each piece that clients write, the compaction has time for five steps. A sync takes two more; pauses take none.
    [Fact]
    public void The_files_stay_within_their_bound_while_clients_write_without_a_pause()
    {
        using StoreDriver driver = Loaded();
        var random = new Random(1);
        int credit = 0;
        long bytesMax = 0;
        driver.Disk.OnSync = () => credit -= driver.IsInCompaction ? 2 : 0;
        for (int write = 1; write <= 10 * Keys; write++)
        {
            driver.Stage($"key-{random.Next(Keys)}", Value);
            if (write % (PieceBytes / RecordBytes) != 0)
                continue;
            driver.Commit();
            for (credit += 5; credit > 0; credit--)
                driver.CompactionStep();
            bytesMax = Math.Max(bytesMax, driver.Disk.UsedBytes);
        }

        bytesMax.ShouldBeLessThanOrEqualTo((2 * driver.Store.Status.LiveBytes) + (3 * SegmentBytes));
    }

    [Fact]
    public void A_backlog_is_freed_file_by_file_and_indexes_follow_later()
    {
        using StoreDriver driver = Loaded();
        Overwrite(driver, 3 * Keys);
        while (driver.Store.Status.Compaction!.Runs == 0)
            driver.CompactionStep().ShouldBeTrue();

        driver.Store.Status.Compaction.BytesFreed.ShouldBeLessThanOrEqualTo(SegmentBytes);
        Indexes(driver).ShouldBe(0);
        driver.Compact();
        Indexes(driver).ShouldBeGreaterThanOrEqualTo(3);
    }

    // A slice has eight times the bytes of the clients, but at least 8 pieces and at most 64.
    [Theory]
    [InlineData(0, 8, 8, true)]
    [InlineData(8, 8, 8, true)]
    [InlineData(48, 20, 28, false)]
    [InlineData(300, 64, 64, false)]
    public void An_urgent_compaction_frees_large_slices_without_a_pause_only_for_fast_clients(
        int writesPerSlice, int piecesMin, int piecesMax, bool pauses)
    {
        using StoreDriver driver = Loaded(8 * SegmentBytes);
        Overwrite(driver, 8 * Keys);
        var duration = TimeSpan.FromMilliseconds(40);
        long freed = 0;
        driver.Disk.OnShrink = bytes =>
        {
            freed = bytes;
            driver.Time.Advance(duration);
        };
        for (int step = 0; step < 10_000 && driver.Disk.Shrinks == 0; step++)
            driver.CompactionStep();

        Overwrite(driver, writesPerSlice);

        driver.Store.RunCompaction().ShouldBe(pauses ? duration : TimeSpan.Zero);
        driver.Disk.Shrinks.ShouldBe(2);
        freed.ShouldBeInRange(piecesMin * PieceBytes, piecesMax * PieceBytes);

        List<long> slices = [freed];
        for (int slice = 0; slice < 5; slice++)
        {
            driver.Store.RunCompaction();
            freed.ShouldBeInRange(slices[^1] / 2, slices[^1]);
            slices.Add(freed);
        }

        (driver.Disk.Shrinks, freed).ShouldBe((7, 8 * PieceBytes));
    }

    [Fact]
    public void A_running_compaction_stops_pausing_when_the_log_nears_its_bound()
    {
        using StoreDriver driver = Loaded();
        Overwrite(driver, Keys / 3);
        driver.Time.Advance(TimeSpan.FromSeconds(1));
        while (!driver.Disk.List().Contains("compacted.new"))
            driver.CompactionStep().ShouldBeTrue();
        NextPause(driver).ShouldBeGreaterThan(TimeSpan.Zero);

        Overwrite(driver, Keys);
        NextPause(driver).ShouldBe(TimeSpan.Zero);
    }

    [Fact]
    public void A_running_scrub_stops_pausing_when_the_log_nears_its_bound()
    {
        using StoreDriver driver = Loaded();
        driver.Compact();
        driver.Store.StartScrub();
        NextPause(driver).ShouldBeGreaterThan(TimeSpan.Zero);

        Overwrite(driver, 2 * Keys);
        NextPause(driver).ShouldBe(TimeSpan.Zero);
    }

    [Fact]
    public void A_scrub_does_not_pause_when_the_log_has_neared_its_bound_during_the_indexing_before_it()
    {
        using StoreDriver driver = Loaded();
        while (!driver.Disk.List().Contains("index.new"))
            driver.CompactionStep().ShouldBeTrue();
        driver.Store.StartScrub();

        Overwrite(driver, 2 * Keys);

        for (int step = 0; step < 1000 && !driver.Disk.List().Contains("compacted.new"); step++)
            NextPause(driver).ShouldBe(TimeSpan.Zero);
        driver.Disk.List().ShouldContain("compacted.new");
    }

    [Fact]
    public void Without_compaction_the_indexing_pauses_again_once_a_full_disk_has_space()
    {
        StoreOptions options = StoreDriver.Options() with { SegmentBytes = SegmentBytes, CompactionPieceBytes = PieceBytes };
        using var driver = new StoreDriver(new FakeDisk { CapacityBytes = 12 * SegmentBytes }, options with { Compacts = false });
        driver.Fill();
        driver.Compact();

        driver.Disk.CapacityBytes = long.MaxValue;
        driver.Rest();
        Overwrite(driver, Keys);
        while (!driver.Disk.List().Contains("index.new"))
            driver.CompactionStep().ShouldBeTrue();

        NextPause(driver).ShouldBeGreaterThan(TimeSpan.Zero);
    }

    [Fact]
    public void Missing_indexes_wait_when_the_log_nears_its_bound()
    {
        using StoreDriver driver = Loaded();
        while (!driver.Disk.List().Contains("index.new"))
            driver.CompactionStep().ShouldBeTrue();

        Overwrite(driver, 2 * Keys);
        for (int step = 0; step < 1000 && !driver.Disk.List().Contains("compacted.new"); step++)
            driver.CompactionStep();

        Indexes(driver).ShouldBe(1);
    }

    [Fact]
    public void A_segment_that_the_last_commit_seals_during_a_look_gets_its_index()
    {
        using StoreDriver driver = Loaded();
        driver.Compact();
        int before = Indexes(driver);
        driver.Stage("large", new byte[SegmentBytes - 1000]);
        driver.EndTurn();
        driver.Store.WriteQueued();
        for (int step = 0; step < 10; step++)
        {
            driver.Time.Advance(TimeSpan.FromMinutes(1));
            driver.Store.RunCompaction();
            driver.Complete();
        }

        driver.Store.FinishWritten();
        driver.Compact();

        Indexes(driver).ShouldBe(before + 1);
    }

    private static TimeSpan NextPause(StoreDriver driver)
    {
        TimeSpan? pause;
        while ((pause = driver.Store.RunCompaction()) is null)
            driver.Commit();
        return pause.Value;
    }

    private static int Indexes(StoreDriver driver) => driver.Disk.List().Count(name => name.EndsWith(".index", StringComparison.Ordinal));

    private static StoreDriver Loaded(int segmentBytes = SegmentBytes)
    {
        StoreOptions options = StoreDriver.Options() with { SegmentBytes = segmentBytes, CompactionPieceBytes = PieceBytes };
        var driver = new StoreDriver(new FakeDisk(), options);
        Overwrite(driver, Keys);
        return driver;
    }

    private static void Overwrite(StoreDriver driver, int writes)
    {
        foreach (int[] batch in Enumerable.Range(0, writes).Chunk(100))
        {
            Array.ForEach(batch, write => driver.Stage($"key-{write % Keys}", Value));
            driver.Commit();
        }
    }
}
