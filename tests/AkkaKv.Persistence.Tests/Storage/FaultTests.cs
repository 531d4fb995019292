using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Storage;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Storage;

/// <summary>Snapshots of several parts on real threads. The simulation has only small ones.</summary>
public sealed class FaultTests
{
    [Fact]
    public Task A_snapshot_is_whole_and_no_older_than_the_last_acknowledged_one() => SweepAsync(1, 10, async seed =>
    {
        var store = new FakeStore();
        var network = new FaultyNetwork(store, seed);
        await Task.WhenAll(SaveAsync(), SaveAsync());

        async Task SaveAsync()
        {
            for (int number = 1, acknowledged = 0; number < 8; number++)
            {
                var crashing = new SnapshotStorage(store.Connect(network.Link(network.Next(30))));
                Payload saved = PayloadOf(new string((char)('a' + network.Next(26)), 300_000));
                Exception? failure = await Record.ExceptionAsync(() => crashing.SaveAsync("a", number, 0, saved, default));
                failure?.ShouldBeAssignableTo<IOException>();
                acknowledged = failure is null ? number : acknowledged;

                var loaded = await new SnapshotStorage(store.Connect(network.Link(int.MaxValue))).LoadAsync("a", _ => true, default);
                (loaded?.Info.SequenceNr ?? 0).ShouldBeGreaterThanOrEqualTo(acknowledged);
                if (loaded?.Payload.Data is { } data)
                    data.Span.Count(data[0]).ShouldBe(300_000);
            }
        }
    });

    private static Task SweepAsync(int first, int count, Func<int, Task> run) => Scheduler.Pool.ForEachAsync(
        Enumerable.Range(first, count),
        async seed => (await Record.ExceptionAsync(() => Task.Run(() => run(seed)).WaitAsync(Wait.Long))).ShouldBeNull($"seed {seed}"));
}
