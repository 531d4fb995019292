using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

/// <summary>Compaction when the power, the disk or the data fails.</summary>
public class CompactionFaultTests
{
    private static StoreOptions Sliced => StoreDriver.Options() with { FreedSliceBytes = 2048 };

    [Theory]
    [InlineData(Survival.Nothing)]
    [InlineData(Survival.AnyPieces)]
    public void The_power_may_fail_in_every_call_of_a_compaction(Survival survival)
    {
        FakeDisk disk = Garbage(out Dictionary<string, byte[]?> expected);
        int calls = 0;
        for (bool isOver = false; !isOver; calls++)
        {
            FakeDisk copy = disk.Restart(Survival.All);
            var driver = new StoreDriver(copy, Sliced);
            copy.CallsUntilPowerCut = calls + 1;
            try
            {
                driver.Compact();
                isOver = true;
            }
            catch (PowerCutException)
            {
                // The power failed.
            }

            var reopened = new StoreDriver(copy.Restart(survival, new RandomSource((ulong)calls)));
            Check(reopened, expected, $"call {calls}");
            reopened.Compact();
            Check(reopened, expected, $"compacted after call {calls}");
            reopened.Disk.List().ShouldAllBe(name => !name.EndsWith(".new", StringComparison.Ordinal));
        }

        calls.ShouldBeGreaterThan(20);
    }

