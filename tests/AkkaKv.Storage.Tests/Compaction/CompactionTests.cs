using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

/// <summary>What compaction keeps, and what it frees.</summary>
public class CompactionTests
{
    [Fact]
    public void Overwritten_values_free_their_space()
    {
        var driver = new StoreDriver(new FakeDisk());
        for (int i = 0; i < 200; i++)
            driver.Write("key-" + (i % 3), Value(i));
        driver.Store.Status.LogBytes.ShouldBeGreaterThan(60_000);
        driver.Compact();
        CompactionStatus status = driver.Store.Status.Compaction!;
        driver.Store.Status.LogBytes.ShouldBeLessThan(3 * 4096);
        status.BytesFreed.ShouldBeGreaterThan(50_000);
        status.Fault.ShouldBeNull();
        driver.Disk.List().Count(name => name.EndsWith(".log", StringComparison.Ordinal)).ShouldBeLessThanOrEqualTo(4);
        Check(driver);
        driver.Dispose();
        using var reopened = new StoreDriver(driver.Disk);
        Check(reopened);

        static void Check(StoreDriver store)
        {
            for (int i = 197; i < 200; i++)
                store.Value("key-" + (i % 3)).ShouldBe(Value(i));
        }
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(100, true)]
    [InlineData(1000, false)]
    [InlineData(1000, true)]
    [Trait(Tier.Name, Tier.Full)]
    public void The_log_stays_within_its_bounds_of_space(int valueBytes, bool isSkewed)
    {
        const int SegmentBytes = 32 << 10;
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { SegmentBytes = SegmentBytes });
        (int keys, var random) = (32 * SegmentBytes / valueBytes, new Random(1));
        for (int write = 0; write < 5 * keys; write++)
        {
            driver.Stage($"key-{(write < keys ? write : random.Next(isSkewed ? random.Next(keys) : keys))}", new byte[valueBytes]);
            if (write % (keys / 64) != 0)
                continue;
            driver.Commit();
            driver.Time.Advance(TimeSpan.FromSeconds(1));
            do
                BytesBesideIndexes(driver).ShouldBeLessThanOrEqualTo((2 * driver.Store.Status.LiveBytes) + (2 * SegmentBytes));
            while (driver.CompactionStep());
        }

        driver.Commit();
        driver.Store.Status.LogBytes.ShouldBeGreaterThan((long)(1.3 * driver.Store.Status.LiveBytes));
        driver.Compact();
        BytesBesideIndexes(driver).ShouldBeLessThanOrEqualTo((long)(1.3 * driver.Store.Status.LiveBytes) + (2 * SegmentBytes));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    [InlineData(5000)]
    [Trait(Tier.Name, Tier.Full)]
    public void Removals_behind_data_that_never_changes_stay_within_the_bounds_of_space(int keysAtOnce)
    {
        const int SegmentBytes = 32 << 10;
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { SegmentBytes = SegmentBytes });
        for (int key = 0; key < 1000; key++)
            driver.Write($"cold-{key}", Value(key));
        for (int key = 0; key < 40_000; key++)
        {
            driver.Stage($"passing-{key}", [1]);
            driver.StageRemoval($"passing-{key - keysAtOnce}");
            if (key % 100 != 99)
                continue;
            driver.Commit();
            driver.Time.Advance(TimeSpan.FromSeconds(1));
            do
                BytesBesideIndexes(driver).ShouldBeLessThanOrEqualTo((2 * driver.Store.Status.LiveBytes) + (2 * SegmentBytes));
            while (driver.CompactionStep());
        }

