using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Storage;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Storage;

public sealed class EventStoreTests
{
    private static readonly JournalLayout Small = new(Slots: 4, PageBytes: 120);

    private readonly FakeStore _store = new();

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 20)]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(false, 20)]
    public async Task A_paused_writer_learns_its_outcome_even_after_its_slot_was_reused(bool hasArrived, int laterAppends)
    {
        int commits = 0;
        EventStore paused = _store.Open(Small, async step =>
        {
            if (!IsCommit(step) || commits++ > 0)
                return _store.Run(step);
            if (hasArrived)
                _store.Run(step);
            await FillAsync(_store.Open(Small), "a", laterAppends);
            return Unknown;
        });

        bool isStored = await paused.AppendAsync(Append("a", 1, 1, "old"));

        isStored.ShouldBe(hasArrived || laterAppends == 0);
        (await ReadAsync(paused, "events/a")).Count(text => text == "a 1 old").ShouldBe(isStored ? 1 : 0);
    }

    [Fact]
    public async Task Appends_that_arrive_during_a_write_share_the_next()
    {
        int commits = 0;
        TaskCompletionSource sent = new(), released = new();
        EventStore events = _store.Open(JournalLayout.Default, async step =>
        {
            if (IsCommit(step) && commits++ == 0)
            {
                sent.SetResult();
                await released.Task;
            }

            return _store.Run(step);
        });
        Task first = events.AppendAsync(Append("first", 1, 1, "x"));
        await sent.Task;

        Task<bool[]> others = Task.WhenAll(Enumerable.Range(0, 100).Select(id => events.AppendAsync(Append($"{id}", 1, 1, "x", "t"))));
        released.SetResult();

        await first;
        (await others).ShouldAllBe(isStored => isStored);
        commits.ShouldBe(2);
    }

    [Fact]
    public async Task A_distant_writer_gets_its_turn_beside_a_busy_one()
    {
        // Each commit of the distant writer takes until the busy one has either committed again or looked twice at the request.
        int commits = 0, polls = 0;
        var done = new TaskCompletionSource();
        EventStore busy = _store.Open(JournalLayout.Default, async step =>
        {
            polls = IsCommit(step) ? 0 : polls + (KeyOf(step) == "turn" ? 1 : 0);
            if (polls > 1)
                await done.Task;
            await Task.Yield();
            commits += IsCommit(step) ? 1 : 0;
            return _store.Run(step);
        });
        EventStore distant = _store.Open(JournalLayout.Default, async step =>
        {
            for (int before = commits; IsCommit(step) && commits < before + 2 && polls < 2;)
                await Task.Yield();
            return _store.Run(step);
        });

        Task<bool> append = distant.AppendAsync(Append("distant", 1, 1, "x"));
        _ = append.ContinueWith(_ => done.SetResult(), TaskScheduler.Default);
        for (int number = 1; !append.IsCompleted && number < 100_000; number++)
            await busy.AppendAsync(Append("busy", number, 1, "x"));

        (await append.WaitAsync(Wait.Long)).ShouldBeTrue();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task An_append_costs_the_same_after_a_million_events()
    {
        EventStore events = _store.Open(JournalLayout.Default);
        (long Requests, long Bytes) young = await CostAsync(() => FillAsync(events, "a", 5000));
        await FillAsync(events, "a", appends: 1000, eventsEach: 1000);
        await FillAsync(events, "a", 600);

        (long Requests, long Bytes) old = await CostAsync(() => FillAsync(events, "a", 5000));

        old.Requests.ShouldBeLessThan(5500);
        old.Bytes.ShouldBeLessThan(young.Bytes * 5 / 4);
        await FillAsync(events, "b", 300);
        (await CostAsync(() => ReadAsync(events, "events/a", 500_000, 500_001))).Requests.ShouldBeLessThan(40);
    }

    [Fact]
    public async Task Each_range_is_found_and_a_deletion_frees_its_pages()
    {
        EventStore events = _store.Open(Small);
        await FillAsync(events, "a", appends: 20, eventsEach: 3);
        for (int from = 1; from < 55; from++)
            (await ReadAsync(events, "events/a", from, from + 6)).ShouldBe([.. Enumerable.Range(from, 7).Select(at => $"a {at} x")]);

        await events.DeleteAsync("events/a", long.MaxValue);
        await FillAsync(events, "b", 2 * Small.Slots);

        _store.Keys.Keys.Where(key => key.StartsWith("events/a", StringComparison.Ordinal)).ShouldBe(["events/a"]);
        (await _store.Open(Small).HeadAsync("events/a", default)).Highest.ShouldBe(60);
    }

    [Theory]
    [InlineData("events/a/1")]
    [InlineData("checkpoint")]
    [InlineData("log/0")]
    public async Task A_lost_key_fails_the_read(string key)
    {
        await FillAsync(_store.Open(Small), "a", appends: 20, eventsEach: 3);
        var restored = new FakeStore();
        foreach ((string name, StepResult value) in _store.Keys.ToArray().Where(stored => stored.Key != key))
            restored.Keys[name] = value;

        await Should.ThrowAsync<InvalidDataException>(() => ReadAsync(restored.Open(Small), "events/a"));
    }

    [Fact]
    public async Task The_next_snapshot_removes_the_parts_of_one_that_crashed_at_any_step()
    {
        var healthy = new SnapshotStorage(_store.Connect());
        for (int steps = 0; steps < 10; steps++)
        {
            int left = steps;
            var crashing = new SnapshotStorage(_store.Connect(
                step => Interlocked.Decrement(ref left) < 0 ? throw new IOException("Crashed.") : Task.FromResult(_store.Run(step))));
            await Should.ThrowAsync<IOException>(() => crashing.SaveAsync("a", 1, 0, PayloadOf(new string('x', 600_000)), default));

            await healthy.SaveAsync("a", 1, 0, PayloadOf("small"), default);

            _store.Keys.Count.ShouldBe(2);
        }
    }

    [Fact]
    public async Task Format_1_is_read_and_continued_and_a_newer_one_is_refused()
    {
        string json = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Golden", "format-1.json"));
        foreach ((string key, byte[] value) in JsonSerializer.Deserialize<Dictionary<string, byte[]>>(json)!)
            _store.Keys[key] = new StepResult(long.MaxValue) { Value = value };
        EventStore events = _store.Open(Small);

        await FillAsync(events, "a", 10);

        JournalLayout.Default.ShouldBe(new JournalLayout(256, 32_768));
        (await ReadAsync(events, "events/a")).ShouldBe([.. Enumerable.Range(3, 18).Select(at => $"a {at} x")]);
        (await ReadAsync(events, "tags/t", from: 20_971_522)).ShouldBe(["a 10 x"]);
        (await ReadAsync(events, "ids")).ShouldBe(["a 0 "]);
        (await new SnapshotStorage(_store.Connect()).LoadAsync("a", info => info is { SequenceNr: 2, Ticks: 7 }, default))
            .ShouldNotBeNull().Payload.ShouldBe(PayloadOf("state"));
        _store.Keys["ids"] = new StepResult(1) { Value = new byte[] { 3 } };
        (await Should.ThrowAsync<InvalidDataException>(() => ReadAsync(events, "ids"))).Message.ShouldContain("newer release");
    }

    private static async Task FillAsync(EventStore events, string id, int appends, int eventsEach = 1)
    {
        long highest = (await events.HeadAsync(StreamNames.Events + id, default)).Highest;
        for (int done = 0; done < appends; done++, highest += eventsEach)
            (await events.AppendAsync(Append(id, highest + 1, eventsEach, "x"))).ShouldBeTrue();
    }

    private async Task<(long Requests, long Bytes)> CostAsync(Func<Task> action)
    {
        (long requests, long bytes) = (_store.Requests, _store.BytesWritten);
        await action();
        return (_store.Requests - requests, _store.BytesWritten - bytes);
    }
}
