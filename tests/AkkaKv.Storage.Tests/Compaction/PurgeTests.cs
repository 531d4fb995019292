using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

public class PurgeTests
{
    private const int ColdKeys = 60;

    [Fact]
    public void Superseded_records_leave_files_with_little_garbage_and_so_do_the_names_of_removed_keys()
    {
        using StoreDriver driver = Marked();
        driver.Compact();
        Found(driver.Disk).ShouldBe(["MARK-old", "MARK-hint", "MARK-name", "MARK-active"]);

        StorePurge purge = driver.Store.BeginPurge();
        driver.Compact();

        purge.Progress.IsFinished.ShouldBeTrue();
        Found(driver.Disk.Restart(Survival.Nothing)).ShouldBeEmpty();
        using var reopened = new StoreDriver(driver.Disk.Restart(Survival.Nothing));
        Check(reopened);
        reopened.Store.Status.PurgedAtMillis.ShouldBe(driver.Store.Status.PurgedAtMillis);
        reopened.Store.Status.PurgedAtMillis.ShouldBePositive();
    }

    [Fact]
    public void A_file_without_garbage_is_not_written_again()
    {
        using var driver = new StoreDriver(new FakeDisk());
        for (int key = 0; key < ColdKeys; key++)
            driver.Write($"cold-{key}", new byte[150]);

        StorePurge purge = driver.Store.BeginPurge();
        driver.Compact();

        purge.Progress.IsFinished.ShouldBeTrue();
        driver.Disk.List().ShouldContain("segment-0000000001.log");
    }

    [Theory]
    [InlineData("index.new")]
    [InlineData("compacted.new")]
    [InlineData("trash.new")]
    [InlineData("segment-0000000099.index")]
    public void A_file_that_a_failure_has_left_is_deleted(string name)
    {
        using var driver = new StoreDriver(new FakeDisk(), StoreDriver.Options() with { Compacts = false });
        driver.Write("cold", [1]);
        StorePurge purge = driver.Store.BeginPurge();

        while (!purge.Progress.IsFinished)
        {
            if (!driver.Disk.List().Contains(name, StringComparer.Ordinal))
                driver.Disk.Create(name).WriteAt(0, "MARK-name"u8);
            driver.CompactionStep();
        }

        Found(driver.Disk).ShouldBeEmpty();
    }

    [Fact]
    public void A_purge_waits_for_a_backup_and_says_so()
    {
        using StoreDriver driver = Marked();
        StoreCheckpoint? checkpoint = null;
        driver.Store.TryBeginCheckpoint(made => checkpoint = made);
        driver.Commit();

        StorePurge purge = driver.Store.BeginPurge();
        driver.Compact();
        purge.Progress.Obstacle.ShouldNotBeNull().ShouldContain("A backup");
        checkpoint!.Dispose();
        driver.Compact();

        purge.Progress.IsFinished.ShouldBeTrue();
        Found(driver.Disk).ShouldBeEmpty();
    }

    [Fact]
    public void A_power_failure_at_any_step_of_a_purge_brings_no_key_back_and_the_next_purge_completes_it()
    {
        int cuts = 0;
        for (StorePurge? purge = null; purge?.Progress.IsFinished is not true;)
        {
            StoreDriver driver = Marked();
            driver.Disk.CallsUntilPowerCut = ++cuts;
            purge = driver.Store.BeginPurge();
            Record.Exception(driver.Compact)?.ShouldBeOfType<PowerCutException>();
            using var reopened = new StoreDriver(driver.Disk.Restart(Survival.AnyPieces, new RandomSource((ulong)cuts)));
            Check(reopened);

            reopened.Store.BeginPurge();
            reopened.Compact();
            Found(reopened.Disk).ShouldBeEmpty($"seed {cuts}");
            Check(reopened);
        }

        cuts.ShouldBeGreaterThan(20);
    }

    [Fact]
    public void A_memory_store_is_purged_by_each_of_its_loops()
    {
        using var store = new MemoryStore(StoreDriver.Options(), loops: 2, static hash => (int)(hash % 2));
        (var posted, var asked) = (new Queue<StoreCompletion>(), new HashSet<int>());
        IStorePort[] ports = [store.OpenPort(0, posted.Enqueue), store.OpenPort(1, posted.Enqueue)];

        StorePurge purge = store.BeginPurge();
        for (; posted.TryDequeue(out StoreCompletion? work); asked.Add(work.Loop))
            ports[work.Loop].Complete(work, static (_, _) => { });

        (purge.Progress.IsFinished, asked.Count).ShouldBe((true, 2));
    }

    // Each marked record is small, and lies among many live ones.
    private static StoreDriver Marked()
    {
        var driver = new StoreDriver(new FakeDisk());
        driver.Write("changed", "MARK-old"u8.ToArray());
        driver.Write("hinted", "MARK-hint"u8.ToArray(), StoreSpace.Hints);
        driver.Write("MARK-name", [1]);
        WriteCold(0, ColdKeys / 2);
        driver.WriteFact("gone", 1);
        WriteCold(ColdKeys / 2, ColdKeys);
        driver.Write("changed", "MARK-active"u8.ToArray());
        driver.Write("changed", [2]);
        driver.Remove("hinted", StoreSpace.Hints);
        driver.Remove("MARK-name");
        driver.WriteFact("gone");
        return driver;

        void WriteCold(int first, int end)
        {
            for (int key = first; key < end; key++)
                driver.Write($"cold-{key}", new byte[150]);
        }
    }

    private static void Check(StoreDriver driver)
    {
        driver.Value("changed").ShouldBe([2]);
        driver.Fact("gone").ShouldBeEmpty();
        (driver.Store.Status.Keys, driver.Store.Status.HintKeys).ShouldBe((ColdKeys + 1, 0));
    }

    private static string[] Found(FakeDisk disk) => Array.FindAll(
        ["MARK-old", "MARK-hint", "MARK-name", "MARK-active"],
        mark => disk.List().Any(name => disk.Content(name).AsSpan().IndexOf(Encoding.ASCII.GetBytes(mark)) >= 0));
}
