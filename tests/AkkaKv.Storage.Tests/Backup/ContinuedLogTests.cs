using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Backup;

/// <summary>The copy of a store that a follower continues, and the segments that the store keeps for it.</summary>
public class ContinuedLogTests
{
    private const string Follower = "follower";

    private readonly FakeDisk _copy = new();
    private LogPosition _start;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_instant_reads_as_the_store_was_while_it_compacts_and_while_the_follower_restarts(int seed)
    {
        (var random, var log, var values) = (new Random(seed), new MixedLog(), new Dictionary<string, byte[]?>());
        using var driver = new StoreDriver(log.Disk);
        TailWriter writer = MakeBase(driver);
        List<(LogPosition End, Dictionary<string, byte[]?> Values)> instants = [(writer.End, [])];
        while (instants.Count < 30)
        {
            for (int writes = random.Next(20); writes > 0; writes--)
            {
                // Some values are larger than a segment.
                (string key, int bytes) = ($"k{random.Next(8)}", random.Next(20) == 0 ? 9000 : random.Next(600));
                values[key] = bytes < 100 ? null : [.. Enumerable.Range(0, bytes).Select(_ => (byte)random.Next(256))];
                _ = values[key] is { } value ? driver.Write(key, value) : driver.Remove(key);
            }

            driver.Compact();
            (await FollowAsync(driver, writer)).ShouldBeTrue();
            if (random.Next(4) == 0)
            {
                // The follower ends before it has recorded this instant.
                writer = new TailWriter(_copy, _start, instants[^1].End);
                continue;
            }

            instants.Add((writer.End, new(values)));
            driver.Store.Kept.TryKeep(Follower, writer.End.Segment);
        }

        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(5);
        FakeDisk afterPowerCut = _copy.Restart(Survival.Nothing);
        foreach ((LogPosition end, Dictionary<string, byte[]?> expected) in instants)
        {
            using StoreDriver opened = Open(new ContinuedLog(afterPowerCut, _start, end));
            log.Check(opened, $"at {end}");
            foreach (string key in values.Keys)
                opened.Value(key).ShouldBe(expected.GetValueOrDefault(key), $"{key} at {end}");
        }
    }

    [Fact]
    public async Task A_record_that_is_larger_than_the_buffer_of_the_follower_is_copied()
    {
        using var driver = new StoreDriver(new FakeDisk());
        TailWriter writer = MakeBase(driver);
        byte[] value = [.. Enumerable.Range(0, 5 << 20).Select(static at => (byte)(at % 251))];
        driver.Write("k", value).ShouldBe(StoreOutcome.Done);

        (await FollowAsync(driver, writer)).ShouldBeTrue();

        using StoreDriver opened = Open(new ContinuedLog(_copy, _start, writer.End));
        opened.Value("k").AsSpan().SequenceEqual(value).ShouldBeTrue();
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(10, false)]
    public async Task Segments_are_kept_for_ten_minutes(int minutes, bool continues)
    {
        using var driver = new StoreDriver(new FakeDisk());
        TailWriter writer = MakeBase(driver);
        Overwrite(driver, times: 50);

        driver.Time.Advance(TimeSpan.FromMinutes(minutes));
        driver.Compact();

        (await FollowAsync(driver, writer)).ShouldBe(continues);
    }

