using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests;

/// <summary>Which batches one commit takes. The limits follow from 64 KiB of pending bytes: 256 B make a batch large, 4 KiB a commit.</summary>
public sealed class CommitQueueTests : IDisposable
{
    private readonly StoreDriver _driver = new(new FakeDisk(), StoreDriver.Options() with { PendingBytesMax = 64 << 10 }, loops: 1);

    public void Dispose() => _driver.Dispose();

    [Fact]
    public void A_small_write_is_durable_before_the_large_ones_that_came_first()
    {
        for (int i = 0; i < 20; i++)
            StageTurn($"large-{i}", 1000);
        StageTurn("small", 10);

        CommitOnce();

        _driver.Value("small").ShouldNotBeNull();
        int large = Enumerable.Range(0, 20).Count(i => _driver.Value($"large-{i}") is not null);
        large.ShouldBe(4);
        _driver.Commit();
        _driver.Value("large-19").ShouldNotBeNull();
    }

    [Fact]
    public void A_write_above_the_limit_waits_only_for_a_queue_that_is_more_than_half_full()
    {
        var queue = new CommitQueue(bytesMax: 1000);

        (queue.TryReserve(500), queue.TryReserve(2000), queue.TryReserve(1)).ShouldBe((true, true, false));
        queue.Release(2000);
        (queue.TryReserve(1), queue.TryReserve(2000), queue.TryReserve(499)).ShouldBe((true, false, true));
    }

    [Fact]
    public void Writes_of_one_key_keep_their_order()
    {
        for (int i = 0; i < 20; i++)
            StageTurn($"large-{i}", 1000);
        StageTurn("large-19", 10);
        _driver.StageRemoval("large-18");
        _driver.EndTurn();

        _driver.Commit();

        _driver.Value("large-19")!.Length.ShouldBe(10);
        _driver.Value("large-18").ShouldBeNull();
    }

    [Fact]
    public void Closing_commits_all_large_batches()
    {
        for (int i = 0; i < 20; i++)
            StageTurn($"large-{i}", 1000);
        _driver.Store.Dispose();
        using var reopened = new StoreDriver(_driver.Disk, loops: 1);
        reopened.Value("large-19").ShouldNotBeNull();
    }

    private void StageTurn(string key, int bytes)
    {
        _driver.Stage(key, new byte[bytes]);
        _driver.EndTurn();
    }

    private void CommitOnce()
    {
        _driver.Store.WriteQueued().ShouldBeTrue();
        _driver.Store.FinishWritten();
        _driver.Complete();
    }
}
