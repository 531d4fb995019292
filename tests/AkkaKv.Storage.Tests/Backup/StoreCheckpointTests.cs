using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Backup;

public class StoreCheckpointTests
{
    private readonly MixedLog _log = new();

    [Theory]
    [InlineData(Durability.Always)]
    [InlineData(Durability.None)]
    public void A_checkpoint_has_what_was_acknowledged_before_it_and_keeps_its_files_until_it_is_closed(Durability durability)
    {
        var driver = new StoreDriver(_log.Disk, StoreDriver.Options() with { Durability = durability });
        driver.Write("last", [1]);
        using StoreCheckpoint checkpoint = Checkpoint(driver);
        for (int round = 0; round < 10; round++)
        {
            foreach (string key in driver.Keys(0).Concat(driver.Keys(1)))
                driver.Write(key, new byte[100]);
        }

        driver.Compact();
        driver.Disk.List().ShouldContain("segment-0000000004.log");

        FakeDisk copy = CopyOf(checkpoint);
        copy.Delete(StoreCheckpoint.MarkerName);
        using var opened = new StoreDriver(copy);
        _log.Check(opened, "in the copy");
        opened.Value("last").ShouldBe([1]);

        checkpoint.Dispose();
        driver.Compact();
        driver.Disk.List().ShouldNotContain("segment-0000000004.log");
    }

    [Fact]
    public void No_node_starts_in_a_backup()
    {
        using StoreCheckpoint checkpoint = Checkpoint(new StoreDriver(_log.Disk));
        StoreOpenException refused = Should.Throw<StoreOpenException>(() => new StoreDriver(CopyOf(checkpoint)));
        refused.Message.ShouldContain("akkakv restore");
        refused.Damage.ShouldBeNull("a backup must not be set aside");
    }

    [Fact]
    public void Only_files_that_are_complete_in_a_checkpoint_have_a_tag()
    {
        var driver = new StoreDriver(_log.Disk);
        using StoreCheckpoint first = Checkpoint(driver);
        for (int key = 0; driver.Store.Status.Segments < 5; key++)
            driver.Write($"later-{key}", new byte[300]);
        driver.Compact();
        using StoreCheckpoint second = Checkpoint(driver);

        var tagged = first.Files().Where(file => file.Tag is not null).ToList();
        tagged.Select(file => file.Tag).Distinct().Count().ShouldBe(3);
        tagged.ShouldBeSubsetOf(second.Files());
        first.Read("segment-0000000005.log", 0, 100).ShouldBeNull();
        first.Read("../manifest", 0, 100).ShouldBeNull();
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1000, false)]
    public void A_pause_holds_writes_until_its_end_and_for_less_than_a_second(int millis, bool lasts)
    {
        var driver = new StoreDriver(_log.Disk);
        StoreCheckpoint? checkpoint = null;
        driver.Store.TryBeginCheckpoint(made => (checkpoint = made).PauseWrites());
        driver.Commit();
        ulong write = driver.Stage("later", [1]);

        driver.Time.Advance(TimeSpan.FromMilliseconds(millis));
        driver.Commit();

        driver.Answers.ContainsKey(write).ShouldBe(!lasts);
        checkpoint!.ResumeWrites().ShouldBe(lasts);
        driver.Commit();
        driver.Value("later").ShouldBe([1]);
    }

    [Fact]
    public void A_copy_with_a_damaged_last_record_is_refused()
    {
        var driver = new StoreDriver(_log.Disk);
        driver.Write("last", [1]);
        using StoreCheckpoint checkpoint = Checkpoint(driver);
        (FakeDisk disk, string last) = (CopyOf(checkpoint), checkpoint.Files().Last().Name);
        new StoreCopy(disk, keys: null).Dispose();

        using (IStoreFile file = disk.Open(last))
            file.WriteAt(checkpoint.Read(last, 0, int.MaxValue).AsSpan().LastIndexOf("last"u8), [0]);

        Should.Throw<StoreOpenException>(() => new StoreCopy(disk, keys: null)).Message.ShouldContain(last);
    }

    private static StoreCheckpoint Checkpoint(StoreDriver driver)
    {
        StoreCheckpoint? checkpoint = null;
        driver.Store.TryBeginCheckpoint(made => checkpoint = made).ShouldBeTrue();
        driver.Commit();
        return checkpoint.ShouldNotBeNull();
    }

    internal static FakeDisk CopyOf(StoreCheckpoint checkpoint)
    {
        var disk = new FakeDisk();
        foreach ((string name, long bytes, _) in checkpoint.Files())
        {
            byte[] content = checkpoint.Read(name, 0, int.MaxValue)!;
            Array.Resize(ref content, (int)bytes);
            WholeFile.Replace(disk, name, content);
        }

        return disk;
    }
}
