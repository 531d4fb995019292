using AkkaKv.Api;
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

    [Fact]
    public async Task The_next_snapshot_removes_the_parts_of_one_that_crashed_at_any_step()
    {
        var store = new FakeStore();
        var healthy = new SnapshotStorage(store.Connect());
        for (int steps = 0; steps < 10; steps++)
        {
            int left = steps;
            var crashing = new SnapshotStorage(store.Connect(
                step => Interlocked.Decrement(ref left) < 0 ? throw new IOException("Crashed.") : Task.FromResult(store.Run(step))));
            await Should.ThrowAsync<IOException>(() => crashing.SaveAsync("a", 1, 0, PayloadOf(new string('x', 600_000)), default));

            await healthy.SaveAsync("a", 1, 0, PayloadOf("small"), default);

            store.Keys.Count.ShouldBe(2);
        }
    }

    [Fact]
    public async Task An_upload_whose_parts_an_erasure_has_removed_is_not_published()
    {
        var store = new FakeStore();
        var erasing = new SnapshotStorage(store.Connect(step => step.Kind == StepKind.Delete && KeyOf(step) == "snapshots/a"
            ? throw new EndOfStreamException("The process has crashed.")
            : Task.FromResult(store.Run(step))));
        int swaps = 0;
        var saving = new SnapshotStorage(store.Connect(async step =>
        {
            // The second swap of the index publishes the upload.
            if (step.Kind == StepKind.Put && KeyOf(step) == "snapshots/a" && ++swaps == 2)
                await Should.ThrowAsync<EndOfStreamException>(() => erasing.EraseAsync("a", () => Task.FromResult(true), default));
            return store.Run(step);
        }));

        await Should.ThrowAsync<IOException>(() => saving.SaveAsync("a", 1, 0, PayloadOf("state"), default));

        (await saving.LoadAsync("a", _ => true, default)).ShouldBeNull();
    }

    private static Task SweepAsync(int first, int count, Func<int, Task> run) => Scheduler.Pool.ForEachAsync(
        Enumerable.Range(first, count),
        async seed => (await Record.ExceptionAsync(() => Task.Run(() => run(seed)).WaitAsync(Wait.Long))).ShouldBeNull($"seed {seed}"));
}
