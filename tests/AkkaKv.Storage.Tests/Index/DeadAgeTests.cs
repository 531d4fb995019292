using AkkaKv.Core.Versions;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Index;

/// <summary>The age of a dead key is the time for which the processes of its directory have run since its write.</summary>
public sealed class DeadAgeTests
{
    private StoreDriver _driver = Open(new FakeDisk());

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Through_restarts_crashes_and_compactions_no_age_is_too_high_and_most_of_it_survives(int seed)
    {
        (var random, Dictionary<string, TimeSpan> ages) = (new Random(seed), []);
        for (int step = 0; step < 300; step++)
        {
            string key = $"key-{random.Next(step < 10 ? 5 : 0, step < 10 ? 10 : 5)}";
            Delete(key, step);
            ages[key] = TimeSpan.Zero;
            TimeSpan before = _driver.Time.GetElapsedTime(0);
            Run(TimeSpan.FromMinutes(random.Next(1, 90)));
            foreach (string each in ages.Keys.ToArray())
                ages[each] += _driver.Time.GetElapsedTime(before.Ticks);
            if (random.Next(10) == 0)
                Restart(crashes: random.Next(2) == 0);
            ages.ShouldAllBe(dead => AgeOf(dead.Key) <= dead.Value, $"seed {seed}, step {step}");
        }

        _driver.Store.BeginPurge();
        _driver.Compact();
        Restart(crashes: true);
        ages.Where(static dead => dead.Value.TotalDays > 3).ShouldNotBeEmpty();
        ages.Where(static dead => dead.Value.TotalDays > 3).ShouldAllBe(dead => AgeOf(dead.Key) > 0.85 * dead.Value, $"seed {seed}");
    }

    [Fact]
    public void A_key_ages_although_the_store_restarts_every_minute()
    {
        Delete("key", 0);
        for (int minute = 0; minute < 5; minute++)
        {
            Run(TimeSpan.FromSeconds(5));
            _driver.Time.Advance(TimeSpan.FromSeconds(52));
            Restart(crashes: false);
        }

        AgeOf("key").TotalSeconds.ShouldBeInRange(290, 300);
        Delete("key", 1);
        Restart(crashes: false);
        AgeOf("key").ShouldBe(TimeSpan.Zero);
    }

    [Fact]
    public void The_marks_are_bounded_and_a_store_without_dead_keys_writes_none()
    {
        _driver.Write("live", [1]);
        Run(TimeSpan.FromHours(1));
        long written = _driver.Store.Status.BytesWritten;
        Run(TimeSpan.FromHours(1));
        _driver.Store.Status.BytesWritten.ShouldBe(written);

        Delete("key", 0);
        List<long> seconds = [];
        for (int hour = 0; hour < 300; hour++)
        {
            _driver.Time.Advance(TimeSpan.FromHours(1));
            seconds.Add((long)_driver.Time.GetElapsedTime(0).TotalSeconds);
            while (_driver.CompactionStep())
            {
            }
        }

        seconds.Count(time => _driver.Store.TryReadFact(TimeMarks.NameOf(time), out _)).ShouldBe(256);
    }

    private static StoreDriver Open(FakeDisk disk) =>
        new(disk, StoreDriver.Options() with { SegmentBytes = 16 << 10, Backlog = new BacklogOptions { BufferKeys = 2 } });

    private void Delete(string key, int version)
    {
        _driver.Stage(key, SiblingSet.Empty.Put(VersionVector.Empty, new Dot(1, (ulong)version + 1), new ValueContent(default, null, 1, IsTombstone: true)));
        _driver.Commit();
    }

    private void Run(TimeSpan time)
    {
        _driver.Time.Advance(time);
        _driver.AskForDueKeys();
        _driver.Compact();
    }

    private void Restart(bool crashes)
    {
        if (!crashes)
            _driver.Dispose();
        _driver = Open(_driver.Disk.Restart(Survival.Nothing));
    }

    private TimeSpan AgeOf(string key) => _driver.ReaderOf(key).DeadOf(StoreDriver.Key(key))!.Value.Age;
}