    [Fact]
    public void Commits_continue_while_a_compaction_hangs_in_any_change_of_the_disk()
    {
        FakeDisk disk = Garbage(out Dictionary<string, byte[]?> expected);
        int calls = 0;
        for (bool hasHung = true; hasHung; calls++)
        {
            var driver = new StoreDriver(disk.Restart(Survival.All), Sliced);
            int callsLeft = calls;
            driver.Disk.OnChange = () =>
            {
                if (driver.IsInCompaction && callsLeft-- == 0)
                    FillSegmentsOnAnotherThread(driver).ShouldBeTrue($"a commit waits for call {calls} of the compaction");
            };
            driver.Compact();
            hasHung = callsLeft < 0;
            driver.Store.Status.Compaction!.Fault.ShouldBeNull();
            driver.Answers.Values.Count(outcome => outcome == StoreOutcome.Done).ShouldBe(hasHung ? 10 : 0, $"call {calls}: {driver.Store.Status}");
            driver.Remove("meanwhile");
            Check(driver, expected, $"call {calls}");
        }

        calls.ShouldBeGreaterThan(20);

        // The compaction's own thread could enter the locks that it holds.
        static bool FillSegmentsOnAnotherThread(StoreDriver driver) => Task.Factory.StartNew(
            () => Enumerable.Range(0, 10).Select(_ => driver.Write("meanwhile", new byte[1000])).ToList(),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Wait(TimeSpan.FromMinutes(1));
    }

    [Theory]
    [InlineData(Durability.Interval)]
    [InlineData(Durability.None)]
    public void A_record_is_dropped_only_when_the_newer_one_is_durable(Durability durability)
    {
        var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { Durability = durability });
        driver.Write("key", CompactionTests.Value(1));
        while (driver.Store.Status.Segments < 5)
            driver.Write("garbage", CompactionTests.Value(2));
        driver.Write("key", CompactionTests.Value(3));
        driver.Compact();
        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(0);
        using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing), StoreDriver.Options(2));
        reopened.Value("key").ShouldBe(CompactionTests.Value(3));
    }

    [Fact]
    public void A_full_disk_stops_only_the_compaction_and_only_while_it_is_full()
    {
        var failures = new List<string>();
        FakeDisk disk = Garbage(out Dictionary<string, byte[]?> expected);
        var driver = new StoreDriver(disk.Restart(Survival.All), StoreDriver.Options() with { CompactionFailed = failures.Add });
        driver.Disk.CapacityBytes = driver.Disk.UsedBytes;
        driver.Compact();
        driver.Store.Status.Compaction!.Fault!.ShouldContain("no space left");
        failures.ShouldHaveSingleItem().ShouldContain("no space left");
        Check(driver, expected, "full");
        driver.Store.Status.Writable.ShouldBeTrue();

        driver.Disk.CapacityBytes = long.MaxValue;
        driver.Compact();
        driver.Store.Status.Compaction!.Fault.ShouldBeNull();
        driver.Store.Status.Compaction!.Runs.ShouldBeGreaterThan(0);
        Check(driver, expected, "compacted");
    }

    [Fact]
    public void A_failed_sync_of_a_compacted_file_loses_nothing()
    {
        FakeDisk disk = Garbage(out Dictionary<string, byte[]?> expected);
        for (int failing = 1; failing < 12; failing++)
        {
            FakeDisk copy = disk.Restart(Survival.All);
            var driver = new StoreDriver(copy);
            int syncs = 0;
            copy.OnSync = () => copy.FailSyncs = ++syncs == failing;
            driver.Compact();
            copy.OnSync = null;
            copy.FailSyncs = false;
            Check(driver, expected, $"sync {failing}");
            using var reopened = new StoreDriver(copy.Restart(Survival.Nothing));
            Check(reopened, expected, $"reopened after sync {failing}");
        }
    }

    [Fact]
    public void Damage_that_a_compaction_finds_is_reported_and_removed()
    {
        var damage = new List<string>();
        FakeDisk disk = Garbage(out Dictionary<string, byte[]?> expected);
        var driver = new StoreDriver(disk.Restart(Survival.All), StoreDriver.Options() with { FoundDamage = damage.Add });
        driver.Disk.Flip("segment-0000000002.log", 200);
        driver.Compact();
        damage.ShouldHaveSingleItem().ShouldContain("segment-0000000002.log, offset");
        driver.Disk.List().ShouldNotContain("segment-0000000002.log");
        Check(driver, expected, "with a damaged file");
        driver.Store.Status.Compaction!.State.ShouldStartWith("waits");
    }

    [Fact]
    public void A_flipped_byte_in_a_compacted_file_without_an_index_is_an_error()
    {
        FakeDisk disk = Garbage(out _);
        var driver = new StoreDriver(disk);
        driver.Compact();
        driver.Dispose();
        disk.Delete(disk.List()[0]);
        string name = disk.List()[0];
        name.ShouldStartWith("compacted-0000000001-");
        name.ShouldEndWith(LogFileName.Extension);
        int length = disk.Content(name).Length;
        for (int offset = 0; offset < length; offset++)
        {
            FakeDisk damaged = disk.Restart(Survival.All);
            damaged.Flip(name, offset);
            Should.Throw<StoreOpenException>(() => new StoreDriver(damaged), $"offset {offset}").Message.ShouldContain(name);
        }
    }

    [Fact]
    public void A_missing_compacted_file_is_an_error()
    {
        FakeDisk disk = Garbage(out _);
        var driver = new StoreDriver(disk);
        driver.Compact();
        driver.Dispose();
        disk.Delete(disk.List().First(name => name.EndsWith(LogFileName.Extension, StringComparison.Ordinal)));
        Should.Throw<StoreOpenException>(() => new StoreDriver(disk)).Message.ShouldContain("segment-0000000001.log is corrupt");
    }

    // Keys that were written, overwritten and removed, in several segments.
    private static FakeDisk Garbage(out Dictionary<string, byte[]?> expected)
    {
        expected = [];
        var disk = new FakeDisk();
        var driver = new StoreDriver(disk);
        for (int i = 0; driver.Store.Status.Segments < 7; i++)
        {
            string key = "key-" + (i % 9);
            byte[]? value = i % 4 == 3 ? null : CompactionTests.Value(i);
            if (value is null)
                driver.Remove(key);
            else
                driver.Write(key, value);
            expected[key] = value;
            driver.WriteFact("fact", (byte)i);
            expected["fact"] = [(byte)i];
        }

        driver.Dispose();
        return disk;
    }

    private static void Check(StoreDriver driver, Dictionary<string, byte[]?> expected, string when)
    {
        foreach ((string key, byte[]? value) in expected)
            (key == "fact" ? driver.Fact(key) : driver.Value(key)).ShouldBe(value, $"{key}, {when}");
    }
}
