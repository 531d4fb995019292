using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>Queries that can neither give events their offsets nor migrate the journal.</summary>
public sealed class ReadOnlyTests : IDisposable
{
    private static readonly LayoutOptions Patient = Small with { WriterWait = Wait.Long };
    private static readonly LayoutOptions Impatient = Small with { WriterWait = TimeSpan.Zero };

    private readonly JournalRig _rig = new();
    private readonly TaskCompletionSource _denied = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData("tags/t", false)]
    [InlineData("tags/t", true)]
    [InlineData("all", false)]
    [InlineData("all", true)]
    [InlineData("ids", false)]
    [InlineData("ids", true)]
    public async Task A_query_fails_with_the_remedy_if_no_writer_indexes_the_last_events(string stream, bool isLive)
    {
        JournalStore ended = _rig.Open(options: Untimed), reader = OpenReader(Impatient);
        await FillAsync(ended, "a", 1, "x", "t");
        await ended.FlushAsync();
        await FillAsync(ended, "b", 1, "x", "t");

        Exception? failure = await Record.ExceptionAsync(async () =>
            await reader.QueryAsync(stream, 0, long.MaxValue, isLive ? Small.IndexPause : null, default).CountAsync());

        failure.ShouldBeOfType<AkkaKvUnavailableException>().Message.ShouldContain("this user may not write");
        (await ReadAsync(reader, "events/b")).ShouldBe(["b 1 x"]);
        await ended.FlushAsync();
        (await ReadAsync(OpenReader(Impatient), stream)).Length.ShouldBe(2);
    }

    [Fact]
    public async Task A_query_is_whole_or_fails_after_a_writer_died_at_any_step_of_its_indexing()
    {
        for ((int writes, int found) = (0, 0); found == 0; writes++)
        {
            using var rig = new JournalRig();
            await FillAsync(rig.Open(options: Untimed), "a", 2, "x", "t");
            await Record.ExceptionAsync(() => ReadAsync(rig.OpenCrashing(writes), "ids"));

            Exception? failure = await Record.ExceptionAsync(async () => found = (await ReadAsync(OpenReader(Impatient, rig), "tags/t")).Length);

            (failure?.GetType(), found).ShouldBeOneOf((typeof(AkkaKvUnavailableException), 0), (null, 2));
        }
    }

    [Fact]
    public async Task A_query_waits_until_another_writer_has_indexed_the_events_of_a_dead_one()
    {
        JournalStore dead = _rig.Open(options: Untimed);
        for (int id = 0; id < 3; id++)
            await FillAsync(dead, $"{id}", 1, "x", "t");
        Task<string[]> query = ReadAsync(OpenReader(Patient), "tags/t");
        await _denied.Task.WaitAsync(Wait.Long);

        await FillAsync(_rig.Open(), "other", 1);

        (await query).ShouldBe(["0 1 x", "1 1 x", "2 1 x"]);
    }

    [Fact]
    public async Task Layout_1_is_read_without_a_write_and_a_live_query_follows_its_migration()
    {
        await FillAsync(_rig.Store.Open(SmallFirst), "a", 10, "x", "t");
        JournalStore reader = OpenReader(Patient);
        string[] events = [.. Enumerable.Range(1, 10).Select(number => $"a {number} x")];
        List<string> replayed = [];

        await reader.ReplayAsync("events/a", 1, long.MaxValue, long.MaxValue, stored => replayed.Add(TextOf(stored)));

        replayed.ShouldBe(events);
        (await ReadAsync(reader, "tags/t")).ShouldBe(events);
        (await ReadAsync(reader, "ids")).ShouldBe(["a 0 "]);
        _denied.Task.IsCompleted.ShouldBeFalse();
        Task<string[]> live = reader.QueryAsync("tags/t", 0, long.MaxValue, Small.IndexPause, default).Select(TextOf).Take(11).ToArrayAsync().AsTask();
        await FillAsync(_rig.Open(), "a", 1, "x", "t");
        (await live.WaitAsync(Wait.Long)).ShouldBe([.. events, "a 11 x"]);
    }

    [Fact]
    public async Task A_query_of_all_events_waits_until_a_writer_has_migrated_the_journal()
    {
        await FillAsync(_rig.Store.Open(SmallFirst), "a", 1);
        Task<string[]> query = ReadAsync(OpenReader(Patient), StreamNames.All);
        await _denied.Task.WaitAsync(Wait.Long);
        (await Should.ThrowAsync<AkkaKvUnavailableException>(() => ReadAsync(OpenReader(Impatient), StreamNames.All)))
            .Message.ShouldContain("migration");

        await _rig.Open().RegisterAsync("events/b", default);

        (await query).ShouldBe(["a 1 x"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_query_fails_with_the_remedy_if_a_migration_was_interrupted(bool isLive)
    {
        await FillAsync(_rig.Store.Open(SmallFirst), "a", 1, "x", "t");
        JournalStore migrating = _rig.Open(step => step.Kind == StepKind.Put && KeyOf(step).StartsWith("layout/", StringComparison.Ordinal)
            ? throw new EndOfStreamException("The process has crashed.")
            : Task.FromResult(_rig.Store.Run(step)));
        await Should.ThrowAsync<EndOfStreamException>(() => migrating.MigrateAsync(default));
        JournalStore reader = OpenReader(Impatient);

        Exception? failure = await Record.ExceptionAsync(async () =>
            await reader.QueryAsync("tags/t", 0, long.MaxValue, isLive ? Small.IndexPause : null, default).CountAsync());

        failure.ShouldBeOfType<AkkaKvUnavailableException>().Message.ShouldContain("migration");
        await _rig.Open().MigrateAsync(default);
        (await ReadAsync(reader, "tags/t")).ShouldBe(["a 1 x"]);
    }

    [Fact]
    public async Task A_live_query_warns_while_the_store_is_full_and_continues_afterwards()
    {
        await FillAsync(_rig.Open(options: Untimed), "a", 1, "x", "t");
        var warned = new TaskCompletionSource<string>();
        var full = new Link(step => Task.FromResult(
            step.Kind == StepKind.Get || warned.Task.IsCompleted ? _rig.Store.Run(step) : ReplicaErrors.InsufficientStorage(["n1"])));
        JournalStore reader = _rig.Open(full, Small, text => warned.TrySetResult(text));

        StoredEvent first = await reader.QueryAsync("tags/t", 0, long.MaxValue, Small.IndexPause, default).FirstAsync();

        (TextOf(first), warned.Task.IsCompleted).ShouldBe(("a 1 x", true));
        (await warned.Task).ShouldContain("lack the last events");
    }

    public void Dispose() => _rig.Dispose();

    private JournalStore OpenReader(LayoutOptions options, JournalRig? other = null)
    {
        JournalRig rig = other ?? _rig;
        return rig.Open(SendAsync, options);

        Task<KvResult<StrongResult>> SendAsync(StrongStep step)
        {
            if (step.Kind == StepKind.Get)
                return Task.FromResult(rig.Store.Run(step));
            _denied.TrySetResult();
            return Task.FromResult<KvResult<StrongResult>>(new KvError(KvErrorCode.Forbidden, "The user may only read."));
        }
    }
}
