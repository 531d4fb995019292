using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Compaction;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Log;

/// <summary>A store opens with the same state whatever happens to its index files.</summary>
public class IndexFileTests
{
    private const string Segment = "segment-0000000001.log";

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void The_state_is_the_same_with_all_indexes_with_none_and_with_each_byte_of_one_flipped()
    {
        FakeDisk disk = Filled();
        string[] indexes = IndexesOf(disk);
        indexes.ShouldContain(name => name.StartsWith("compacted-", StringComparison.Ordinal));
        indexes.ShouldContain(name => name.StartsWith("segment-", StringComparison.Ordinal));
        string expected = StateOf(disk, out int used);
        used.ShouldBe(indexes.Length);

        FakeDisk without = disk.Restart(Survival.All);
        foreach (string name in indexes)
            without.Delete(name);
        StateOf(without, out used).ShouldBe(expected);
        used.ShouldBe(0);

        foreach (string name in indexes)
        {
            for (int offset = 0; offset < disk.Content(name).Length; offset++)
            {
                FakeDisk damaged = disk.Restart(Survival.All);
                damaged.Flip(name, offset);
                StateOf(damaged, out used).ShouldBe(expected, $"{name}, offset {offset}");
                used.ShouldBe(indexes.Length - 1, $"{name}, offset {offset}");
            }
        }
    }

    [Fact]
    public void An_opening_knows_the_versions_and_expiries_of_indexed_files_and_of_the_last_one()
    {
        using var driver = new StoreDriver(new FakeDisk(), loops: 1);
        for (int number = 1; number <= 300; number++)
        {
            driver.Stage($"k{number}", Index.ObjectPatchTests.Version(number, new byte[50]));
            driver.Commit();
        }

        driver.Compact();
        IndexesOf(driver.Disk).ShouldNotBeEmpty();
        using var opened = new StoreDriver(driver.Disk.Restart(Survival.All), loops: 1);

        SumOf(opened).ShouldBe(SumOf(driver));
        SumOf(opened).Keys.ShouldBeGreaterThan(0);

        static KeySum SumOf(StoreDriver store) =>
            store.ReaderOf("k").Query("bucket", 0, new IndexQuery(IndexView.Sums, 1) { NowMillis = 100 }).Buckets.Single().Sum;
    }

    [Fact]
    public void A_grouped_register_is_stored_as_an_expiry_that_earlier_releases_never_reach()
    {
        var state = new IndexState(Presence.Unsure, Version: 7) { IsGrouped = true };
        byte[] entry = new byte[IndexEntryFormat.SizeOf(RecordType.Put, 1, 0, state.Presence)];

        IndexEntryFormat.Write(entry, RecordType.Put, "k"u8, [], state);

        Convert.ToHexString(entry.AsSpan(7)).ShouldBe("056B0700000000000000FFFFFFFFFFFF0000");
        ReadOnlySpan<byte> entries = entry;
        IndexEntryFormat.TryTake(ref entries, out RecordView record).ShouldBeTrue();
        record.State.ShouldBe(state);
    }

    [Fact]
    public void An_index_is_not_used_when_the_segment_holds_other_records_of_the_same_length()
    {
        // Two futures of one directory, as after restoring a backup: the same headers, lengths and positions.
        var backup = new FakeDisk();
        new StoreDriver(backup).Store.Abandon();
        FakeDisk first = Continued(backup, "a");
        FakeDisk second = Continued(backup, "b");
        string index = IndexesOf(first)[0];
        IndexesOf(second)[0].ShouldBe(index);
        string expected = StateOf(second, out int used);
        used.ShouldBeGreaterThan(0);

        Replace(second, index, first.Content(index));
        StateOf(second, out int usedThen).ShouldBe(expected);
        usedThen.ShouldBe(used - 1);
    }

    [Fact]
    public void An_index_is_not_used_when_its_segment_is_not_sealed()
    {
        var disk = new FakeDisk();
        var driver = new StoreDriver(disk);
        driver.Write("key", CompactionTests.Value(1));
        FakeDisk backup = disk.Restart(Survival.All);
        string expected = StateOf(backup, out _);
        while (driver.Store.Status.Segments < 3)
            driver.Write("later", CompactionTests.Value(2));
        driver.Compact();
        driver = new StoreDriver(Continued(backup, "a"));
        string index = IndexesOf(driver.Disk)[0];
        Replace(backup, index, driver.Disk.Content(index));
        StateOf(backup, out int used).ShouldBe(expected);
        used.ShouldBe(0);
    }