        driver.Compact();
        BytesBesideIndexes(driver).ShouldBeLessThanOrEqualTo((long)(1.3 * driver.Store.Status.LiveBytes) + (2 * SegmentBytes));
        driver.Store.Status.Compaction!.BytesCopied.ShouldBeLessThan(2 * driver.Store.Status.Compaction.BytesFreed);
        using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing));
        reopened.Store.Status.Keys.ShouldBe(1000 + keysAtOnce);
    }

    [Fact]
    public void Each_new_reason_for_waiting_is_logged_once()
    {
        var (lines, checkpoints) = (new List<string>(), new List<StoreCheckpoint>());
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { Compacted = lines.Add });
        PassMinute().ShouldBe(CompactionWait.LittleGarbage);
        PassMinute().ShouldBe(CompactionWait.LittleGarbage);
        driver.Store.TryBeginCheckpoint(checkpoints.Add).ShouldBeTrue();
        driver.Commit();
        using (checkpoints.Single())
            PassMinute().ShouldBe(CompactionWait.Backup);
        lines.ShouldBe(["The compaction waits: too little of the log is superseded.", "The compaction waits: a backup is reading its files."]);

        CompactionWait PassMinute()
        {
            driver.Time.Advance(TimeSpan.FromMinutes(1));
            driver.Compact();
            return driver.Store.Status.Compaction!.Wait;
        }
    }

    [Fact]
    public void A_compaction_that_takes_minutes_logs_its_progress()
    {
        var lines = new List<string>();
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { Compacted = lines.Add });
        for (int i = 0; i < 50; i++)
            driver.Write("key", Value(i));
        while (driver.CompactionStep())
            driver.Time.Advance(TimeSpan.FromSeconds(10));
        lines.First().ShouldMatch(@"^The compaction replaces segments 1 to \d+: \d+ %\.$");
    }

    [Fact]
    public void Compaction_allocates_its_buffers_once_and_not_for_each_file()
    {
        const int PieceBytes = 1 << 20;
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { CompactionPieceBytes = PieceBytes });
        for (int i = 0; i < 200; i++)
            driver.Write("key-" + (i % 3), Value(i));
        driver.Store.Status.Segments.ShouldBeGreaterThan(10);

        long before = GC.GetAllocatedBytesForCurrentThread();
        driver.Compact();

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(5 * PieceBytes);
        driver.Store.Status.Segments.ShouldBeLessThan(5);
    }

    [Fact]
    public void A_store_without_garbage_is_left_alone()
    {
        var driver = new StoreDriver(new FakeDisk());
        for (int i = 0; i < 200; i++)
            driver.Write("key-" + i, Value(i));
        IReadOnlyList<string> before = driver.Disk.List();
        driver.Compact();
        driver.Disk.List().Where(name => !name.EndsWith(IndexHeader.Extension, StringComparison.Ordinal)).ShouldBe(before);
        driver.Store.Status.Compaction!.State.ShouldStartWith("waits");
    }

    [Fact]
    public void Small_files_are_merged()
    {
        var driver = new StoreDriver(new FakeDisk());
        // One live record in each segment, which a compaction of one segment after the other would leave in a file of its own.
        for (int i = 0; i < 300; i++)
        {
            driver.Write(i % 15 == 0 ? "kept-" + i : "key", Value(i));
            driver.CompactionStep();
        }

        driver.Compact();
        driver.Store.Status.Segments.ShouldBeLessThan(6);
        for (int i = 0; i < 300; i += 15)
            driver.Value("kept-" + i).ShouldBe(Value(i));
    }

    [Fact]
    public void A_removal_stays_as_long_as_an_older_file_may_hold_the_key()
    {
        var disk = new FakeDisk();
        var driver = new StoreDriver(disk);
        // The first segments are full of live data and are not compacted; they also hold the key.
        driver.Write("removed", Value(1));
        int filler = 0;
        while (driver.Store.Status.Segments < 3)
            driver.Write("filler-" + filler++, Value(filler));
        driver.Remove("removed").ShouldBe(StoreOutcome.Done);
        driver.WriteFact("fact", 1);
        driver.WriteFact("fact");
        while (driver.Store.Status.Segments < 8)
            driver.Write("garbage", Value(2));
        driver.Compact();
        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(0);
        disk.List().ShouldContain("segment-0000000001.log");

        var reopened = new StoreDriver(disk.Restart(Survival.All));
        reopened.Value("removed").ShouldBeNull();
        reopened.Fact("fact").ShouldBeEmpty();

        // When the fillers are gone too, the log begins with one compacted file, and no removal is needed in it.
        for (int i = 0; i < filler; i++)
            reopened.Remove("filler-" + i);
        while (reopened.Store.Status.Segments < 20)
            reopened.Write("garbage", Value(3));
        reopened.Compact();
        using var last = new StoreDriver(reopened.Disk.Restart(Survival.Nothing));
        last.Store.Status.Keys.ShouldBe(1);
        last.Value("garbage").ShouldBe(Value(3));
        last.Store.Status.LogBytes.ShouldBeLessThan(3 * 4096);
    }

    [Fact]
    public void Dots_continue_and_the_identity_stays()
    {
        var driver = new StoreDriver(new FakeDisk());
        ulong last = driver.ReserveDots().First;
        ulong writer = driver.Store.Identity.WriterId;
        while (driver.Store.Status.Segments < 5)
            driver.Write("key", Value(1));
        driver.Compact();
        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(0);
        using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing), StoreDriver.Options(2));
        reopened.Store.Identity.WriterId.ShouldBe(writer);
        reopened.ReserveDots().First.ShouldBeGreaterThan(last);
    }

    [Fact]
    public void The_last_session_is_remembered()
    {
        StoreOptions weak = StoreDriver.Options() with { Durability = Durability.None };
        var driver = new StoreDriver(new FakeDisk(), weak);
        while (driver.Store.Status.Segments < 5)
            driver.Write("key", Value(1));
        driver.Compact();
        using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing), StoreDriver.Options(2));
        reopened.Store.Identity.RenewedBecause!.ShouldContain("did not close the store");
    }

    [Fact]
    public void A_record_longer_than_a_piece_and_a_segment_is_copied()
    {
        var driver = new StoreDriver(new FakeDisk());
        byte[] large = [.. Enumerable.Range(0, 9000).Select(i => (byte)(i * 7))];
        driver.Write("garbage", new byte[6000]);
        driver.Write("large", large);
        driver.Write("garbage", new byte[6000]);
        while (driver.Store.Status.Segments < 8)
            driver.Write("garbage", Value(1));
        driver.Compact();
        driver.Store.Status.LogBytes.ShouldBeLessThan(9000 + (3 * 4096));
        driver.Value("large").ShouldBe(large);
        using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing));
        reopened.Value("large").ShouldBe(large);
    }

    [Fact]
    public void Values_are_readable_and_writable_between_any_two_steps()
    {
        var driver = new StoreDriver(new FakeDisk());
        for (int i = 0; i < 400; i++)
        {
            driver.Write("key-" + (i % 7), Value(i));
            for (int steps = 0; steps < 3; steps++)
                driver.CompactionStep();
            for (int key = 0; key <= Math.Min(i, 6); key++)
                driver.Value("key-" + ((i - key) % 7)).ShouldBe(Value(i - key));
        }

        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(3);
        driver.Store.Status.LogBytes.ShouldBeLessThan(5 * 4096);
    }

    internal static byte[] Value(int number) => [.. Enumerable.Repeat((byte)number, 300), (byte)(number >> 8)];

    private static long BytesBesideIndexes(StoreDriver driver) => driver.Disk.List()
        .Where(name => !name.EndsWith(IndexHeader.Extension, StringComparison.Ordinal)).Sum(name => driver.Disk.Open(name).Length);
}
