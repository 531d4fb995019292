using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Testing;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>The availability of a journal with its real sizes.</summary>
[Trait(Tier.Name, Tier.Full)]
[Collection(nameof(AccountsTests))]
public sealed class ClusterTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string Event = new('x', 100);
    private static readonly LayoutOptions Real = new();

    private readonly JournalRig _rig = new();

    [Fact]
    public async Task Most_actors_recover_and_append_without_any_two_of_nine_nodes()
    {
        const int Actors = 100;
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 9, Settings = { ["Cluster:Partitions"] = "256" } });
        var clock = new LeapingClock();
        using var rig = new JournalRig (Timeout.InfiniteTimeSpan) { Clock = clock };
        JournalStore running = rig.Open(store.Client, Real);
        await Task.WhenAll(Enumerable.Range(0, 2 * Actors).Select(async id =>
        {
            await running.AppendAsync(Append($"{id}", 1, 50, Event, "t"));
            await SnapshotsOf(store.Client).SaveAsync($"{id}", 1, 0, PayloadOf("state"), default);
        }));
        await SettleAsync(running);
        var highest = new ConcurrentDictionary<string, long>();
        Task[] appends = [.. Enumerable.Repeat(Task.CompletedTask, Actors)];

        foreach (TestNode[] pair in store.Nodes.SelectMany((one, index) => store.Nodes.Take(index).Select(other => new[] { one, other })))
        {
            await store.CutAsync(pair[0]);
            await store.CutAsync(pair[1]);
            await store.CutAsync([.. store.Nodes.Except(pair)]);

            // A process starts during the outage, when its predecessor has expired. It recovers all actors, and continues half of them.
            clock.Leap();
            using var started = new JournalRig { Clock = clock };
            using var ended = new CancellationTokenSource();
            JournalStore journal = started.Open(store.Client, Real);
            appends = [.. appends.Select((earlier, id) => AppendAsync(earlier, $"{Actors + id}"))];
            Task[] recoveries = [.. Enumerable.Range(0, 2 * Actors).Select(id => RecoverAsync(journal, $"{id}", ended.Token))];
            Task[] writes = [.. appends, .. recoveries.Take(Actors).Select((recovery, id) => ContinueAsync(journal, recovery, $"{id}"))];
            await Wait.UntilAsync($"most work without {pair[0].Name} and {pair[1].Name}", () => Math.Min(Done(writes), Done(recoveries)) > Actors);
            output.WriteLine($"{pair[0].Name} {pair[1].Name}: at least {Done(writes)} appends and {Done(recoveries)} recoveries");
            await ended.CancelAsync();
        }

        await store.HealAsync();
        await Task.WhenAll(appends).WaitAsync(Wait.Long);
        (await ReadAsync(running, "tags/t")).Count(text => text.StartsWith($"{Actors} ", StringComparison.Ordinal)).ShouldBe(50 + 36);

        async Task AppendAsync(Task earlier, string id)
        {
            await earlier;
            long next = highest.AddOrUpdate(id, 51, static (_, last) => last + 1);
            (await running.AppendAsync(Append(id, next, 1, Event, "t"))).ShouldBeTrue();
        }

        async Task RecoverAsync(JournalStore journal, string id, CancellationToken ended)
        {
            (await SnapshotsOf(store.Client).LoadAsync(id, _ => true, ended)).ShouldNotBeNull();
            (await ReadAsync(journal, $"events/{id}")).Length.ShouldBeGreaterThanOrEqualTo(50);
        }

        static async Task ContinueAsync(JournalStore journal, Task recovery, string id)
        {
            await recovery;
            await FillAsync(journal, id, 1, Event, "t");
        }

        static int Done(Task[] actors) => actors.Count(actor => actor.IsCompletedSuccessfully);

        static SnapshotStorage SnapshotsOf(IStrongStore client) => new(new JournalBucket(client, Bucket, TimeProvider.System, _ => { }));
    }

    [Theory]
    [InlineData(64 << 10)]
    [InlineData(4 << 20)]
    public async Task A_full_store_deletes_events_from_pages_and_from_logs_and_then_takes_new_ones(int checkpointBytes)
    {
        await using TestStore store = await TestStore.StartAsync(
            new() { Deadline = TimeSpan.FromMilliseconds(100), Settings = { ["Store:Kind"] = "memory", ["Store:MemoryBytesMax"] = $"{8 << 20}" } });
        LayoutOptions options = Real with { CheckpointBytes = checkpointBytes, IdleTime = TimeSpan.FromSeconds(1) };
        (JournalStore journal, string text, int stored) = (_rig.Open(store.Client, options), new string('x', 20_000), 0);
        Exception? full;
        while ((full = await Record.ExceptionAsync(() => FillAsync(journal, $"{stored % 20}", 1, text))) is null)
            stored++;
        full.Message.ShouldContain("nearly full");

        JournalStore restarted = _rig.Open(store.Client, options);
        for (int id = 0; id < 20; id++)
            await restarted.DeleteAsync($"events/{id}", (stored / 20) - 2);

        for (int id = 0; id < 100; id++)
            await Wait.UntilAsync("there is space", async () => await Record.ExceptionAsync(() => FillAsync(restarted, $"{id % 20}", 1, text)) is null);
        (await ReadAsync(restarted, "events/19")).Length.ShouldBe(7);
    }

    [Fact]
    public async Task A_recovery_fails_at_once_while_its_partition_is_known_to_be_down()
    {
        bool isDown = true;
        JournalStore journal = _rig.Open(step => Task.FromResult(isDown && KeyOf(step) == "events/a" ? Unknown : _rig.Store.Run(step)));

        await Wait.UntilAsync("the recovery does not wait", async () =>
        {
            await FillAsync(journal, "b", 1);
            return journal.HeadAsync("events/a", default).Exception?.InnerException is AkkaKvException;
        });

        isDown = false;
        await Wait.UntilAsync("it recovers", async () => await Record.ExceptionAsync(() => FillAsync(journal, "a", 1)) is null);
    }

    public void Dispose() => _rig.Dispose();

    private sealed class LeapingClock : TimeProvider
    {
        private int _minutes;

        public void Leap() => Interlocked.Add(ref _minutes, 2);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddMinutes(Volatile.Read(ref _minutes));
    }
}
