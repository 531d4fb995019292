using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Layouts;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Storage;

/// <summary>Reads of a journal that has not migrated.</summary>
public sealed class FirstLayoutTests : IDisposable
{
    private readonly JournalRig _rig = new();

    [Fact]
    public async Task Each_range_is_found()
    {
        await FillAsync(_rig.Store.Open(SmallFirst), "a", 60);
        JournalStore journal = _rig.Open();

        for (int from = 1; from < 55; from++)
            (await ReadAsync(journal, "events/a", from, from + 6)).ShouldBe([.. Enumerable.Range(from, 7).Select(at => $"a {at} x")]);
    }

    [Theory]
    [InlineData("events/a/1")]
    [InlineData("checkpoint")]
    [InlineData("log/0")]
    public async Task A_lost_key_fails_the_read(string key)
    {
        await FillAsync(_rig.Store.Open(SmallFirst), "a", 60);

        _rig.Store.Keys.TryRemove(key, out _).ShouldBeTrue();

        await Should.ThrowAsync<InvalidDataException>(() => ReadAsync(_rig.Open(), "events/a"));
    }

    [Theory]
    [InlineData("tags/t")]
    [InlineData("ids")]
    public async Task A_derived_stream_ahead_of_the_log_fails_its_queries(string stream)
    {
        await _rig.Store.Connect().PutAsync(stream, new StreamHead { Applied = 10 }, default);

        (await Should.ThrowAsync<InvalidDataException>(() => ReadAsync(_rig.Open(), stream))).Message.ShouldContain("--delete-others");
    }

    [Fact]
    public async Task A_reader_that_outlives_an_unfenced_restore_fails()
    {
        FirstLayoutWriter old = _rig.Store.Open(JournalLayout.Default);
        await FillAsync(old, "a", 300);
        KeyValuePair<string, StepResult>[] backup = _rig.Store.Keys.ToArray();
        await FillAsync(old, "a", 10);
        (await ReadAsync(old.Reader, "events/a")).Length.ShouldBe(310);

        foreach ((string key, StepResult value) in backup)
            _rig.Store.Keys[key] = value with { Version = long.MaxValue };

        await Should.ThrowAsync<InvalidDataException>(() => ReadAsync(old.Reader, "events/a"));
    }

    [Fact]
    public async Task Format_1_is_read_and_continued_and_a_newer_one_is_refused()
    {
        string json = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Golden", "format-1.json"));
        foreach ((string key, byte[] value) in JsonSerializer.Deserialize<Dictionary<string, byte[]>>(json)!)
            _rig.Store.Keys[key] = new StepResult(long.MaxValue) { Value = value };
        JournalStore journal = _rig.Open();

        // First in layout 1, and then after the migration.
        foreach (int added in (int[])[0, 10])
        {
            await FillAsync(journal, "a", added);
            (await ReadAsync(journal, "events/a")).ShouldBe([.. Enumerable.Range(3, 8 + added).Select(at => $"a {at} x")]);
            (await ReadAsync(journal, "tags/t", from: 20_971_522)).ShouldBe(["a 10 x"]);
            (await ReadAsync(journal, "ids")).ShouldBe(["a 0 "]);
        }

        JournalLayout.Default.ShouldBe(new JournalLayout(256, 32_768));
        (await new SnapshotStorage(_rig.Store.Connect()).LoadAsync("a", info => info is { SequenceNr: 2, Ticks: 7 }, default))
            .ShouldNotBeNull().Payload.ShouldBe(PayloadOf("state"));
        _rig.Store.Keys["ids"] = new StepResult(1) { Value = new byte[] { 3 } };
        (await Should.ThrowAsync<InvalidDataException>(() => ReadAsync(journal, "ids"))).Message.ShouldContain("newer release");
    }

    public void Dispose() => _rig.Dispose();
}
