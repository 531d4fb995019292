using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Storage;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>A journal of layout 1 migrates by itself before its first write.</summary>
public sealed class MigrationTests : IDisposable
{
    private const string DoneKey = "layout/done";

    private readonly JournalRig _rig = new();

    [Theory]
    [InlineData("append")]
    [InlineData("deletion")]
    [InlineData("registration")]
    [InlineData("erasure")]
    [InlineData("query of all events")]
    public async Task Reads_leave_layout_1_open_and_the_first_write_migrates_it(string write)
    {
        FirstLayoutWriter old = _rig.Store.Open(SmallFirst);
        JournalStore journal = _rig.Open();
        await FillAsync(old, "a", 9, "x", "t");
        (await ReadAsync(journal, "tags/t")).ShouldBe(EventsOf("a", 9));
        await FillAsync(old, "a", 1, "x", "t");

        await (write switch
        {
            "append" => FillAsync(journal, "b", 1),
            "deletion" => journal.DeleteAsync("events/a", 5),
            "registration" => journal.RegisterAsync("events/b", default),
            "erasure" => EraseAsync(journal, "b"),
            _ => ReadAsync(journal, StreamNames.All),
        });

        await Should.ThrowAsync<LogSealedException>(() => old.AppendAsync(Append("a", 11, 1, "x")));
        await Wait.UntilAsync("the migration has finished", () => _rig.Store.Keys.ContainsKey(DoneKey));
        (await ReadAsync(_rig.Open(), "tags/t")).ShouldBe(EventsOf("a", 10));
    }

    [Fact]
    public async Task Several_processes_migrate_at_once_beside_one_that_appends_to_layout_1()
    {
        FirstLayoutWriter old = _rig.Store.Open(SmallFirst, async step =>
        {
            await Task.Yield();
            return _rig.Store.Run(step);
        });
        await FillAsync(old, "old", 10, "x", "t");
        int acknowledged = 10;
        Task appending = Task.Run(async () =>
        {
            while (await old.AppendAsync(Append("old", acknowledged + 1, 1, "x", "t")))
                acknowledged++;
        });
        string[] ids = ["a", "b", "c", "d"];

        await Task.WhenAll(ids.Select(id => Task.Run(() => FillAsync(_rig.Open(), id, 5, "x", "t")))).WaitAsync(Wait.Long);

        await Should.ThrowAsync<LogSealedException>(() => appending);
        string[] expected = [.. EventsOf("old", acknowledged), .. ids.SelectMany(id => EventsOf(id, 5))];
        foreach (string stream in (string[])["tags/t", StreamNames.All])
            (await ReadAsync(_rig.Open(), stream)).ShouldBe(expected, ignoreOrder: true);
    }

    [Fact]
    public async Task The_next_write_finishes_a_migration_that_crashed_at_any_step()
    {
        for ((int writes, bool hasCrashed) = (0, true); hasCrashed; writes++)
        {
            using var rig = new JournalRig();
            await FillAsync(rig.Store.Open(SmallFirst), "a", 6, "x", "t");
            Exception? crash = await Record.ExceptionAsync(() => rig.OpenCrashing(writes).MigrateAsync(default));
            crash?.GetBaseException().ShouldBeOfType<EndOfStreamException>();
            hasCrashed = crash is not null;

            await FillAsync(rig.Open(), "a", 4, "x", "t");

            await Wait.UntilAsync($"the migration has finished after {writes} writes", () => rig.Store.Keys.ContainsKey(DoneKey));
            foreach (string stream in (string[])["events/a", "tags/t", StreamNames.All])
                (await ReadAsync(rig.Open(), stream)).ShouldBe(EventsOf("a", 10), $"after {writes} writes");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public async Task A_full_store_refuses_the_first_write_and_leaves_layout_1_open(int events)
    {
        FirstLayoutWriter old = _rig.Store.Open(SmallFirst);
        await FillAsync(old, "a", events, new string('x', 200));
        await _rig.Store.Connect().Guard.MarkAsync(default);
        JournalStore journal = _rig.Open(step => Task.FromResult(
            step.Kind == StepKind.Put && step.Value.Length > (_rig.Store.Keys.GetValueOrDefault(KeyOf(step))?.Value.Length ?? 0)
                ? ReplicaErrors.InsufficientStorage(["n1"])
                : _rig.Store.Run(step)));

        (await Should.ThrowAsync<AkkaKvUnavailableException>(() => FillAsync(journal, "a", 1))).Message.ShouldContain("free it outside");

        (await ReadAsync(journal, "events/a")).Length.ShouldBe(events);
        await FillAsync(old, "a", 1);
    }

    [Fact]
    public async Task A_failure_of_the_last_steps_is_logged_and_stops_no_actor()
    {
        await FillAsync(_rig.Store.Open(SmallFirst), "a", 1);
        var warned = new TaskCompletionSource<string>();
        var link = new Link(step => Task.FromResult(
            step.Kind == StepKind.Put && KeyOf(step) == DoneKey ? ReplicaErrors.InsufficientStorage(["n1"]) : _rig.Store.Run(step)));
        JournalStore journal = _rig.Open(link, Untimed, text => warned.TrySetResult(text));

        await FillAsync(journal, "a", 1);

        (await warned.Task.WaitAsync(Wait.Long)).ShouldContain("has not finished");
        await FillAsync(journal, "a", 1);
        (await ReadAsync(_rig.Open(), StreamNames.All)).ShouldBe(EventsOf("a", 3));
    }

    [Fact]
    public async Task A_late_request_of_a_migration_deletes_no_page_that_a_restore_has_brought_back()
    {
        FirstLayoutWriter old = _rig.Store.Open(SmallFirst);
        await FillAsync(old, "a", 30);
        await old.DeleteAsync("events/a", 20);
        KeyValuePair<string, StepResult>[] backup = _rig.Store.Keys.ToArray();
        var sent = new ConcurrentQueue<StrongStep>();
        await _rig.Open(SendAsync, Untimed).MigrateAsync(default);
        _rig.Store.Keys.Clear();
        foreach ((string key, StepResult value) in backup)
            _rig.Store.Keys[key] = value with { Version = long.MaxValue };

        _rig.Store.Run(sent.First(step => step.Kind == StepKind.Delete && KeyOf(step) == "events/a/0"));

        (await ReadAsync(_rig.Open(), "events/a")).ShouldBe(EventsOf("a", 30)[20..]);

        Task<KvResult<StrongResult>> SendAsync(StrongStep step)
        {
            sent.Enqueue(step);
            return Task.FromResult(_rig.Store.Run(step));
        }
    }

    public void Dispose() => _rig.Dispose();

    private static string[] EventsOf(string id, int count) => [.. Enumerable.Range(1, count).Select(number => $"{id} {number} x")];
}