    [Fact]
    public void A_missing_and_a_damaged_index_are_written_again()
    {
        FakeDisk disk = Filled();
        string[] indexes = IndexesOf(disk);
        indexes.Length.ShouldBeGreaterThan(1);
        disk.Delete(indexes[0]);
        disk.Flip(indexes[^1], 70);
        using (var driver = new StoreDriver(disk))
            driver.Compact();
        IndexesOf(disk).Length.ShouldBe(LogFilesOf(disk) - 1);
        StateOf(disk, out int used);
        used.ShouldBe(IndexesOf(disk).Length);
    }

    [Fact]
    public void An_index_without_its_data_file_is_deleted()
    {
        FakeDisk disk = Filled();
        Replace(disk, "segment-0000000999.index", [1, 2, 3]);
        new StoreDriver(disk).Dispose();
        disk.List().ShouldNotContain("segment-0000000999.index");
    }

    [Fact]
    public void A_damaged_record_of_an_indexed_segment_is_found_when_it_is_read()
    {
        FakeDisk disk = Continued(new FakeDisk(), "a");
        disk.Flip(Segment, 400);
        var damage = new List<string>();
        using var driver = new StoreDriver(disk, StoreDriver.Options() with { FoundDamage = damage.Add });
        StoreOutcome[] found = [.. Enumerable.Range(0, 10).Select(i => driver.Read("a-" + i).Outcome)];
        found.Count(outcome => outcome == StoreOutcome.Corrupt).ShouldBe(1);
        damage.ShouldHaveSingleItem().ShouldContain(Segment);
    }

    [Fact]
    public void A_segment_that_an_older_release_sealed_has_no_index()
    {
        FakeDisk disk = Continued(new FakeDisk(), "a");
        disk.Delete(IndexesOf(disk)[0]);
        RemoveDigest(disk);
        string expected = StateOf(disk, out _);
        using (var driver = new StoreDriver(disk.Restart(Survival.All)))
        {
            driver.Compact();
            IndexesOf(driver.Disk).ShouldNotContain("segment-0000000001.index");
        }

        StateOf(disk, out _).ShouldBe(expected);
    }

    [Fact]
    public void A_disk_that_is_full_only_for_indexes_stops_nothing()
    {
        var driver = new StoreDriver(new FakeDisk());
        for (int i = 0; driver.Store.Status.Segments < 4; i++)
            driver.Write("key-" + i, CompactionTests.Value(i));
        driver.Disk.FailCreates = true;
        driver.Compact();
        IndexesOf(driver.Disk).ShouldBeEmpty();
        driver.Store.Status.Writable.ShouldBeTrue();
        driver.Store.Status.Compaction!.Fault.ShouldBeNull();

        driver.Disk.FailCreates = false;
        driver.Compact();
        IndexesOf(driver.Disk).Length.ShouldBe(3);
    }

    // Every type of record, in compacted files, in sealed segments and at the end of the log.
    private static FakeDisk Filled()
    {
        var disk = new FakeDisk();
        for (int session = 0; session < 3; session++)
        {
            using var driver = new StoreDriver(disk, StoreDriver.Options((ulong)session + 1));
            for (int i = 0; i < 45; i++)
            {
                driver.Write("key-" + (i % 7), CompactionTests.Value(i));
                driver.Write($"kept-{session}-{i}", new byte[20]);
                driver.Write("key-" + (i % 5), [(byte)i], StoreSpace.Hints);
                driver.WriteFact("fact-" + (i % 3), (byte)i);
                if (i % 4 == 0)
                    driver.Remove($"kept-{session}-{i - 2}");
                if (i % 6 == 0)
                    driver.Remove("key-" + (i % 5), StoreSpace.Hints);
                if (i % 10 == 0)
                    driver.ReserveDots();
            }

            driver.WriteFact("fact-" + session);
            driver.Remove("key-1");
            if (session < 2)
                driver.Compact();
        }

        // Indexes for the last segments too, without compacting them.
        using var last = new StoreDriver(disk, StoreDriver.Options(9));
        for (int i = 0; i < 24; i++)
            last.Write("last-" + i, CompactionTests.Value(i));
        last.Compact();
        return disk;
    }

