using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;
using AkkaKv.Persistence.Tests.Simulation.World;

namespace AkkaKv.Persistence.Tests.Simulation;

/// <summary>The order of offsets through an outage of its key and through restores, on virtual time.</summary>
public sealed class OrderTests
{
    [Fact]
    public Task Appends_continue_while_the_order_is_open_and_keep_it_whatever_the_clocks_say() => Story.RunAsync(async story =>
    {
        RecordingClient[] both = [story.Start(30), story.Start(0)];
        List<Append> before = await HandOffAsync(story, both);

        story.Store.DownKey = EntryStamper.Key;
        TimeSpan began = story.Time.Now;
        List<Append> during = await HandOffAsync(story, both);

        // Each process waits 3 s once, and not for each append.
        (story.Time.Now - began).TotalSeconds.ShouldBeInRange(6, 7);
        during.ShouldAllBe(append => append.IsOrderOpen);
        both.ShouldAllBe(client => client.Journal.OrderWarning != null && client.Warnings.Count(text => text.Contains("is open")) == 1);
        (await both[0].QueryAsync(new Read("tags/t", 0))).Events.Count.ShouldBe(before.Count + during.Count);

        story.Store.DownKey = null;
        await story.Time.SleepAsync(TimeSpan.FromSeconds(3));
        both.ShouldAllBe(client => client.Journal.OrderWarning == null);
        List<Append> after = await HandOffAsync(story, both);
        int[] order = [.. (await both[1].QueryAsync(new Read("tags/t", 0))).Events.Select(static seen => seen.Append)];
        order.ShouldBe(before.Concat(during).Concat(after).Select(static append => append.Number));
    });

    [Fact]
    public Task An_idle_process_stops_reporting_an_open_order_once_a_full_store_has_space() => Story.RunAsync(async story =>
    {
        RecordingClient[] both = [story.Start(), story.Start()];
        await HandOffAsync(story, both);

        (story.Store.FullKeys, story.Store.FullUntil) = (EntryStamper.Key, story.Time.Now + TimeSpan.FromSeconds(10));
        (await story.PersistAsync(both[0], "0")).IsOrderOpen.ShouldBeTrue();
        await story.Time.SleepAsync(TimeSpan.FromSeconds(14));

        both[0].Journal.OrderWarning.ShouldBeNull();
    });

    [Fact]
    public Task A_lone_writer_only_reads_the_key_of_the_order() => Story.RunAsync(async story =>
    {
        RecordingClient[] lone = [story.Start()];
        await HandOffAsync(story, lone);
        long version = story.Store.Keys[EntryStamper.Key].Stored.Version;

        await HandOffAsync(story, lone);

        story.Store.Keys[EntryStamper.Key].Stored.Version.ShouldBe(version);
    });

    [Fact]
    public Task Offsets_after_each_restore_exceed_those_of_a_process_whose_clock_was_ahead() => Story.RunAsync(async story =>
    {
        await story.Start().MigrateAsync();
        (var backup, long stored) = (story.Store.Backup(), 0L);

        foreach ((int restores, int skewSeconds) in ((int[])[3600, 30, -30]).Index())
        {
            RecordingClient process = story.Start(skewSeconds);
            await story.PersistAsync(process, $"{restores}");
            long offset = (await process.QueryAsync(new Read(StreamNames.All, 0))).Events.ShouldHaveSingleItem().Offset;
            offset.ShouldBeGreaterThan(stored);
            stored = offset;
            await story.Store.RestoreAsync(backup, $"{restores + 1}", new VirtualProcess(story.Time, "tool"), static () => { });
        }
    });

    private static async Task<List<Append>> HandOffAsync(Story story, RecordingClient[] processes)
    {
        List<Append> appends = [];
        while (appends.Count < 40)
            appends.Add(await story.PersistAsync(processes[appends.Count % processes.Length], $"{appends.Count % 4}"));
        return appends;
    }
}
