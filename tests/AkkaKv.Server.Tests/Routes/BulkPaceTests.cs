using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Services;

namespace AkkaKv.Server.Tests.Routes;

public sealed class BulkPaceTests
{
    [Fact]
    public async Task Large_batches_take_turns_and_delay_neither_their_caller_nor_a_small_batch()
    {
        using var finish = new ManualResetEventSlim();
        var pace = new BulkPace();
        int running = 0;
        Task<int>[] large = [.. Enumerable.Range(0, 200).Select(_ => pace.RunAsync(10_000, CountOthers, default).AsTask())];
        await Wait.UntilAsync("a batch has begun", () => Volatile.Read(ref running) > 0);

        (await pace.RunAsync(1, () => Volatile.Read(ref running), default)).ShouldBe(1);
        finish.Set();

        (await Task.WhenAll(large)).ShouldAllBe(others => others == 0);

        int CountOthers()
        {
            Interlocked.Increment(ref running);
            finish.Wait(Wait.Long);
            return Interlocked.Decrement(ref running);
        }
    }
}