    // Several segments without garbage, and their indexes.
    private static FakeDisk Continued(FakeDisk before, string name)
    {
        FakeDisk disk = before.Restart(Survival.All);
        using var driver = new StoreDriver(disk);
        for (int i = 0; driver.Store.Status.Segments < 4; i++)
            driver.Write($"{name}-{i}", CompactionTests.Value(i));
        driver.Compact();
        return disk;
    }

    private static string[] IndexesOf(FakeDisk disk) =>
        [.. disk.List().Where(name => name.EndsWith(IndexHeader.Extension, StringComparison.Ordinal))];

    private static int LogFilesOf(FakeDisk disk)
    {
        using var driver = new StoreDriver(disk.Restart(Survival.All));
        return driver.Store.Status.Segments;
    }

    private static void Replace(FakeDisk disk, string name, byte[] content)
    {
        disk.Delete(name);
        IStoreFile file = disk.Create(name);
        file.WriteAt(0, content);
        file.Sync();
        disk.SyncDirectory();
    }

    // The seal of older releases has no object.
    private static void RemoveDigest(FakeDisk disk)
    {
        IStoreFile file = disk.Open(Segment);
        byte[] bytes = disk.Content(Segment);
        uint seed = RecordFormat.StoreSeed(BitConverter.ToUInt64(bytes, 16));
        var at = new LogPosition(1, SegmentHeader.Bytes);
        RecordFormat.TryRead(bytes.AsSpan((int)at.Offset), seed, at, out RecordView record).ShouldBeTrue();
        while (record.Type != RecordType.Sealed)
        {
            at = at with { Offset = at.Offset + (uint)record.Bytes };
            RecordFormat.TryRead(bytes.AsSpan((int)at.Offset), seed, at, out record).ShouldBeTrue();
        }

        record.Object.Length.ShouldBe(4);
        var seal = new byte[RecordFormat.EmptyRecordBytes];
        RecordFormat.Write(seal, seed, at, record.Floor, RecordType.Sealed, default, default);
        file.WriteAt(at.Offset, seal);
        file.Sync();
    }

    /// <summary>What an opening of a copy finds: all keys and facts with their positions, dots, sessions, and the end of the log.</summary>
    private static string StateOf(FakeDisk disk, out int indexesUsed)
    {
        FakeDisk copy = disk.Restart(Survival.All);
        OpenedLog log = LogOpening.Run(copy, StoreDriver.Options(77), 2, static hash => (int)(hash >> 63));
        indexesUsed = log.Engine.Segments.Files.Count(file => file.IndexBytes > 0);
        var state = new StringBuilder($"{log.Identity} {log.DotsInUse} {log.CutBytes} {log.Engine.Tail} {log.Engine.Floor}\n");
        foreach (string name in log.Facts.NamesOf(""))
        {
            log.Facts.TryRead(name, out ReadOnlyMemory<byte> value);
            log.Facts.TryFind(name, out LogPosition at);
            state.AppendLine($"{name} {Convert.ToHexString(value.Span)} {at}");
        }

        foreach (LoopIndex loop in log.Indexes)
        {
            foreach (StoreSpace space in new[] { StoreSpace.Objects, StoreSpace.Hints })
                Add(state, loop.Of(space), space);
            state.AppendJoin(' ', loop.Files.Copy().OrderBy(file => file.Key)).AppendLine();
        }

        log.Engine.Dispose();
        return state.ToString();
    }

    private static void Add(StringBuilder state, KeyIndex index, StoreSpace space)
    {
        var keys = new List<StoreKey>();
        for (long cursor = 0; cursor >= 0;)
            cursor = index.Scan(0, ulong.MaxValue, cursor, keys);
        foreach (StoreKey key in keys.OrderBy(key => key.ToString(), StringComparer.Ordinal))
        {
            index.TryFind(key.Bytes.Span, key.Hash, out LogPosition at, out int bytes).ShouldBeTrue();
            state.AppendLine($"{space} {key} {at} {bytes}");
        }
    }
}
