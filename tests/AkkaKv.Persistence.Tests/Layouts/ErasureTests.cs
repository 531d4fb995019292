using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Storage;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

public sealed class ErasureTests
{
    [Fact]
    public async Task An_erasure_that_crashed_at_any_step_is_finished_by_the_next_and_no_key_has_the_entity()
    {
        Exception? crash = null;
        for (int writes = 0; writes == 0 || crash is not null; writes++)
        {
            using var rig = new JournalRig();
            JournalStore journal = rig.Open(options: Untimed);
            FirstLayoutWriter first = rig.Store.Open(SmallFirst);
            await FillAsync(first, "secret", 6, "x", "t", "old");
            await FillAsync(first, "kept", 6, "x", "t");
            await first.DeleteAsync("events/secret", 6);
            await journal.MigrateAsync(default);
            await Task.WhenAll(FillAsync(journal, "secret", 6, "x", "t", "new"), FillAsync(journal, "kept", 6, "x", "t"));
            await new SnapshotStorage(rig.Store.Connect()).SaveAsync("secret", 1, 0, PayloadOf("secret"), default);
            await SettleAsync(journal);

            crash = await Record.ExceptionAsync(() => EraseAsync(rig.OpenCrashing(writes), "secret"));
            crash?.GetBaseException().ShouldBeOfType<EndOfStreamException>();
            (await new SnapshotStorage(rig.Store.Connect()).LoadAsync("secret", _ => true, default))?.Payload.ShouldBe(PayloadOf("secret"));
            await EraseAsync(journal, "secret");

            rig.KeysWith("secret").ShouldBeEmpty($"after {writes} writes");
            (await ReadAsync(journal, "tags/t")).ShouldBe(Kept(12));
        }
    }

    [Theory]
    [InlineData("events/secret", 0)]
    [InlineData("events/secret", 4)]
    [InlineData("tags/t", 0)]
    [InlineData("tags/t", 4)]
    [InlineData("ids", 0)]
    public async Task A_checkpoint_of_layout_1_that_paused_at_any_step_does_not_undo_an_erasure(string stream, int storedEntries)
    {
        for ((int requests, bool hasPaused) = (0, true); hasPaused; requests++)
        {
            using var rig = new JournalRig();
            LogView view = await CommitAsync(rig, storedEntries);
            var pause = new Pause(rig.Store, requests);
            Task checkpoint = new StreamStore(rig.Store.Connect(pause.SendAsync), SmallFirst.PageBytes).ApplyAsync(stream, view, default);
            hasPaused = await Task.WhenAny(pause.Begun, checkpoint).WaitAsync(Wait.Long) != checkpoint;
            JournalStore journal = rig.Open(options: Untimed);
            await EraseAsync(journal, "secret");

            pause.End();

            (await Record.ExceptionAsync(() => checkpoint))?.ShouldBeOfType<LogSealedException>();
            rig.KeysWith("secret").ShouldBeEmpty($"after {requests} requests");
            (await ReadAsync(journal, "tags/t")).ShouldBe(Kept(2 * (storedEntries + 3)));
        }
    }

    [Fact]
    public async Task An_erasure_leaves_no_event_that_a_slow_checkpoint_has_carried()
    {
        using var rig = new JournalRig();
        TaskCompletionSource carried = new(TaskCreationOptions.RunContinuationsAsynchronously), held = new();
        int reads = 0;
        JournalStore journal = rig.Open(SendAsync, Untimed with { Logs = 1, ActiveLogs = 1, Patience = Small.Patience });
        await FillAsync(journal, "secret", 2, "payload");

        await EraseAsync(journal, "secret");

        carried.Task.IsCompleted.ShouldBeTrue();
        rig.KeysWith("secret").ShouldBeEmpty();

        // The first read of the head after the erasure has indexed is that of its checkpoint. It ends when that has carried the events.
        async Task<KvResult<StrongResult>> SendAsync(StrongStep step)
        {
            if (KeyOf(step) == "all")
                held.TrySetResult();
            if (held.Task.IsCompleted && KeyOf(step) == "events/secret" && Interlocked.Increment(ref reads) == 1)
                await carried.Task;
            if (held.Task.IsCompleted && IsEntry(step))
                carried.TrySetResult();
            return rig.Store.Run(step);
        }
    }

