using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Tests.Faults;

/// <summary>A small directory with every kind of file and of record that a node writes, and the values that it must have.</summary>
internal sealed class MixedLog
{
    private readonly Dictionary<(string Key, StoreSpace Space), byte[]?> _values = [];
    private readonly Dictionary<string, byte[]> _facts = [];
    private readonly ulong _lastDot;

    public MixedLog()
    {
        using var driver = new StoreDriver(Disk);
        while (driver.Store.Status.Segments < 2)
            Set(driver, "overwritten", new byte[700], StoreSpace.Objects);
        driver.Compact();
        // Each segment is nearly all live, so it stays, and it removes records of the one before.
        for (int segment = 2; segment <= 4; segment++)
        {
            foreach (StoreSpace space in new[] { StoreSpace.Objects, StoreSpace.Hints, StoreSpace.Pages })
            {
                Set(driver, $"small-{segment}", [(byte)segment], space);
                Set(driver, $"small-{segment - 1}", null, space);
            }

            driver.WriteFact($"fact-{segment}", _facts[$"fact-{segment}"] = [(byte)segment]);
            driver.WriteFact($"fact-{segment - 1}", _facts[$"fact-{segment - 1}"] = []);
            for (int block = 0; block < 3; block++)
                _lastDot = driver.ReserveDots().First;
            for (int key = 0; segment < 4 && driver.Store.Status.Segments == segment; key++)
                Set(driver, $"key-{segment}-{key}", [.. Enumerable.Repeat((byte)key, 300)], StoreSpace.Objects);
        }

        driver.Compact();
        // The store leaves the names of its indexes to the system, which makes them durable within seconds.
        Disk.SyncDirectory();
    }

    public FakeDisk Disk { get; } = new();

    public static FakeDisk WithoutIndexes(FakeDisk disk)
    {
        foreach (string name in disk.List().Where(name => name.EndsWith(".index", StringComparison.Ordinal)))
            disk.Delete(name);
        return disk;
    }

    /// <summary>Scrubs, and writes the keys that the store reports again, as their replicas do.</summary>
    public void Heal(StoreDriver driver)
    {
        driver.Store.StartScrub();
        for (int round = 0; round == 0 || driver.Store.Status.Scrub!.DamagedFiles > 0; round++)
        {
            round.ShouldBeLessThan(40, "the damaged files are replaced");
            driver.Compact();
            foreach ((string key, StoreSpace space) in driver.Damaged)
                driver.Write(key, _values[(key, space)]!, space);
            driver.Damaged.Clear();
        }
    }

    public void Check(StoreDriver driver, string when, bool mayBeDamaged = false)
    {
        foreach (((string key, StoreSpace space), byte[]? value) in _values)
        {
            StoreReadResponse read = driver.Read(key, space);
            bool isRight = read.Outcome == StoreOutcome.Done ? read.Object.Span.SequenceEqual(value) : mayBeDamaged && value is not null;
            Assert.True(isRight, $"{key} of {space}, {when}");
        }

        foreach ((string name, byte[] value) in _facts)
            driver.Fact(name).ShouldBe(value, $"{name}, {when}");
    }

    /// <summary>Opens the directory from its records alone, after a power failure.</summary>
    public void CheckReopened(FakeDisk disk, string when)
    {
        using var reopened = new StoreDriver(WithoutIndexes(disk.Restart(Survival.Nothing)));
        Check(reopened, when);
        reopened.ReserveDots().First.ShouldBeGreaterThan(_lastDot, when);
    }

    private void Set(StoreDriver driver, string key, byte[]? value, StoreSpace space)
    {
        _values[(key, space)] = value;
        (value is null ? driver.Remove(key, space) : driver.Write(key, value, space)).ShouldBe(StoreOutcome.Done);
    }
}
