using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;
using AkkaKv.Persistence.Tests.Simulation.World;

namespace AkkaKv.Persistence.Tests.Simulation;

/// <summary>What live queries cost and how soon they deliver, on virtual time.</summary>
public sealed class LiveQueryTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(200, 0)]
    [InlineData(0, 200)]
    public Task Idle_live_queries_send_at_most_600_requests_in_any_minute(int ids, int tags) => Story.RunAsync(async story =>
    {
        RecordingClient writer = story.Start(), reader = story.Start();
        await Task.WhenAll(Enumerable.Range(0, Math.Max(1, ids)).Select(id => story.PersistAsync(writer, $"{id}")));
        Read[] queries =
        [
            .. Enumerable.Range(0, ids).Select(id => Follow(reader, $"events/{id}")),
            .. Enumerable.Range(0, tags).Select(tag => Follow(reader, tag == 0 ? "tags/t" : $"tags/{tag}")),
        ];
        await story.Time.SleepAsync(30 * Second);

        // Eleven minutes have two of the reads that guard against a lost event.
        List<long> totals = [];
        for (; totals.Count <= 660; await story.Time.SleepAsync(Second))
            totals.Add(story.Store.Requests);

        long[] minutes = [.. totals.Zip(totals.Skip(60), static (before, after) => after - before)];
        output.WriteLine($"requests in a minute: {minutes.Min()} to {minutes.Max()}, mean {(totals[^1] - totals[0]) / 11}");
        minutes.Max().ShouldBeLessThanOrEqualTo(600);
        await story.PersistAsync(writer, "0");
        await story.Time.SleepAsync(Second / 5);
        queries[0].Events.Count.ShouldBe(2);
    });

    [Theory]
    [InlineData("tags/t", 1)]
    [InlineData("tags/t", 3)]
    [InlineData(StreamNames.All, 3)]
    public Task An_event_reaches_its_projection_within_100_ms_of_its_offset(string stream, int writers) => Story.RunAsync(async story =>
    {
        const int Events = 100;
        RecordingClient reader = story.Start();
        await reader.MigrateAsync();
        Task<List<TimeSpan>> projecting = ProjectAsync();
        await story.Time.SleepAsync(Second);

        await Task.WhenAll(Enumerable.Range(0, writers).Select(async id =>
        {
            RecordingClient writer = story.Start();
            for (int events = 0; events < Events; events++)
            {
                await story.Time.SleepAsync(story.Time.Millis(0, story.Time.Pick([10, 100, 8000])));
                await story.PersistAsync(writer, $"{id}");
            }
        }));

        List<TimeSpan> delays = await projecting;
        output.WriteLine($"{delays.Count} events came {delays.Min().TotalMilliseconds:0} to {delays.Max().TotalMilliseconds:0} ms after their offsets");
        delays.Max().ShouldBeLessThanOrEqualTo(Second / 10);

        // With equal clocks, an offset is the time in microseconds at which the indexer began to plan it.
        async Task<List<TimeSpan>> ProjectAsync() => await reader.Journal.QueryAsync(stream, 0, long.MaxValue, Second, default)
            .Select(stored => reader.Process.Clock.GetUtcNow() - DateTimeOffset.UnixEpoch.AddMicroseconds(stored.Offset))
            .Take(writers * Events).ToListAsync();
    });

    [Fact]
    public Task A_query_of_one_actor_gets_each_event_within_100_ms_while_the_actor_moves() => Story.RunAsync(async story =>
    {
        RecordingClient[] writers = [story.Start(), story.Start()];
        await writers[0].MigrateAsync();
        Read query = Follow(story.Start(), "events/a");
        await story.Time.SleepAsync(Second);

        for (int events = 1; events <= 100; events++)
        {
            await story.PersistAsync(story.Time.Pick(writers), "a");
            await story.Time.SleepAsync(Second / 10);
            query.Events.Count.ShouldBe(events);
            await story.Time.SleepAsync(story.Time.Millis(0, story.Time.Pick([0, 8000])));
        }
    });

    [Fact]
    public Task A_live_query_gives_offsets_to_the_events_of_a_killed_writer() => Story.RunAsync(async story =>
    {
        RecordingClient writer = story.Start();
        await writer.MigrateAsync();
        Read query = Follow(story.Start(), "tags/t");
        await story.Time.SleepAsync(10 * Second);

        await story.PersistAsync(writer, "a");
        writer.Kill();

        await story.Time.SleepAsync(1.2 * Second);
        query.Events.Count.ShouldBe(1);
    });

    [Fact]
    public Task A_live_query_continues_while_the_watch_fails_or_loses_events() => Story.RunAsync(async story =>
    {
        RecordingClient writer = story.Start(), reader = story.Start();
        await writer.MigrateAsync();
        Read[] queries = [Follow(reader, "tags/t"), Follow(reader, "events/a")];
        story.Store.Faults = new FaultRates { WatchGap = 1 };

        for (int events = 1; events <= 50; events++)
        {
            await story.PersistAsync(writer, "a");
            await story.Time.SleepAsync(1.2 * Second);
            queries.ShouldAllBe(query => query.Events.Count == events);
        }
    });

    [Fact]
    public Task A_process_follows_a_finished_migration_on_a_full_store() => Story.RunAsync(async story =>
    {
        RecordingClient idle = story.Start();
        await idle.AppendAsync(new Append("a", 1, 1, ["t"], Previous: 0) { PrefersLayout1 = true }, bytes: 0);
        await idle.RecoverAsync(new Read("events/a", 1));
        await story.Start().MigrateAsync();

        story.Store.FullUntil = TimeSpan.MaxValue;

        (await idle.RecoverAsync(new Read("events/a", 1))).Events.Count.ShouldBe(1);
    });

    [Fact]
    public Task A_live_query_waits_until_an_empty_journal_has_space_to_begin() => Story.RunAsync(async story =>
    {
        story.Store.FullUntil = 10 * Second;
        RecordingClient reader = story.Start();
        Read query = Follow(reader, StreamNames.All);
        await story.Time.SleepAsync(12 * Second);

        await story.PersistAsync(story.Start(), "a");

        await story.Time.SleepAsync(Second);
        query.Events.Count.ShouldBe(1);
        reader.Warnings.ShouldHaveSingleItem().ShouldContain("has space");
    });

    private static Read Follow(RecordingClient reader, string stream)
    {
        var query = new Read(stream, 0) { IsLive = true };
        _ = reader.QueryAsync(query);
        return query;
    }
}
