using System.Collections.Concurrent;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Layouts;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Storage;

public sealed class FaultTests
{
    private const string Tag = "tags/all";
    private static readonly JournalLayout Small = new(Slots: 4, PageBytes: 120);
    private static readonly string[] Ids = ["a", "b", "deleting"];

    [Theory]
    [InlineData("layout 1", 20)]
    [InlineData("layout 2", 3)]
    [InlineData("migrating", 3)]
    public Task Racing_incarnations_keep_one_history_through_unknown_outcomes_and_crashes(string journal, int seeds) =>
        SweepAsync(1, seeds, seed => RaceAsync(journal, seed));

    [Theory]
    [InlineData("layout 1", 180)]
    [InlineData("layout 2", 100)]
    [InlineData("migrating", 100)]
    [Trait(Tier.Name, Tier.Full)]
    public Task The_history_holds_for_more_seeds(string journal, int seeds) => SweepAsync(21, seeds, seed => RaceAsync(journal, seed));

    [Fact]
    public Task A_snapshot_is_whole_and_no_older_than_the_last_acknowledged_one() => SweepAsync(1, 10, async seed =>
    {
        var store = new FakeStore();
        var network = new FaultyNetwork(store, seed);
        await Task.WhenAll(SaveAsync(), SaveAsync());

        async Task SaveAsync()
        {
            for (int number = 1, acknowledged = 0; number < 8; number++)
            {
                var crashing = new SnapshotStorage(store.Connect(network.Link(network.Next(30))));
                Payload saved = PayloadOf(new string((char)('a' + network.Next(26)), 300_000));
                Exception? failure = await Record.ExceptionAsync(() => crashing.SaveAsync("a", number, 0, saved, default));
                failure?.ShouldBeAssignableTo<IOException>();
                acknowledged = failure is null ? number : acknowledged;

                var loaded = await new SnapshotStorage(store.Connect(network.Link(int.MaxValue))).LoadAsync("a", _ => true, default);
                (loaded?.Info.SequenceNr ?? 0).ShouldBeGreaterThanOrEqualTo(acknowledged);
                if (loaded?.Payload.Data is { } data)
                    data.Span.Count(data[0]).ShouldBe(300_000);
            }
        }
    });

    private static Task SweepAsync(int first, int count, Func<int, Task> run) => JournalBucket.ForEachAsync(
        Enumerable.Range(first, count),
        async seed => (await Record.ExceptionAsync(() => Task.Run(() => run(seed)).WaitAsync(Wait.Long))).ShouldBeNull($"seed {seed}"));

    private static async Task RaceAsync(string journal, int seed)
    {
        using var rig = new JournalRig();
        var network = new FaultyNetwork(rig.Store, seed);
        var history = new History();
        if (journal == "migrating")
            await rig.Store.Open(Small).AppendAsync(Append("a", 1, 1, "", "all"));
        Task writers = Task.WhenAll(Enumerable.Range(0, 3).Select(async _ =>
        {
            for (int life = 0; life < 4; life++)
            {
                IEventStore process = Open(network.Next(journal == "layout 1" ? 400 : 1200));
                Task acting = Task.WhenAll(Ids.Select(id => ActAsync(process, id, network, history)));
                if (journal == "migrating" && life > 0)
                    (await Record.ExceptionAsync(() => ((JournalStore)Open(network.Next(90))).MigrateAsync(default)))?.ShouldBeOfType<EndOfStreamException>();
                await acting;
            }
        }));
        IEventStore reader = Open(int.MaxValue);
        Task<StoredEvent[]> live = reader.QueryAsync(Tag, 0, long.MaxValue, TimeSpan.FromMilliseconds(2), default)
            .TakeWhile(stored => stored.PersistenceId != "end").ToArrayAsync().AsTask();
        await writers;
        await network.DeliverAllAsync();
        IEventStore last = Open(int.MaxValue);

        // This gives the events of crashed processes their offsets, so the next one is the last.
        await ReadAsync(last, StreamNames.Ids);
        await last.AppendAsync(Append("end", 1, 1, "", "all"));

        await CheckAsync(await live, last, network, history);
        if (last is not JournalStore migrated)
            return;
        await migrated.MigrateAsync(default);
        string[] listed = await ReadAsync(last, StreamNames.All);
        foreach (string id in Ids)
            listed.Where(text => text.Split(' ')[0] == id).ShouldBe(await ReadAsync(last, StreamNames.Events + id));

        IEventStore Open(int requests) => journal == "layout 1" ? rig.Store.Open(Small, network.Link(requests)) : rig.Open(network.Link(requests));
    }

    private static async Task CheckAsync(StoredEvent[] all, IEventStore last, FaultyNetwork network, History history)
    {
        HashSet<string> texts = [.. all.Select(TextOf)];
        texts.ShouldNotBeEmpty();
        history.Replayed.ShouldBeSubsetOf(texts);
        foreach ((Change append, bool? outcome) in history.Appends)
        {
            int found = append.Events.Count(stored => texts.Contains(TextOf(stored)));
            found.ShouldBe((outcome ?? found > 0) ? append.Events.Count : 0);
        }

        foreach (IGrouping<string, StoredEvent> actor in all.GroupBy(stored => stored.PersistenceId))
        {
            actor.Select(stored => (int)stored.SequenceNr).ShouldBe(Enumerable.Range(1, actor.Count()));
            StreamHead head = await last.HeadAsync(StreamNames.Events + actor.Key, default);
            head.Highest.ShouldBe(actor.Count());
            (await ReadAsync(last, StreamNames.Events + actor.Key)).ShouldBe([.. actor.Skip((int)head.DeletedTo).Select(TextOf)]);
        }

        int resumed = network.Next(all.Length);
        (await ReadAsync(last, Tag, all[resumed].Offset + 1, all[^1].Offset)).ShouldBe([.. all.Skip(resumed + 1).Select(TextOf)]);
        (await ReadAsync(last, StreamNames.Ids)).ShouldBe([.. all.Select(stored => $"{stored.PersistenceId} 0 ").Distinct(), "end 0 "]);
    }

    // Recovers and appends, until its process crashes.
    private static async Task ActAsync(IEventStore process, string id, FaultyNetwork network, History history)
    {
        string stream = StreamNames.Events + id;
        Change? open = null;
        try
        {
            while (true)
            {
                long known = history.Appends.Where(done => done.Outcome == true && done.Append.Stream == stream)
                    .Select(done => done.Append.Highest).DefaultIfEmpty().Max();
                long highest = (await process.HeadAsync(stream, default)).Highest;
                highest.ShouldBeGreaterThanOrEqualTo(known);
                await process.ReplayAsync(stream, highest - 5, highest, long.MaxValue, stored => history.Replayed.Add(TextOf(stored)));
                for (bool isStored = true; isStored;)
                {
                    open = Append(id, highest + 1, 1 + network.Next(3), $"{network.Next(int.MaxValue)}", "all");
                    isStored = await process.AppendAsync(open);
                    history.Appends.Add((open, isStored));
                    (highest, open) = (open.Highest, null);
                    if (isStored && id == "deleting" && network.Next(3) == 0)
                    {
                        long to = highest - network.Next(8);
                        await process.DeleteAsync(stream, to);
                        (await ReadAsync(process, stream, 0, to)).ShouldBeEmpty();
                    }
                }
            }
        }
        catch (IOException)
        {
            if (open is not null)
                history.Appends.Add((open, null));
        }
    }

    private sealed class History
    {
        public ConcurrentBag<(Change Append, bool? Outcome)> Appends { get; } = [];

        public ConcurrentBag<string> Replayed { get; } = [];
    }
}
