using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Tests.Faults;
using static AkkaKv.Storage.Tests.Encryption.EncryptedLog;

namespace AkkaKv.Storage.Tests.Encryption;

public class KeyRotationTests
{
    [Fact]
    public void A_new_key_replaces_the_old_one_in_all_files_while_clients_write()
    {
        var log = new EncryptedLog(Old);
        StoreDriver driver = log.Filled();
        HasTraceOf(driver.Disk, Old).ShouldBeTrue();
        log.Keys = [New, Old];
        for (int step = 0; step < 200; step++)
        {
            driver.CompactionStep();
            log.Write(driver, 1);
            log.Check(driver, $"step {step}");
        }

        driver.Compact();
        log.CheckRotated(driver);
        log.Progress.ShouldContain(line => line.Contains($"left to rewrite (from: {Old})"));
        log.Progress[^1].ShouldStartWith($"All values are encrypted with key {New}.");
        log.Failures.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false, Survival.Nothing)]
    [InlineData(false, Survival.AnyPieces)]
    [InlineData(false, Survival.All)]
    [InlineData(true, Survival.Nothing)]
    [InlineData(true, Survival.AnyPieces)]
    [InlineData(true, Survival.All)]
    [Trait(Tier.Name, Tier.Full)]
    public void A_node_may_crash_in_every_call_of_a_rotation(bool isPlain, Survival survival)
    {
        var log = new EncryptedLog(isPlain ? [] : [Old]);
        FakeDisk disk = log.Filled().Disk;
        log.Keys = [New, Old];
        int calls = 0;
        for (bool isOver = false; !isOver;)
        {
            FakeDisk copy = disk.Restart(Survival.All);
            copy.CallsUntilPowerCut = ++calls;
            var acknowledged = new List<int>();
            isOver = Record.Exception(() => RotateWhileWriting(log.Open(copy), acknowledged))?.ShouldBeOfType<PowerCutException>() is null;
            StoreDriver reopened = log.Open(copy.Restart(survival, new RandomSource((ulong)calls)));
            log.Check(reopened, $"call {calls}");
            reopened.Compact();
            log.CheckRotated(reopened, $"call {calls}");
            acknowledged.TrueForAll(i => reopened.Value("during-" + i).AsSpan().SequenceEqual(Secret(i))).ShouldBeTrue($"call {calls}");
        }

        calls.ShouldBeGreaterThan(50);
    }

    [Fact]
    public void The_disk_may_fail_in_every_call_of_a_rotation()
    {
        var log = new EncryptedLog(Old);
        FakeDisk disk = log.Filled().Disk;
        log.Keys = [New, Old];
        int calls = 0;
        for (bool hasFailed = true; hasFailed; calls++)
        {
            StoreDriver driver = log.Open(disk.Restart(Survival.All));
            int callsLeft = calls;
            driver.Disk.OnChange = () =>
            {
                if (callsLeft-- == 0)
                    throw new IOException("injected");
            };
            driver.Compact();
            driver.Compact();
            hasFailed = callsLeft < 0;
            log.Check(driver, $"call {calls}");
            if (driver.Store.Status.Compaction!.State.StartsWith("stopped", StringComparison.Ordinal))
                driver = log.Open(driver.Disk.Restart(Survival.Nothing));
            driver.Disk.OnChange = null;
            driver.Compact();
            log.CheckRotated(driver, $"call {calls}");
        }

        calls.ShouldBeGreaterThan(50);
    }

    [Fact]
    public void The_current_key_may_change_back_at_every_step()
    {
        var log = new EncryptedLog(New);
        FakeDisk disk = log.Filled().Disk;
        for (int steps = 1; steps < 100; steps++)
        {
            log.Keys = [Old, New];
            StoreDriver driver = log.Open(disk.Restart(Survival.All));
            for (int step = 0; step < steps; step++)
                driver.CompactionStep();
            driver.Write("during", Secret(0));
            log.Keys = [New, Old];
            driver.Compact();
            log.CheckRotated(driver, $"step {steps}");
        }
    }

    [Theory]
    [InlineData(false, "which keys lacks")]
    [InlineData(true, "malformed")]
    public void A_bad_key_file_is_reported_once_and_loses_nothing(bool isMalformed, string message)
    {
        var log = new EncryptedLog(Old);
        StoreDriver driver = log.Filled();
        log.Keys = isMalformed ? [] : [New];
        driver.Compact();
        log.Write(driver, 10);
        log.Check(driver);
        log.Failures.ShouldHaveSingleItem().ShouldContain(message);
        driver.Store.Status.Encryption!.Fault.ShouldBe(log.Failures[0]);
        HasTraceOf(driver.Disk, New).ShouldBeFalse();

        log.Keys = [New, Old];
        driver.Compact();
        log.CheckRotated(driver);
    }

    [Fact]
    public void A_backup_delays_a_rotation_and_needs_both_keys()
    {
        var log = new EncryptedLog(Old);
        StoreDriver driver = log.Filled();
        log.Keys = [New, Old];
        driver.CompactionStep();
        log.Write(driver, 3);
        StoreCheckpoint checkpoint = null!;
        driver.Store.TryBeginCheckpoint(made => checkpoint = made);
        driver.Commit();
        driver.Compact();
        driver.Store.Status.Encryption!.BytesLeft.ShouldBePositive();
        Should.Throw<StoreOpenException>(() => new EncryptedLog(New).Open(driver.Disk.Restart(Survival.All)));

        var copy = new FakeDisk();
        foreach ((string name, long bytes, _) in checkpoint.Files())
            copy.Create(name).WriteAt(0, [.. checkpoint.Read(name, 0, (int)bytes)!.Concat(new byte[bytes]).Take((int)bytes)]);
        Should.Throw<EncryptionKeyException>(() => StoppedStore.Open(copy, RingOf(Old)));
        Should.Throw<EncryptionKeyException>(() => StoppedStore.Open(copy, RingOf(New)));
        using (StoppedStore store = StoppedStore.Open(copy, RingOf(Old, New)))
            store.Check().Damage.ShouldBeEmpty();
        checkpoint.Dispose();
        driver.Compact();
        log.CheckRotated(driver);
    }

    [Fact]
    public void On_a_full_disk_the_encryption_waits_until_deletes_have_made_space()
    {
        const long Capacity = 16 * 4096;
        var plain = new StoreDriver(new FakeDisk { CapacityBytes = Capacity });
        int keys = plain.Fill();
        plain.Dispose();
        var log = new EncryptedLog(New);
        StoreDriver driver = log.Open(plain.Disk);
        driver.Compact();
        driver.Store.Status.Encryption!.OlderKeys.ShouldBe(["plain"]);
        log.Progress[^1].ShouldContain("waits for disk space");
        for (int i = 20; i < keys; i++)
        {
            driver.Remove("key-" + i).ShouldBe(StoreOutcome.Done);
            driver.Compact();
            driver.Rest();
        }

        log.CheckRotated(driver);
        driver.Value("key-0").ShouldBe(new byte[100]);
    }

    [Fact]
    public void The_first_encryption_pauses_before_the_node_would_refuse_writes()
    {
        var log = new EncryptedLog(New);
        StoreDriver driver = log.Open(PlainTinyValues());
        driver.Disk.CapacityBytes = driver.Disk.UsedBytes + (6 * 4096);
        driver.Compact();
        driver.Write("first", [1]).ShouldBe(StoreOutcome.Done);
        driver.Write("second", [1]).ShouldBe(StoreOutcome.Done);
        driver.Time.Advance(TimeSpan.FromMinutes(1));
        driver.Compact();
        log.Progress[^1].ShouldContain("must still accept writes");

        driver.Disk.CapacityBytes = long.MaxValue;
        driver.Compact();
        log.CheckRotated(driver);
    }

    [Fact]
    public void A_full_disk_keeps_the_space_to_compact_an_enlarged_file()
    {
        StoreDriver driver = new EncryptedLog(New).Open(PlainTinyValues());
        driver.Compact();
        int largest = driver.Disk.List().Max(name => driver.Disk.Content(name).Length);
        largest.ShouldBeGreaterThan(6000);
        driver.Disk.CapacityBytes = driver.Disk.UsedBytes + (6 * 4096);
        driver.Fill();
        int removed = 0;
        while (driver.Remove("tiny-" + removed) == StoreOutcome.Done)
            removed++;
        driver.Disk.FreeBytes.ShouldBeGreaterThanOrEqualTo(largest);
    }

    [Fact]
    public void The_key_file_is_still_checked_after_a_write_has_failed()
    {
        var log = new EncryptedLog(Old);
        StoreDriver driver = log.Filled();
        driver.Disk.FailSyncs = true;
        driver.Write("key", [1]).ShouldNotBe(StoreOutcome.Done);
        log.Keys = [New];
        driver.Compact();
        driver.Store.Status.Compaction!.State.ShouldStartWith("stopped");
        log.Failures.ShouldHaveSingleItem().ShouldContain("which keys lacks");

        log.Keys = [New, Old];
        driver.Compact();
        EncryptionStatus status = driver.Store.Status.Encryption!;
        (status.CurrentKey, status.Fault).ShouldBe((Old.ToString(), null));
    }

    private static FakeDisk PlainTinyValues()
    {
        using var plain = new StoreDriver(new FakeDisk());
        for (int i = 0; i < 1000; i++)
            plain.Stage("tiny-" + i, new byte[10]);
        plain.Commit();
        plain.Compact();
        return plain.Disk;
    }

    private static void RotateWhileWriting(StoreDriver driver, List<int> acknowledged)
    {
        for (int i = 0; i < 5; i++)
        {
            driver.Write("during-" + i, Secret(i)).ShouldBe(StoreOutcome.Done);
            acknowledged.Add(i);
            driver.CompactionStep();
        }

        driver.Compact();
        driver.Store.Status.Encryption!.OlderKeys.ShouldBeEmpty();
    }
}