    [Fact]
    public async Task Kept_segments_are_given_up_before_the_disk_refuses_a_write()
    {
        using var driver = new StoreDriver(new FakeDisk { CapacityBytes = 30 * 4096 });
        TailWriter writer = MakeBase(driver);

        Overwrite(driver, times: 400);

        (await FollowAsync(driver, writer)).ShouldBeFalse();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_purge_waits_for_a_running_follower_and_for_half_a_minute_at_most(bool isRunning)
    {
        using var driver = new StoreDriver(new FakeDisk());
        TailWriter writer = MakeBase(driver);
        Overwrite(driver, times: 2);

        StorePurge purge = driver.Store.BeginPurge();
        driver.Compact();
        purge.Progress.Obstacle.ShouldNotBeNull().ShouldContain("continuous backup");
        if (isRunning)
        {
            (await FollowAsync(driver, writer)).ShouldBeTrue();
            driver.Store.Kept.TryKeep(Follower, writer.End.Segment);
        }

        driver.Time.Advance(TimeSpan.FromSeconds(isRunning ? 0 : 30));
        driver.Compact();

        purge.Progress.IsFinished.ShouldBeTrue();
        (await FollowAsync(driver, writer)).ShouldBe(isRunning);
    }

    [Fact]
    public void A_store_keeps_segments_for_a_limited_number_of_followers()
    {
        using var driver = new StoreDriver(new FakeDisk());

        Enumerable.Range(0, 20).Count(number => driver.Store.Kept.TryKeep($"{number}", first: null)).ShouldBe(KeptSegments.FollowersMax);
        driver.Store.Kept.TryKeep("0", first: null).ShouldBeTrue();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_directory_that_was_reset_to_a_snapshot_does_not_continue_the_copy(int laterWrites)
    {
        using StoreDriver driver = new(new FakeDisk()), twin = new(new FakeDisk());
        TailWriter writer = MakeBase(driver);
        driver.Write("k", [1]);
        driver.Write("k", [1]);
        (await FollowAsync(driver, writer)).ShouldBeTrue();

        for (int write = 0; write < laterWrites; write++)
            twin.Write("k", [2]);

        (await FollowAsync(twin, writer)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_damaged_record_of_the_store_is_not_copied()
    {
        using var driver = new StoreDriver(new FakeDisk());
        TailWriter writer = MakeBase(driver);
        driver.Write("k", new byte[100]);
        using (IStoreFile segment = driver.Disk.Open(ContinuedLog.NameOf(1)))
            segment.WriteAt(_start.Offset + 50, [1]);

        (await FollowAsync(driver, writer)).ShouldBeFalse();
        writer.End.ShouldBe(_start);
    }

    [Fact]
    public async Task Any_tail_that_is_missing_or_cut_at_any_place_is_reported_as_damage()
    {
        using var driver = new StoreDriver(new FakeDisk());
        TailWriter writer = MakeBase(driver);
        Overwrite(driver, times: 20);
        (await FollowAsync(driver, writer)).ShouldBeTrue();
        string[] tails = [.. _copy.List().Where(name => name.EndsWith(ContinuedLog.TailExtension, StringComparison.Ordinal))];
        tails.Length.ShouldBe(3);

        foreach (string tail in tails)
        {
            byte[] whole = ContentOf(_copy, tail);
            for (int length = -8; length < whole.Length; length += 8)
            {
                _copy.DeleteIfExists(tail);
                if (length >= 0)
                    WholeFile.Replace(_copy, tail, whole.AsSpan(0, length));
                var damaged = new ContinuedLog(_copy, _start, writer.End);
                Should.Throw<StoreOpenException>(() => new StoreCopy(damaged, keys: null), $"{tail} with {length} bytes");
                using var inspected = StoppedStore.Open(damaged);
                inspected.Check().Damage.ShouldNotBeEmpty($"{tail} with {length} bytes");
            }

            WholeFile.Replace(_copy, tail, whole);
        }

        new StoreCopy(new ContinuedLog(_copy, _start, writer.End), keys: null).Dispose();
    }

    private static void Overwrite(StoreDriver driver, int times)
    {
        for (int write = 0; write < times; write++)
        {
            driver.Write("k", [.. Enumerable.Repeat((byte)1, 500)]).ShouldBe(StoreOutcome.Done);
            while (driver.CompactionStep())
            {
                // Until it rests.
            }
        }
    }

    private static StoreCheckpoint Checkpoint(StoreDriver driver)
    {
        StoreCheckpoint? checkpoint = null;
        driver.Store.TryBeginCheckpoint(made => checkpoint = made);
        driver.Commit();
        return checkpoint.ShouldNotBeNull();
    }

    // In parts that end within records.
    private static async Task<bool> FollowAsync(StoreDriver driver, TailWriter writer)
    {
        using StoreCheckpoint checkpoint = Checkpoint(driver);
        checkpoint.ReleaseBefore(writer.End.Segment);
        return await writer.TryAppendAsync(
            new LogPosition(checkpoint.End.Segment, checkpoint.End.Offset),
            (file, offset, buffer) => Task.FromResult(checkpoint.Read(file, offset, buffer.Span[..4099]) ?? 0));
    }

    private static byte[] ContentOf(IStoreDisk disk, string name)
    {
        using IStoreFile file = disk.Open(name);
        var content = new byte[file.Length];
        file.ReadAt(0, content).ShouldBe(content.Length);
        return content;
    }

    // The recovery of a store is the independent reader.
    private static StoreDriver Open(ContinuedLog instant)
    {
        var disk = new FakeDisk();
        foreach (string name in instant.List().Where(name => name != StoreCheckpoint.MarkerName))
            WholeFile.Replace(disk, name, ContentOf(instant, name));
        return new StoreDriver(disk);
    }

    private TailWriter MakeBase(StoreDriver driver)
    {
        driver.Store.Kept.TryKeep(Follower, first: null).ShouldBeTrue();
        using StoreCheckpoint checkpoint = Checkpoint(driver);
        foreach ((string name, long bytes, _) in checkpoint.Files())
        {
            byte[] content = checkpoint.Read(name, 0, int.MaxValue)!;
            Array.Resize(ref content, (int)bytes);
            WholeFile.Replace(_copy, name, content);
        }

        _start = new LogPosition(checkpoint.End.Segment, checkpoint.End.Offset);
        return new TailWriter(_copy, _start, _start);
    }
}
