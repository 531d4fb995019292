using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Testing;
using Xunit.Abstractions;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>The costs and the availability of a journal with its real sizes.</summary>
[Trait(Tier.Name, Tier.Full)]
[Collection(nameof(AccountsTests))]
public sealed class ClusterTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string Event = new('x', 100);
    private static readonly LayoutOptions Real = new();

    private readonly JournalRig _rig = new();
    private long _requests;
    private long _bytes;
    private long _written;

    [Fact]
    public async Task An_event_after_16_KB_of_history_costs_at_most_half_more_than_a_first_one()
    {
        JournalStore journal = _rig.Open(Counting(new Link(step => Task.FromResult(_rig.Store.Run(step)))), Real);
        long young = await CostAsync(1, 1);
        await CostAsync(2, 160);

        // Some stay in the head, and some fill a chunk.
        long[] old = [await CostAsync(162, 1), await CostAsync(163, 1), await CostAsync(164, 1)];

        output.WriteLine($"bytes for an event: new {young}, old {string.Join(' ', old)}");
        old.Max().ShouldBeLessThanOrEqualTo(young * 3 / 2);

        async Task<long> CostAsync(long first, int count)
        {
            _written = 0;
            await Task.WhenAll(Enumerable.Range(0, 2000).Select(id => journal.AppendAsync(Append($"{id}", first, count, Event))));
            await SettleAsync(journal);
            return _written / 2000;
        }
    }

    [Fact]
    public async Task Six_writing_processes_need_at_most_half_more_requests_and_bytes_than_one_for_the_same_actors()
    {
        (long Requests, long Bytes) one = await CostAsync(1), six = await CostAsync(6);

        output.WriteLine($"requests and bytes for 36,000 events: one {one}, six {six}");
        six.Requests.ShouldBeLessThanOrEqualTo(one.Requests * 3 / 2);
        six.Bytes.ShouldBeLessThanOrEqualTo(one.Bytes * 3 / 2);

        async Task<(long, long)> CostAsync(int count)
        {
            await using TestStore store = await TestStore.StartAsync();
            using var rig = new JournalRig();
            JournalStore[] all = [.. Enumerable.Range(0, count).Select(index => rig.Open(Counting(store.Nodes[index % 3].Client), Real))];

            // The first round creates the keys, and divides the logs.
            for (int round = 0; round < 2; round++)
            {
                (_requests, _bytes) = (0, 0);
                await Task.WhenAll(Enumerable.Range(0, 120).Select(id => FillAsync(all[id % count], $"{id}", 300, Event, "t")));
            }

            return (_requests, _bytes);
        }
    }

    [Fact]
    public async Task Most_actors_recover_and_append_without_any_two_of_nine_nodes()
    {
        const int Actors = 100;
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 9, Settings = { ["Cluster:Partitions"] = "256" } });
        JournalStore first = _rig.Open(store.Client, Real);
        await Task.WhenAll(Enumerable.Range(0, Actors).Select(async id =>
        {
            await first.AppendAsync(Append($"{id}", 1, 50, Event, "t"));
            await SnapshotsOf(store.Client).SaveAsync($"{id}", 1, 0, PayloadOf("state"), default);
        }));
        await SettleAsync(first);
        _rig.Dispose();

        foreach (TestNode[] pair in store.Nodes.SelectMany((one, index) => store.Nodes.Take(index).Select(other => new[] { one, other })))
        {
            await store.CutAsync(pair[0]);
            await store.CutAsync(pair[1]);
            await store.CutAsync([.. store.Nodes.Except(pair)]);

            // A process that starts during the outage, when the earlier ones have expired.
            using var rig = new JournalRig();
            using var ended = new CancellationTokenSource();
            var alone = new Link(async step => KeyOf(step) == "writers" ? rig.Store.Run(step) : await store.Client.ExecuteAsync(new(Bucket, [step]), ended.Token));
            (JournalStore journal, SnapshotStorage snapshots) = (rig.Open(alone, Real), SnapshotsOf(alone));
            Task[] actors = [.. Enumerable.Range(0, Actors).Select(async id =>
            {
                (await snapshots.LoadAsync($"{id}", _ => true, ended.Token)).ShouldNotBeNull();
                (await ReadAsync(journal, $"events/{id}")).Length.ShouldBeGreaterThanOrEqualTo(50);
                await FillAsync(journal, $"{id}", 1, Event, "t");
            })];
            await Wait.UntilAsync($"most work without {pair[0].Name} and {pair[1].Name}", () => Working() > Actors / 2);
            output.WriteLine($"{pair[0].Name} {pair[1].Name}: at least {Working()}");
            await ended.CancelAsync();

            int Working() => actors.Count(actor => actor.IsCompletedSuccessfully);
        }

        static SnapshotStorage SnapshotsOf(IStrongStore client) => new(new JournalBucket(client, Bucket, TimeProvider.System, _ => { }));
    }

    [Theory]
    [InlineData(64 << 10)]
    [InlineData(4 << 20)]
    public async Task A_full_store_deletes_events_from_pages_and_from_logs_and_then_takes_new_ones(int checkpointBytes)
    {
        await using TestStore store = await TestStore.StartAsync(
            new() { Deadline = TimeSpan.FromMilliseconds(100), Settings = { ["Store:MemoryBytesMax"] = $"{8 << 20}" } });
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

    private Link Counting(IStrongStore store) => new(async step =>
    {
        KvResult<StrongResult> result = await store.ExecuteAsync(new StrongRequest(Bucket, [step]));
        Interlocked.Increment(ref _requests);
        Interlocked.Add(ref _bytes, step.Key.Length + step.Value.Length + (result.ValueOrDefault?.Steps[0].Value.Length ?? 0));
        Interlocked.Add(ref _written, step.Kind == StepKind.Get ? 0 : step.Key.Length + step.Value.Length);
        return result;
    });
}
