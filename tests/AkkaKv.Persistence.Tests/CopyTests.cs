using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using AkkaKv.Persistence.Sql.Tests.Support;
using AkkaKv.Testing;

namespace AkkaKv.Persistence.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class CopyTests
{
    private static readonly string[] Red = ["red"];
    private static readonly DateTime Saved = new(2020, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    [Fact]
    public async Task A_journal_moves_to_PostgreSQL_and_back_with_its_numbers_times_tags_snapshots_and_offsets()
    {
        await using PostgresServer postgres = await PostgresServer.StartAsync();
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 1 });
        using ActorSystem system = Start(store, postgres.ConnectionString);
        PersistencePlugins first = PersistencePlugins.Named("akkakv"), sql = PersistencePlugins.Named("sql"), back = PersistencePlugins.Named("back");
        PluginClient source = new(system, first, default), target = new(system, back, default);
        await WriteAsync(source, 1, 10);
        await source.WriteAsync([new Persistent("gone", 7, "emptied")]);
        await source.SaveAsync(new SelectedSnapshot(new SnapshotMetadata("emptied", 7, Saved), "state"));
        await source.DeleteAsync("emptied", 7);

        // The state of a copy that was interrupted, or made while the actors ran.
        (await system.CopyJournalAsync(new(first, sql))).Written.ShouldBe(20);
        await WriteAsync(source, 11, 20);
        await source.DeleteAsync("a", 3);
        var stored = new ProjectionOffset("red", (await source.Events("red").ElementAtAsync(16)).Offset);
        JournalCopyResult moved = await system.CopyJournalAsync(new(first, sql) { Offsets = [stored] });
        var inSql = new ProjectionOffset("red", moved.Offsets[stored].Offset);
        (await Should.ThrowAsync<ArgumentException>(() => system.CopyJournalAsync(new(sql, back)))).Message.ShouldContain("Set MoreIds");
        JournalCopyResult returned = await system.CopyJournalAsync(new(sql, back) { Offsets = [inSql], MoreIds = ["emptied"] });

        (moved.Written, returned.Written, returned.Events, returned.Entities, returned.Snapshots).ShouldBe((20L, 37L, 37L, 3L, 1L));
        (await TextsAsync(target.Events(null))).ShouldBe(await TextsAsync(source.Events(null)));
        (await TextsAsync(target.Events("red").Where(one => one.Offset.CompareTo(returned.Offsets[inSql].Offset) > 0)))
            .ShouldBe(["b 18 e18 1018 red", "a 20 e20 1020 red", "b 20 e20 1020 red"]);
        (moved.LostManifests, returned.LostManifests).ShouldBe((37L, 0L));
        (await target.HighestAsync("emptied"), (await target.LoadAsync("emptied", 7))!.Metadata.Timestamp).ShouldBe((7L, Saved));

        (await Should.ThrowAsync<InvalidDataException>(() => system.CopyJournalAsync(new(first, back) { Offsets = [new("red", Offset.NoOffset())] })))
            .Message.ShouldContain("catch up");
        await target.WriteAsync([new Persistent("foreign", 21, "a")]);
        await WriteAsync(source, 21, 22);
        (await Should.ThrowAsync<InvalidDataException>(() => system.CopyJournalAsync(new(first, back)))).Message.ShouldContain("'a' differ");
        (await target.HighestAsync("a")).ShouldBe(21);
        await Should.ThrowAsync<ArgumentException>(() => system.CopyJournalAsync(new(first, PersistencePlugins.Named("typo"))));
    }

    private static ValueTask<string[]> TextsAsync(IAsyncEnumerable<EventEnvelope> events) =>
        events.Select(one => $"{one.PersistenceId} {one.SequenceNr} {one.Event} {one.Timestamp} {string.Concat(one.Tags)}").ToArrayAsync();

    private static async Task WriteAsync(PluginClient journal, int first, int last)
    {
        for (int number = first; number <= last; number++)
        {
            object payload = number % 2 == 0 ? new Tagged($"e{number}", Red) : $"e{number}";
            foreach (string id in (string[])["a", "b"])
                await journal.WriteAsync([new CopiedEvent(payload, id, number, 1000 + number) { Manifest = "v1" }]);
        }
    }

    private static ActorSystem Start(TestStore store, string connection)
    {
        string database = $"connection-string = \"{connection}\", provider-name = PostgreSQL, auto-initialize = on";
        Config config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = ERROR
            akka.persistence.journal.sql { {{database}} }
            akka.persistence.snapshot-store.sql { {{database}} }
            akka.persistence.query.journal.sql { {{database}}, refresh-interval = 50ms, journal-sequence-retrieval.query-delay = 50ms }
            akka.persistence.query.journal.sql.write-plugin = akka.persistence.journal.sql
            """)
            .WithFallback(new AkkaKvPersistenceOptions().ToConfig())
            .WithFallback(new AkkaKvPersistenceOptions { Identifier = "back", IsDefaultPlugin = false }.ToConfig())
            .WithFallback(SqlPersistence.DefaultConfiguration);
        return ActorSystem.Create("copy", BootstrapSetup.Create().WithConfig(config).And(new AkkaKvPersistenceSetup(_ => store.Client)));
    }
}
