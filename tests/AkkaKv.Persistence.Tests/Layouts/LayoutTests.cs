using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Layouts;

public sealed class LayoutTests : IDisposable
{
    private readonly JournalRig _rig = new();

    [Fact]
    public async Task A_large_write_that_crashed_at_any_step_is_whole_or_absent_and_leaves_no_parts()
    {
        for ((int writes, bool isStored) = (0, false); !isStored; writes++)
        {
            using var rig = new JournalRig();
            JournalStore journal = rig.Open();
            await journal.MigrateAsync(default);

            isStored = await Record.ExceptionAsync(() => rig.OpenCrashing(writes).AppendAsync(Append("a", 1, 2, new string('z', 600_000), "t"))) is null;

            ((await ReadAsync(journal, "events/a")).Length, (await ReadAsync(journal, "tags/t")).Length).ShouldBe(isStored ? (2, 2) : (0, 0));
            await EraseAsync(journal, "a");
            await Wait.UntilAsync($"no part is left after {writes} writes", () => rig.KeysWith("zzzzzzzz").Length == 0);
        }
    }

    [Fact]
    public async Task The_events_of_one_process_keep_their_order_when_another_indexes_a_part_of_them()
    {
        JournalStore first = _rig.Open(options: Untimed), second = _rig.Open(options: Untimed);
        string[] ids = [.. Enumerable.Range(0, 6).Select(id => $"{id}")];
        foreach (string id in ids)
            await FillAsync(first, id, 1, "x", "t");

        await FillAsync(second, ids[^1], 1, "moved", "t");
        await second.FlushAsync();

        (await ReadAsync(second, "tags/t")).ShouldBe([.. ids.Select(id => $"{id} 1 x"), $"{ids[^1]} 2 moved"]);
    }

    [Fact]
    public async Task Deleted_events_leave_an_idle_journal()
    {
        JournalStore journal = _rig.Open();
        await FillAsync(journal, "a", 50, "payload");

        await journal.DeleteAsync("events/a", long.MaxValue);

        await Wait.UntilAsync("no key has an event", () => _rig.KeysWith("payload").Length == 0);
        (await _rig.Open().HeadAsync("events/a", default)).Highest.ShouldBe(50);
    }

    [Theory]
    [InlineData("index")]
    [InlineData("tags/t")]
    [InlineData("writers")]
    [InlineData("order")]
    [InlineData("events/stuck")]
    public async Task Appends_continue_for_many_laps_of_a_log_without_this_key(string key)
    {
        Task outage = Task.CompletedTask;
        JournalStore journal = _rig.Open(SendAsync, Small with { ActiveLogs = 1 });
        await FillAsync(journal, "stuck", 1, "x", "t");
        var healed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        outage = healed.Task;

        Task<bool> open = journal.AppendAsync(Append("stuck", 2, 1, "x", "t"));
        await FillAsync(journal, "a", 60, "x", "t").WaitAsync(Wait.Long);
        (await ReadAsync(_rig.Open(SendAsync), "events/a")).Length.ShouldBe(60);
        healed.SetResult();

        (await open).ShouldBeTrue();
        (await ReadAsync(_rig.Open(), "events/stuck")).ShouldBe(["stuck 1 x", "stuck 2 x"]);
        (await ReadAsync(_rig.Open(), "tags/t")).Length.ShouldBe(62);
        await Wait.UntilAsync("the archive is empty", () => _rig.KeysWith("/archive/").Length == 0);

        async Task<KvResult<StrongResult>> SendAsync(StrongStep step)
        {
            await (KeyOf(step) == key ? outage : Task.CompletedTask);
            return _rig.Store.Run(step);
        }
    }

    [Fact]
    public async Task An_idle_process_that_outlives_an_unfenced_import_acknowledges_nothing_and_later_offsets_are_higher()
    {
        JournalStore outdated = _rig.Open(options: Untimed);
        await FillAsync(outdated, "a", 20, "x", "t");
        await SettleAsync(outdated);
        KeyValuePair<string, StepResult>[] export = _rig.Store.Keys.ToArray();
        await FillAsync(outdated, "a", 2, "undone", "t");
        long offset = (await outdated.QueryAsync("tags/t", 0, long.MaxValue, null, default).LastAsync()).Offset;
        _rig.Store.Keys.Clear();
        foreach ((string key, StepResult value) in export)
            _rig.Store.Keys[key] = value with { Version = long.MaxValue };

        (await Should.ThrowAsync<IOException>(() => outdated.AppendAsync(Append("a", 23, 1, "x")))).Message.ShouldContain("Restart the process");

        await FillAsync(_rig.Open(), "a", 1, "new", "t");
        (await ReadAsync(_rig.Open(), "tags/t", offset + 1)).ShouldBe(["a 21 new"]);
    }

    [Fact]
    public async Task A_journal_whose_markers_are_not_imported_yet_is_not_opened()
    {
        await FillAsync(_rig.Open(options: Untimed), "a", 1);
        foreach (string marker in _rig.KeysWith(".akkakv-journal/"))
            _rig.Store.Keys.TryRemove(marker, out _);

        (await Should.ThrowAsync<AkkaKvUnavailableException>(() => FillAsync(_rig.Open(), "a", 1))).Message.ShouldContain("its import");
    }

    // A migrated journal with pages of both layouts, a chunk, and an entry that is neither copied nor indexed.
    [Fact]
    public async Task Format_2_is_read_and_continued()
    {
        string path = Path.Combine(AppContext.BaseDirectory, "Golden", "format-2.json");
        foreach ((string key, byte[] value) in JsonSerializer.Deserialize<Dictionary<string, byte[]>>(await File.ReadAllTextAsync(path))!)
            _rig.Store.Keys[key] = new StepResult(long.MaxValue) { Value = value };

        await FillAsync(_rig.Open(), "a", 7, "x", "t");

        (new LayoutOptions().Logs, new LayoutOptions().Slots).ShouldBe((64, 256));
        foreach (string stream in (string[])["events/a", "tags/t", "all"])
            (await ReadAsync(_rig.Open(), stream)).ShouldBe([.. Enumerable.Range(1, 40).Select(number => $"a {number} x")]);
    }

    [Fact]
    public async Task A_stored_round_is_continued_in_the_fields_of_an_entry()
    {
        _rig.Store.Keys["order"] = new StepResult(long.MaxValue) { Value = Convert.FromHexString("01" + "0805" + "110700000000000000" + "1802") };

        await FillAsync(_rig.Open(options: Untimed with { ActiveLogs = 1 }), "a", 1);

        Cell entry = (await _rig.Store.Connect().GetAsync<Cell>(_rig.KeysWith("logs/0/1.").Single(), default)).Value;
        Convert.ToHexString(entry.Content.Span).ShouldEndWith("380B" + "4003");
    }

    public void Dispose() => _rig.Dispose();
}
