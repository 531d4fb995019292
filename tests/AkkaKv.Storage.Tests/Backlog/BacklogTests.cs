using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Tests.Encryption;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Backlog;

/// <summary>A store whose dead keys and hints are never removed, as while a member is away.</summary>
public sealed class BacklogTests
{
    private static StoreOptions Small => StoreDriver.Options() with
    {
        SegmentBytes = 1 << 18,
        CompactionPieceBytes = 1 << 16,
        MemoryBytesMax = 1 << 20,
        Backlog = new BacklogOptions { BlockBytes = 1024, ChunkBlocks = 8, BufferKeys = 128 },
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ten_times_the_keys_take_hardly_more_memory_also_after_a_crash(bool encrypts)
    {
        StoreOptions options = Small with { Encryption = encrypts ? new EncryptionOptions(() => EncryptedLog.RingOf(EncryptedLog.Old)) : null };
        var driver = new StoreDriver(new FakeDisk(), options, loops: 1);
        Delete(driver, 0, 4_000);
        long before = driver.Store.Status.IndexBytes;
        Delete(driver, 4_000, 40_000);
        driver.Compact();

        driver.Store.Status.IndexBytes.ShouldBeLessThan(before * 12 / 10);
        var reopened = new StoreDriver(driver.Disk.Restart(Survival.All), options, loops: 1);
        reopened.Store.Status.IndexBytes.ShouldBeLessThan(before * 12 / 10);
        ShouldHold(reopened, 40_000);
    }

    [Fact]
    public void The_pages_of_dead_values_leave_the_memory_with_them_and_stay_readable()
    {
        var driver = new StoreDriver(new FakeDisk(), Small, loops: 1);
        driver.StagePaged("live", pages: 10, isDead: false);
        long before = IndexBytesAfter(0, 200);
        IndexBytesAfter(200, 2_000).ShouldBeLessThan(before * 12 / 10);
        driver.Store.Status.Backlog!.Keys.ShouldBe(2_000);
        driver.Compact();
        ShouldHoldPages(driver);

        // In memory, these pages would take 1.8 MB.
        var reopened = new StoreDriver(driver.Disk.Restart(Survival.All), Small, loops: 1);
        reopened.Store.Status.IndexBytes.ShouldBeLessThan(1_300_000);
        ShouldHoldPages(reopened);

        long IndexBytesAfter(int first, int end)
        {
            for (int key = first; key < end; key++)
            {
                driver.StagePaged($"key-{key}", pages: 10);
                if (key % 100 != 99)
                    continue;
                driver.Commit();
                Array.ForEach([65, 5], seconds => KeysOnDiskAfter(driver, seconds));
            }

            driver.Answers.Values.Distinct().ShouldBe([StoreOutcome.Done]);
            return driver.Store.Status.IndexBytes;
        }

        static void ShouldHoldPages(StoreDriver driver)
        {
            driver.Store.Status.PageKeys.ShouldBe(20_010);
            driver.Page("live", 10).ShouldBe([10]);
            for (int key = 0; key < 2_000; key += 7)
                driver.Page($"key-{key}", 1 + (key % 10)).ShouldBe([(byte)(1 + (key % 10))]);
        }
    }

    [Fact]
    public void A_key_leaves_the_memory_after_a_minute_and_keeps_its_age()
    {
        var driver = new StoreDriver(new FakeDisk(), Small, loops: 1);
        Delete(driver, 0, 100);
        (KeysOnDiskAfter(driver, 55), KeysOnDiskAfter(driver, 10)).ShouldBe((0, 200));

        IStoreReader reader = driver.ReaderOf("key-1");
        reader.DeadOf(StoreDriver.Key("key-1"))!.Value.Age.TotalSeconds.ShouldBeInRange(64, 65);
        driver.Stage("key-1", Tombstone(777));
        driver.Commit();
        List<DeadRecord> found = [];
        for (ulong? next = 0; next is { } first;)
            next = reader.ListDead(first, ulong.MaxValue, TimeSpan.FromSeconds(60), keysMax: 7, found);
        found.Select(dead => dead.Key).ShouldBe(Enumerable.Range(2, 98).Append(0).Select(key => StoreDriver.Key($"key-{key}")), ignoreOrder: true);
    }

    [Fact]
    public void The_index_cannot_answer_for_an_earlier_time_while_an_expired_value_is_on_the_disk()
    {
        var driver = new StoreDriver(new FakeDisk(), Small, loops: 1);
        IStoreReader reader = driver.ReaderOf("expired");
        driver.AskForDueKeys(passedMillis: 5_000);
        Delete(driver, 0, 100);
        KeysOnDiskAfter(driver, 65).ShouldBe(200);
        reader.CanQueryAt(1).ShouldBeTrue();

        driver.StagePaged("expired", pages: 1);
        driver.Commit();
        driver.AskForDueKeys(passedMillis: 2_000);
        KeysOnDiskAfter(driver, 65).ShouldBe(201);
        (reader.CanQueryAt(4_999), reader.CanQueryAt(5_000)).ShouldBe((false, true));

        driver.Stage("expired", Tombstone(777));
        driver.Commit();
        reader.CanQueryAt(1).ShouldBeTrue();

        // The clocks were ahead once, which does not matter for a plain value.
        driver.Stage("plain", SiblingSet.Empty.Put(VersionVector.Empty, new Dot(1, 1), new ValueContent("v"u8.ToArray(), null, 1, 1_000)), nowMillis: 2_000);
        driver.Commit();
        KeysOnDiskAfter(driver, 65).ShouldBe(202);
        (reader.CanQueryAt(999), reader.CanQueryAt(1_000)).ShouldBe((false, true));
    }

    [Fact]
    public void A_purge_removes_the_names_of_reaped_keys_and_delivered_hints_while_one_key_stays()
    {
        var driver = new StoreDriver(new FakeDisk(), Small with { Backlog = Small.Backlog with { Delay = TimeSpan.Zero } }, loops: 1);
        driver.Stage("stays", Tombstone(0));
        Delete(driver, 0, 2_000);
        foreach (int key in Enumerable.Range(0, 2_000))
            Array.ForEach([StoreSpace.Objects, StoreSpace.Hints], space => driver.StageRemoval($"key-{key}", space));
        driver.Commit();
        FilesWithNames(driver.Disk).ShouldContain("backlog-keys-0");
        driver.Disk.Open("backlog-keys-0").Sync();
        driver.Disk.SyncDirectory();

        StorePurge purge = driver.Store.BeginPurge();
        driver.Compact();

        purge.Progress.IsFinished.ShouldBeTrue();
        driver.Value("stays").ShouldNotBeNull();
        FilesWithNames(driver.Disk).ShouldBeEmpty();
        FilesWithNames(driver.Disk.Restart(Survival.Nothing)).ShouldBeEmpty();

        static string[] FilesWithNames(FakeDisk disk) => [.. disk.List().Where(name => disk.Content(name).AsSpan().IndexOf("key-"u8) >= 0)];
    }

    [Fact]
    public void Writes_removals_and_compactions_reach_the_keys_on_the_disk()
    {
        var driver = new StoreDriver(new FakeDisk(), Small);
        Delete(driver, 0, 9_000);
        Delete(driver, 0, 500);
        foreach (int key in Enumerable.Range(3_000, 6_000))
        {
            driver.StageRemoval($"key-{key}");
            driver.StageRemoval($"key-{key}", StoreSpace.Hints);
        }

        driver.Commit();
        driver.Compact();

        driver.Store.Status.Compaction!.Runs.ShouldBePositive();
        ShouldHold(driver, 3_000);
        ShouldHold(new StoreDriver(driver.Disk.Restart(Survival.All), Small, loops: 3), 3_000);
    }

    [Theory]
    [InlineData(200, false)]
    [InlineData(20_000, true)]
    public void Small_values_of_dead_keys_are_compacted_only_after_the_removal_of_these_keys(int valueBytes, bool isCompactedAtOnce)
    {
        var driver = new StoreDriver(new FakeDisk(), Small with { Backlog = Small.Backlog with { Delay = TimeSpan.Zero } }, loops: 1);
        int keys = 1_000_000 / valueBytes;
        ForAll(key => driver.Stage($"key-{key}", new byte[valueBytes]), key => driver.Stage($"key-{key}", Tombstone(key)));
        KeysOnDiskAfter(driver, 1).ShouldBe(keys);
        driver.Compact();
        (driver.Store.Status.Compaction!.Runs > 0).ShouldBe(isCompactedAtOnce);

        ForAll(key => driver.StageRemoval($"key-{key}"));
        driver.Compact();

        driver.Store.Status.LogBytes.ShouldBeLessThanOrEqualTo(3 * Small.SegmentBytes);

        void ForAll(params Func<int, ulong>[] writes)
        {
            foreach (int[] some in Enumerable.Range(0, keys).Chunk(10))
            {
                Array.ForEach(some, key => Array.ForEach(writes, write => write(key)));
                driver.Commit();
            }
        }
    }

    [Fact]
    public void Without_its_file_it_keeps_every_delete_in_memory_and_says_why()
    {
        var driver = new StoreDriver(new FakeDisk(), Small, loops: 1);
        Delete(driver, 0, 200);
        driver.Disk.FailCreates = true;
        KeysOnDiskAfter(driver, 65).ShouldBeLessThan(400);
        driver.Store.Status.Backlog!.Fault.ShouldNotBeNull();
        ShouldHold(driver, 200);

        driver.Disk.FailCreates = false;
        KeysOnDiskAfter(driver, 5).ShouldBe(400);
        driver.Store.Status.Backlog!.Fault.ShouldBeNull();
    }

    [Fact]
    public void A_scrub_reports_a_damaged_record_of_the_backlog()
    {
        const string First = "segment-0000000001.log";
        var driver = new StoreDriver(new FakeDisk(), Small with { SegmentBytes = 4096 }, loops: 1);
        Delete(driver, 0, 200);
        KeysOnDiskAfter(driver, 65).ShouldBe(400);
        driver.Disk.Flip(First, driver.Disk.Content(First).AsSpan().IndexOf("key-7"u8));

        driver.Store.StartScrub();
        driver.Compact();

        driver.Damaged.ShouldContain(("key-7", StoreSpace.Objects));
    }

    private static SiblingSet Tombstone(int key) =>
        SiblingSet.Empty.Put(VersionVector.Empty, new Dot(1, (ulong)key + 1), new ValueContent(default, null, 1, IsTombstone: true));

    private static long KeysOnDiskAfter(StoreDriver driver, int seconds)
    {
        driver.Time.Advance(TimeSpan.FromSeconds(seconds));
        driver.AskForDueKeys();
        return driver.Store.Status.Backlog!.Keys;
    }

    private static void Delete(StoreDriver driver, int first, int end)
    {
        for (int key = first; key < end; key++)
        {
            driver.Stage($"key-{key}", Tombstone(key));
            driver.Stage($"key-{key}", BitConverter.GetBytes(key), StoreSpace.Hints);
            if (key % 100 == 99)
                driver.Commit();
        }

        driver.Answers.Values.Distinct().ShouldBe([StoreOutcome.Done]);
    }

    private static void ShouldHold(StoreDriver driver, int keys)
    {
        StoreStatus status = driver.Store.Status;
        (status.Keys, status.DeadKeys, status.HintKeys).ShouldBe((keys, keys, keys));
        string[] scanned = [.. Enumerable.Range(0, driver.Loops).SelectMany(loop => driver.Keys(loop))];
        (scanned.Length, scanned.Distinct(StringComparer.Ordinal).Count()).ShouldBe((keys, keys));
        for (int key = 0; key < keys; key += 13)
        {
            driver.Value($"key-{key}").ShouldBe(SiblingSetCodec.Encode(Tombstone(key)).ToArray());
            driver.Value($"key-{key}", StoreSpace.Hints).ShouldBe(BitConverter.GetBytes(key));
            driver.ReaderOf($"key-{key}").VersionOf(StoreDriver.Key($"key-{key}")).ShouldBe(VersionHash.Of(Tombstone(key)));
            driver.Value($"key-{keys + key}").ShouldBeNull();
        }
    }
}
