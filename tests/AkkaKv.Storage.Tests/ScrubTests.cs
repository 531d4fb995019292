using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests;

/// <summary>A store finds damage, has its keys healed, and replaces the damaged files.</summary>
public class ScrubTests(ITestOutputHelper output)
{
    private const string Sealed = "segment-0000000003.log";
    private const int InLiveRecord = 2000;

    private readonly MixedLog _log = new();

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void With_any_byte_flipped_or_any_file_truncated_a_store_heals_or_refuses_to_open()
    {
        _log.Disk.List().Count.ShouldBe(9, "four files of the log, three indexes, the manifest and the synced position");
        var outcomes = new List<bool>();
        foreach (string name in _log.Disk.List())
        {
            for (int offset = 0; offset < _log.Disk.Content(name).Length; offset++)
            {
                outcomes.Add(HealsOrRefuses(disk => disk.Flip(name, offset), $"{name} flipped at {offset}"));
                if (offset % RecordFormat.Alignment == 0)
                    outcomes.Add(HealsOrRefuses(disk => Truncate(disk, name, offset), $"{name} truncated at {offset}"));
            }
        }

        output.WriteLine($"{outcomes.Count(healed => healed)} healed, {outcomes.Count(healed => !healed)} refused");
        outcomes.Distinct().Count().ShouldBe(2);
    }

    [Fact]
    public void Damage_to_any_record_or_header_of_a_running_store_is_removed()
    {
        foreach (string name in _log.Disk.List().Where(name => LogFileName.TryParse(name, out _)))
        {
            for (int offset = 0; offset < _log.Disk.Content(name).Length; offset += 7)
            {
                var driver = new StoreDriver(_log.Disk.Restart(Survival.All));
                driver.Disk.Flip(name, offset);
                _log.Heal(driver);
                _log.CheckReopened(driver.Disk, $"{name} flipped at {offset}");
            }
        }
    }

    [Fact]
    public void Files_that_cannot_be_read_at_all_are_replaced()
    {
        var driver = new StoreDriver(_log.Disk.Restart(Survival.All));
        driver.Disk.Unreadable.UnionWith([driver.Disk.Open(Sealed), driver.Disk.Open("segment-0000000004.log")]);
        _log.Heal(driver);
        driver.Disk.List().ShouldNotContain(Sealed);
        _log.CheckReopened(driver.Disk, "unreadable");
    }

    [Fact]
    public void A_bad_sector_at_the_opening_counts_as_damage() =>
        HealsOrRefuses(disk => disk.Unreadable.Add(disk.Open(Sealed)), "unreadable").ShouldBeFalse();

    [Fact]
    public void The_power_may_fail_in_every_call_of_a_repair()
    {
        int calls = 0;
        for (bool isOver = false; !isOver; calls++)
        {
            var driver = new StoreDriver(_log.Disk.Restart(Survival.All));
            for (int offset = SegmentHeader.Bytes; offset < InLiveRecord; offset += 16)
                driver.Disk.Flip(Sealed, offset);
            driver.Disk.CallsUntilPowerCut = calls + 1;
            Exception? cut = Record.Exception(() => _log.Heal(driver));
            isOver = cut?.ShouldBeOfType<PowerCutException>() is null;

            var reopened = new StoreDriver(driver.Disk.Restart(Survival.AnyPieces, new RandomSource((ulong)calls)));
            _log.Heal(reopened);
            _log.CheckReopened(reopened.Disk, $"call {calls}");
        }

        calls.ShouldBeGreaterThan(10);
    }

    [Fact]
    public void A_file_stays_while_a_key_in_it_is_not_healed_and_is_reported_once()
    {
        var places = new List<string>();
        var driver = new StoreDriver(_log.Disk.Restart(Survival.All), StoreDriver.Options() with { FoundDamage = places.Add });
        driver.Disk.Flip(Sealed, InLiveRecord);
        driver.Store.StartScrub();
        while (driver.Store.Status.Segments < 8)
            driver.Write("garbage", new byte[500]);
        driver.Compact();

        driver.Read(driver.Damaged.ShouldHaveSingleItem().Key).Outcome.ShouldBe(StoreOutcome.Corrupt);
        places.ShouldHaveSingleItem().ShouldMatch($"{Sealed}, offset [0-9]+, key hash");
        driver.Disk.List().ShouldContain(Sealed);
        driver.Disk.List().ShouldNotContain("segment-0000000005.log", "the other files are compacted");
        driver.Store.Status.Scrub!.DamagedFiles.ShouldBe(1);
        driver.Store.Status.Compaction!.State.ShouldStartWith("waits until the other owners");
    }

    [Fact]
    public void Scrubs_run_on_schedule()
    {
        StoreOptions options = StoreDriver.Options();
        var driver = new StoreDriver(_log.Disk.Restart(Survival.All), options);
        foreach (var (pause, scrubs) in new[] { (TimeSpan.Zero, 0), (options.ScrubDelay, 1), (options.ScrubDelay, 1), (options.ScrubInterval, 2) })
        {
            driver.Time.Advance(pause);
            driver.Compact();
            driver.Store.Status.Scrub.ShouldBe(new ScrubStatus(scrubs, DamagedFiles: 0));
        }
    }

    private bool HealsOrRefuses(Action<FakeDisk> damage, string when)
    {
        FakeDisk disk = _log.Disk.Restart(Survival.All);
        damage(disk);
        StoreDriver driver;
        try
        {
            driver = new StoreDriver(disk);
        }
        catch (StoreOpenException refused)
        {
            refused.Damage.ShouldNotBeNull(when);
            refused.Message.ShouldContain("--repair-damaged", Case.Sensitive, when);
            return false;
        }

        _log.Check(driver, when, mayBeDamaged: true);
        _log.Heal(driver);
        _log.CheckReopened(disk, when);
        return true;
    }

    private static void Truncate(FakeDisk disk, string name, int length) => WholeFile.Replace(disk, name, disk.Content(name).AsSpan(0, length));
}