    [Fact]
    public async Task A_slow_process_archives_no_entry_after_its_erasure()
    {
        using var rig = new JournalRig();
        TaskCompletionSource archiving = new(TaskCreationOptions.RunContinuationsAsynchronously), erased = new(), indexing = new();
        Task filling = FillAsync(rig.Open(SendAsync, Small with { ActiveLogs = 1 }), "secret", 2 * Small.Slots, "payload");
        await archiving.Task.WaitAsync(Wait.Long);
        await EraseAsync(rig.Open(options: Untimed), "secret");

        erased.SetResult();

        (await Should.ThrowAsync<IOException>(() => filling)).InnerException.ShouldBeOfType<EndOfStreamException>();
        rig.KeysWith("payload").Intersect(rig.KeysWith("/archive/")).ShouldBeEmpty();

        // The process cannot index, so it archives the entries. It dies before it can take its copies back.
        async Task<KvResult<StrongResult>> SendAsync(StrongStep step)
        {
            bool isOfArchive = KeyOf(step).Contains("/archive/", StringComparison.Ordinal);
            if (isOfArchive)
                archiving.TrySetResult();
            await (KeyOf(step) == "index" ? indexing.Task : isOfArchive ? erased.Task : Task.CompletedTask);
            return isOfArchive && step.Kind == StepKind.Delete ? throw new EndOfStreamException("The process has crashed.") : rig.Store.Run(step);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_live_query_of_an_erased_entity_gets_all_its_new_events(bool beginsInLayout1)
    {
        using var rig = new JournalRig();
        JournalStore journal = rig.Open();
        await (beginsInLayout1 ? FillAsync(rig.Store.Open(SmallFirst), "a", 3, "old") : FillAsync(journal, "a", 3, "old"));
        List<string> seen = [];

        await foreach (StoredEvent stored in rig.Open().QueryAsync("events/a", 0, 5, Small.IndexPause, default))
        {
            seen.Add(TextOf(stored));
            if (seen.Count != 3)
                continue;
            await EraseAsync(journal, "a");
            await FillAsync(journal, "a", 5, "new");
        }

        seen.ShouldBe(["a 1 old", "a 2 old", "a 3 old", "a 1 new", "a 2 new", "a 3 new", "a 4 new", "a 5 new"]);
    }

    [Fact]
    public async Task A_snapshot_that_paused_at_any_step_does_not_undo_an_erasure()
    {
        for ((int requests, bool hasPaused) = (0, true); hasPaused; requests++)
        {
            using var rig = new JournalRig();
            var pause = new Pause(rig.Store, requests);
            JournalStore journal = rig.Open(options: Untimed), paused = rig.Open(pause.SendAsync, Untimed);
            await FillAsync(journal, "secret", 2);
            var snapshots = new EntitySnapshots(new SnapshotStorage(rig.Store.Connect(pause.SendAsync)), paused, paused);
            Task saving = snapshots.SaveAsync(new EntityFence("secret"), 2, 0, PayloadOf("secret"), default);
            hasPaused = await Task.WhenAny(pause.Begun, saving).WaitAsync(Wait.Long) != saving;
            await EraseAsync(journal, "secret");

            pause.End();

            (await Record.ExceptionAsync(() => saving))?.ShouldBeOfType<IOException>();
            rig.KeysWith("secret").ShouldBeEmpty($"after {requests} requests");
        }
    }

    [Fact]
    public async Task An_erasure_that_paused_at_any_step_and_was_repeated_leaves_the_next_entity_whole_or_erases_it()
    {
        for ((int requests, bool hasPaused) = (0, true); hasPaused; requests++)
        {
            using var rig = new JournalRig();
            var pause = new Pause(rig.Store, requests);
            (JournalStore journal, var snapshots) = (rig.Open(options: Untimed), new SnapshotStorage(rig.Store.Connect()));
            await FillAsync(journal, "a", 2, "old", "t");
            Task first = EraseAsync(rig.Open(pause.SendAsync, Untimed), "a");
            hasPaused = await Task.WhenAny(pause.Begun, first).WaitAsync(Wait.Long) != first;
            await EraseAsync(journal, "a");
            await FillAsync(journal, "a", 1, "new", "t");
            await snapshots.SaveAsync("a", 1, 0, PayloadOf("new"), default);

            pause.End();

            await first.WaitAsync(Wait.Long);
            string[] events = await ReadAsync(journal, "events/a");
            (await ReadAsync(journal, "tags/t")).ShouldBe(events, $"after {requests} requests");
            (await ReadAsync(journal, StreamNames.Ids)).Length.ShouldBe(events.Length, $"after {requests} requests");
            (await snapshots.LoadAsync("a", _ => true, default)).HasValue.ShouldBe(events.Length > 0, $"after {requests} requests");
        }
    }

    [Fact]
    public async Task A_query_of_all_events_that_paused_at_any_step_gives_no_new_event_the_offset_of_an_erased_one()
    {
        for ((int requests, bool hasPaused) = (0, true); hasPaused; requests++)
        {
            using var rig = new JournalRig();
            var pause = new Pause(rig.Store, requests);
            JournalStore journal = rig.Open(options: Untimed);
            await FillAsync(journal, "a", 2, "old");
            string[] old = await AllAsync(journal);
            Task<string[]> slow = AllAsync(rig.Open(pause.SendAsync, Untimed));
            hasPaused = await Task.WhenAny(pause.Begun, slow).WaitAsync(Wait.Long) != slow;
            await EraseAsync(journal, "a");
            await FillAsync(journal, "a", 2, "new");
            string[] reused = await AllAsync(journal);

            pause.End();

            (await slow.WaitAsync(Wait.Long)).ShouldBeSubsetOf([.. old, .. reused], $"after {requests} requests");
        }

        static async Task<string[]> AllAsync(JournalStore journal) => await journal
            .QueryAsync(StreamNames.All, 0, long.MaxValue, null, default).Select(stored => $"{TextOf(stored)} at {stored.Offset}").ToArrayAsync();
    }

    [Fact]
    public async Task A_first_claim_that_arrives_after_an_error_and_an_erasure_brings_no_event_back()
    {
        using var rig = new JournalRig();
        StrongStep? delayed = null;
        JournalStore writer = rig.Open(SendAsync, Untimed);
        await FillAsync(writer, "a", 2);
        await EraseAsync(rig.Open(options: Untimed), "a");

        rig.Store.Run(delayed.ShouldNotBeNull());

        (await ReadAsync(writer, "events/a")).ShouldBeEmpty();

        Task<KvResult<StrongResult>> SendAsync(StrongStep step) => Task.FromResult(
            step.Kind == StepKind.Put && KeyOf(step) == "events/a" && Interlocked.CompareExchange(ref delayed, step, null) is null
                ? Unknown
                : rig.Store.Run(step));
    }

    private static string[] Kept(int count) => [.. Enumerable.Range(1, count).Select(number => $"kept {number} x")];

    // A journal of layout 1 whose streams have its first entries. The view has three more.
    private static async Task<LogView> CommitAsync(JournalRig rig, int storedEntries)
    {
        JournalBucket bucket = rig.Store.Connect();
        var view = new LogView(0, []);
        for (int number = 1; number <= storedEntries + 3; number++)
        {
            var entry = new LogEntry { Number = number, Checkpoint = view.Checkpoint };
            entry.Changes.AddRange([Append("secret", (2 * number) - 1, 2, new string('x', 50), "t"), Append("kept", (2 * number) - 1, 2, "x", "t")]);
            entry.Changes[0].IsFirst = entry.Changes[1].IsFirst = number == 1;
            await bucket.PutAsync($"log/{number % SmallFirst.Slots}", entry, default);
            view = view.With(entry);
            if (number != storedEntries)
                continue;
            foreach (string stream in (string[])["events/secret", "events/kept", "tags/t", "ids"])
                await new StreamStore(bucket, SmallFirst.PageBytes).ApplyAsync(stream, view, default);
            await bucket.PutAsync(StreamStore.CheckpointKey, new LogPosition { Number = number }, default);
            view = view.After(number);
        }

        return view;
    }

    /// <summary>Holds back all requests of a process after the first ones.</summary>
    private sealed class Pause(FakeStore store, int requests)
    {
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _requests = requests;

        public Task Begun => _begun.Task;

        public void End() => _ended.SetResult();

        public async Task<KvResult<StrongResult>> SendAsync(StrongStep step)
        {
            if (Interlocked.Decrement(ref _requests) < 0)
            {
                _begun.TrySetResult();
                await _ended.Task;
            }

            return store.Run(step);
        }
    }
}
