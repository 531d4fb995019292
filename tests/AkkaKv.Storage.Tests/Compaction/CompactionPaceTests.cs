using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

public sealed class CompactionPaceTests
{
    private const long MiB = 1 << 20;

    private readonly ManualTime _time = new();
    private readonly CompactionPace _pace;
    private WriterFigures _figures;

    public CompactionPaceTests() => _pace = new CompactionPace(_time, idleBytesPerSecond: MiB);

    [Theory]
    [InlineData(0, 32, true)]
    [InlineData(2, 32, false)]
    [InlineData(10, 80, false)]
    public void Compaction_is_faster_than_the_clients(long writtenMiB, long copiedMiB, bool isIdle)
    {
        PassSecond(writtenMiB * MiB, commitTicks: 10, isCompacting: true);

        (_pace.PauseAfter(copiedMiB * MiB), _pace.IsIdle).ShouldBe((TimeSpan.FromSeconds(1), isIdle));
    }

    [Fact]
    public void Slow_commits_slow_it_down_to_a_sixteenth_while_they_last()
    {
        PassSecond(MiB, commitTicks: 10, isCompacting: false);
        PassSecond(MiB, commitTicks: 20, isCompacting: true);
        _pace.IsSlowed.ShouldBeFalse();

        for (int second = 0; second < 10; second++)
            PassSecond(MiB, commitTicks: 21, isCompacting: true);
        _pace.PauseAfter(32 * MiB).ShouldBe(TimeSpan.FromSeconds(16));

        for (int second = 0; second < 10; second++)
            PassSecond(MiB, commitTicks: 10, isCompacting: true);
        _pace.PauseAfter(32 * MiB).ShouldBe(TimeSpan.FromSeconds(1));
    }

    [Theory]
    [InlineData(500, true)]
    [InlineData(1000, false)]
    public void It_returns_to_full_speed_a_second_after_the_last_slow_commit(int silentMillis, bool isSlowed)
    {
        PassSecond(MiB, commitTicks: 10, isCompacting: false);
        PassSecond(MiB, commitTicks: 100, isCompacting: true);

        _time.Advance(TimeSpan.FromMilliseconds(silentMillis));
        _pace.Observe(_figures, isCompacting: true);

        _pace.IsSlowed.ShouldBe(isSlowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_nearly_full_disk_removes_the_pauses_while_most_of_the_log_is_needed(bool isFull)
    {
        var driver = new StoreDriver(new FakeDisk { CapacityBytes = 100_000 });
        int keys = driver.Fill();
        driver.Disk.CapacityBytes *= isFull ? 1 : 10;
        driver.Rest();
        for (int key = 0; key < keys; key += 3)
            driver.Shrink($"key-{key}", [1]);
        int pauses = 0;

        for (int step = 0; step < 1000 && driver.Store.Status.Compaction!.Runs == 0; step++)
        {
            driver.Time.Advance(TimeSpan.FromSeconds(1));
            TimeSpan? pause = driver.Store.RunCompaction();
            pauses += pause > TimeSpan.Zero && driver.Store.Status.Compaction!.State.StartsWith("replaces", StringComparison.Ordinal) ? 1 : 0;
            driver.Commit();
        }

        (driver.Store.Status.Compaction!.Runs, pauses > 0).ShouldBe((1L, !isFull));
    }

    private void PassSecond(long bytes, long commitTicks, bool isCompacting)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        _figures = new WriterFigures(_figures.Bytes + bytes, _figures.Commits + 1, _figures.CommitTicks + commitTicks);
        _pace.Observe(_figures, isCompacting);
    }
}
