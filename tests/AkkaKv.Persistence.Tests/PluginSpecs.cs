using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.TestKit;
using Akka.TestKit.Xunit;
using AkkaKv.Api;

namespace AkkaKv.Persistence.Tests;

public sealed class EmbeddedSpecs(NodeProgram node) : PluginSpecs(node.Embedded), IClassFixture<NodeProgram>;

[Trait(Tier.Name, Tier.Full)]
public sealed class HttpSpecs(NodeProgram node) : PluginSpecs(node.Http), IClassFixture<NodeProgram>;

/// <summary>The contract of Akka.Persistence for journals, snapshot stores and queries.</summary>
public abstract class PluginSpecs(IStrongStore store) : TestKit(SetupOf(store))
{
    private const long Max = long.MaxValue;
    private const string Id = "/system/{a} ü%/0";

    private static readonly Config Settings = ConfigurationFactory.ParseString("""
        akka.loglevel = ERROR
        akka.log-dead-letters = off
        akka.test.single-expect-default = 20s
        akka.actor.serializers.note = "AkkaKv.Persistence.Tests.NoteSerializer, AkkaKv.Persistence.Tests"
        akka.actor.serialization-bindings { "AkkaKv.Persistence.Tests.Note, AkkaKv.Persistence.Tests" = note }
        akka.persistence.journal.akkakv {
          event-adapters.note = "AkkaKv.Persistence.Tests.NoteAdapter, AkkaKv.Persistence.Tests"
          event-adapter-bindings { "AkkaKv.Persistence.Tests.Note, AkkaKv.Persistence.Tests" = note }
        }
        """);

    private IActorRef Journal => Akka.Persistence.Persistence.Instance.Apply(Sys).JournalFor(null);

    private IActorRef Snapshots => Akka.Persistence.Persistence.Instance.Apply(Sys).SnapshotStoreFor(null);

    private AkkaKvReadJournal Queries => Sys.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier);

    [Fact]
    public async Task A_replay_keeps_its_bounds_and_a_deletion_keeps_the_highest_number()
    {
        (await ReplayAsync()).ShouldBe("highest 0");
        await DeleteAsync(Max);
        await PersistAsync(Start(Id), "a", "b", "c", "d");

        (await ReplayAsync()).ShouldBe("1=a 2=b 3=c 4=d highest 4");
        (await ReplayAsync(from: 3)).ShouldBe("3=c 4=d highest 4");
        (await ReplayAsync(from: 2, to: 2)).ShouldBe("2=b highest 4");
        (await ReplayAsync(from: 2, to: 4, max: 2)).ShouldBe("2=b 3=c highest 4");
        (await ReplayAsync(max: 0)).ShouldBe("highest 4");
        (await ReplayAsync(from: 3, to: 2)).ShouldBe("highest 4");
        await DeleteAsync(2);
        await DeleteAsync(1);
        (await ReplayAsync(max: 1)).ShouldBe("3=c highest 4");
        await DeleteAsync(Max);
        (await ReplayAsync()).ShouldBe("highest 4");
        await PersistAsync(Start(Id), "e");
        (await ReplayAsync()).ShouldBe("5=e highest 5");
    }

    [Fact]
    public async Task A_query_completes_when_exactly_its_events_were_requested()
    {
        await PersistAsync(Start(Id), "a", new Note("b"));

        await RequestAsync(Queries.CurrentEventsByPersistenceId(Id, 0, Max), 3);
        await RequestAsync(Queries.EventsByPersistenceId(Id, 0, 1), 1);
        await RequestAsync(Queries.CurrentEventsByTag("notes", Offset.NoOffset()), 2);
        await RequestAsync(Queries.CurrentEventsByTag("none", Offset.NoOffset()), 0);
        await RequestAsync(Queries.CurrentPersistenceIds(), 1);

        async Task RequestAsync<T>(Source<T, Akka.NotUsed> query, int count)
        {
            var subscriber = new CountingSubscriber<T>(count);
            query.RunWith(Sink.FromSubscriber(subscriber), Sys);
            (await subscriber.Completed.WaitAsync(TimeSpan.FromSeconds(20))).ShouldBe(count);
        }
    }

    [Fact]
    public async Task An_invalid_atomic_write_is_rejected_whole_and_the_others_are_stored()
    {
        object[][] writes =
            [["a"], ["b", new Note("unserializable")], [new byte[17 << 20]], [Tag("c", new string('t', 961))], [Tag("d", "\ud800")], ["e"]];
        int number = 0;
        AtomicWrite[] atomic = [.. writes.Select(events => new AtomicWrite(
            events.Select(payload => (IPersistentRepresentation)new Persistent(payload, ++number, Id)).ToImmutableList()))];

        Journal.Tell(new WriteMessages(atomic, TestActor, 1), TestActor);

        WriteMessageRejected[] rejected = [.. (await ReceiveNAsync(8).ToListAsync()).OfType<WriteMessageRejected>()];
        rejected.Select(reply => reply.Persistent.SequenceNr).ShouldBe([2, 3, 4, 5, 6]);
        rejected[2].Cause.Message.ShouldContain("at most 16777216 bytes");
        rejected[3].Cause.Message.ShouldContain("1 to 960 characters");
        (await ReplayAsync()).ShouldBe("1=a 7=e highest 7");
    }

    [Fact]
    public async Task Old_incarnations_fail_and_do_not_disturb_the_new_one()
    {
        object[] attempts = [.. Enumerable.Repeat("old", 12), new Note("unserializable"), new Note("unadaptable")];
        IActorRef[] old = [.. attempts.Select(_ => Start(Id))];
        foreach (IActorRef actor in old)
            await PersistAsync(actor);
        IActorRef current = Start(Id);
        await PersistAsync(current, "new");

        foreach ((IActorRef actor, object attempt) in old.Zip(attempts))
        {
            TestProbe probe = CreateTestProbe();
            await probe.WatchAsync(actor);
            actor.Tell(new[] { attempt }, probe);
            Exception failure = await probe.ExpectMsgAsync<Exception>();
            (failure is JournalConflictException { SequenceNr: 1 }).ShouldBe(attempt is not Note { Text: "unadaptable" });
            await probe.ExpectTerminatedAsync(actor);
        }

        await PersistAsync(current, "next");
        (await ReplayAsync()).ShouldBe("1=new 2=next highest 2");
    }

    [Fact]
    public async Task Serializers_and_adapters_get_their_manifests_and_a_split_event_is_not_skipped()
    {
        await PersistAsync(Start(Id), new Note("n"));

        (await ReplayAsync()).ShouldBe("1=n note-1 1=adapted highest 1");
        IImmutableList<EventEnvelope> parts = await AllAsync(Queries.CurrentEventsByTag("notes", Offset.NoOffset()));
        parts[0].Tags.ShouldBe(["notes"]);
        parts[0].Timestamp.ShouldBePositive();
        (await TextAsync(Queries.CurrentEventsByTag("notes", parts[0].Offset))).ShouldBe("n note-1 adapted");
        (await TextAsync(Queries.CurrentEventsByTag("notes", parts[1].Offset))).ShouldBe("");
    }

    [Fact]
    public async Task Queries_find_present_and_later_events_and_a_tag_outlives_the_deletions_of_its_actors()
    {
        (await TextAsync(Queries.CurrentEventsByTag("red", Offset.NoOffset()))).ShouldBe("");
        IActorRef first = Start(Id);
        await PersistAsync(first, Tag("a", "red", "blue"), "b");
        TestProbe byTag = Follow(Queries.EventsByTag("red", Offset.NoOffset())), ids = Follow(Queries.PersistenceIds());
        Task<string> byId = TextAsync(Queries.EventsByPersistenceId(Id, 2, 3));
        Offset offset = (await byTag.ExpectMsgAsync<EventEnvelope>()).Offset;
        await ids.ExpectMsgAsync(Id);

        await PersistAsync(Start("second"), Tag("c", "red"));
        await PersistAsync(first, Tag("d", "red"), "e");
        await SaveAsync(0, "no events", "third");

        (await byId).ShouldBe("b d");
        (await byTag.ExpectMsgAsync<EventEnvelope>()).PersistenceId.ShouldBe("second");
        (await byTag.ExpectMsgAsync<EventEnvelope>()).SequenceNr.ShouldBe(3);
        await ids.ExpectMsgAsync("second");
        string.Join(' ', await AllAsync(Queries.CurrentPersistenceIds())).ShouldBe($"{Id} second third");
        await DeleteAsync(3);
        (await TextAsync(Queries.CurrentEventsByPersistenceId(Id, 0, Max))).ShouldBe("e");
        (await TextAsync(Queries.CurrentEventsByPersistenceId(Id, 0, 0))).ShouldBe("");
        (await TextAsync(Queries.CurrentEventsByPersistenceId(Id, 9, Max))).ShouldBe("");
        (await TextAsync(Queries.CurrentEventsByTag("red", offset))).ShouldBe("c d");
        await Queries.DeleteEventsByTagAsync("red", offset);
        (await TextAsync(Queries.CurrentEventsByTag("red", Offset.NoOffset()))).ShouldBe("c d");
        (await TextAsync(Queries.CurrentEventsByTag("blue", Offset.NoOffset()))).ShouldBe("a");
        Should.Throw<ArgumentException>(() => Queries.EventsByTag("red", Offset.TimeBasedUuid(Guid.NewGuid())));
    }

    [Fact]
    public async Task All_events_and_the_last_ones_are_found_now_and_later()
    {
        (await TextAsync(Queries.CurrentAllEvents(Offset.FromEnd(2)))).ShouldBe("");
        (IActorRef first, IActorRef second) = (Start(Id), Start("second"));
        await PersistAsync(first, Tag("a", "red"), "b");
        await PersistAsync(second, Tag("c", "red"));
        await PersistAsync(first, Tag("d", "red"), "e");

        IImmutableList<EventEnvelope> all = await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset()));
        all.Select(envelope => envelope.Event).ShouldBe(["a", "b", "c", "d", "e"]);
        (await TextAsync(Queries.CurrentAllEvents(all[0].Offset))).ShouldBe("b c d e");
        (await TextAsync(Queries.CurrentEventsByTag("red", all[2].Offset))).ShouldBe("d");
        (await TextAsync(Queries.CurrentEventsByTag("red", Offset.FromEnd(2)))).ShouldBe("c d");
        (await TextAsync(Queries.CurrentEventsByTag("red", Offset.FromEnd(9)))).ShouldBe("a c d");
        await DeleteAsync(3);
        (await TextAsync(Queries.CurrentAllEvents(Offset.FromEnd(2)))).ShouldBe("c e");
        TestProbe live = Follow(Queries.AllEvents(Offset.FromEnd(1))), red = Follow(Queries.EventsByTag("red", Offset.FromEnd(1)));
        ((await live.ExpectMsgAsync<EventEnvelope>()).Event, (await red.ExpectMsgAsync<EventEnvelope>()).Event).ShouldBe(("e", "d"));
        await PersistAsync(second, Tag("f", "red"));
        ((await live.ExpectMsgAsync<EventEnvelope>()).Event, (await red.ExpectMsgAsync<EventEnvelope>()).Event).ShouldBe(("f", "f"));
        await Queries.TrimAllEventsAsync(all[2].Offset);
        (await TextAsync(Queries.CurrentAllEvents(Offset.NoOffset()))).ShouldBe("e f");
    }

    [Fact]
    public async Task An_erased_entity_is_in_no_query_and_its_old_incarnation_cannot_continue()
    {
        IActorRef old = Start(Id);
        await PersistAsync(old, Tag("a", "red"), Tag("b", "blue"));
        await PersistAsync(Start("second"), Tag("c", "red"));
        await SaveAsync(1, "state");
        await DeleteAsync(1);

        await Queries.EraseAsync([Id, "unknown"]);

        (await RefusalOfSnapshotAsync(2)).ShouldContain("was erased");
        (await ReplayAsync(), await LoadAsync(new(Max))).ShouldBe(("highest 0", null));
        (await AllAsync(Queries.CurrentPersistenceIds())).ShouldBe(["second"]);
        (await TextAsync(Queries.CurrentEventsByTag("red", Offset.NoOffset()))).ShouldBe("c");
        (await TextAsync(Queries.CurrentEventsByTag("blue", Offset.NoOffset()))).ShouldBe("");
        (await RefusalOfSnapshotAsync(2)).ShouldContain("was erased");
        old.Tell(new object[] { "late" }, TestActor);
        await ExpectMsgAsync<JournalConflictException>();
        await PersistAsync(Start(Id), "again");
        (await TextAsync(Queries.CurrentAllEvents(Offset.NoOffset()))).ShouldBe("c again");
        await SaveAsync(1, "new");
        (await LoadAsync(new(Max))).ShouldBe("new");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    public async Task An_erased_entity_without_events_here_saves_snapshots_only_after_a_recovery(int number)
    {
        await SaveAsync(number, "state");

        await Queries.EraseAsync([Id]);

        (await RefusalOfSnapshotAsync(number)).ShouldContain("was erased");
        (await LoadAsync(new(Max))).ShouldBeNull();
        await SaveAsync(number, "new");
    }

    [Fact]
    public async Task An_event_or_a_snapshot_that_cannot_be_read_is_named_and_a_query_can_resume_after_it()
    {
        await PersistAsync(Start(Id), "a", new Note("unreadable"), "c");
        await SaveAsync(3, new Note("unreadable"));
        long offset = ((Sequence)(await AllAsync(Queries.CurrentAllEvents(Offset.FromEnd(1))))[0].Offset).Value - 2;

        Exception? failure = await Record.ExceptionAsync(() => AllAsync(Queries.EventsByTag("notes", Offset.NoOffset())));

        failure.ShouldNotBeNull().Message.ShouldStartWith($"Event 2 of '{Id}' at offset {offset} cannot be read.");
        (await TextAsync(Queries.CurrentAllEvents(Offset.Sequence(offset)))).ShouldBe("c");
        Journal.Tell(new ReplayMessages(2, Max, Max, Id, TestActor), TestActor);
        (await ExpectMsgAsync<ReplayMessagesFailure>()).Cause.Message.ShouldContain($"Event 2 of '{Id}'");
        (await Snapshots.Ask<LoadSnapshotFailed>(new LoadSnapshot(Id, new(Max), Max), RemainingOrDefault)).Cause.Message.ShouldContain($"Snapshot 3 of '{Id}'");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task An_atomic_write_of_15_MiB_comes_back_whole()
    {
        byte[] large = new byte[9 << 20];
        new Random(1).NextBytes(large);
        byte[][] events = [large, .. large.Chunk(64 << 10).Take(96)];
        await PersistAsync(Start(Id), [.. events.Select(bytes => Tag(bytes, "large"))]);

        // An erasure empties the logs, so the events then come from pages.
        await PersistAsync(Start("other"), "x");
        await Queries.EraseAsync(["other"]);

        foreach (var query in new[] { Queries.CurrentAllEvents(Offset.NoOffset()), Queries.CurrentEventsByTag("large", Offset.NoOffset()) })
            (await AllAsync(query)).Where((one, index) => events[index].AsSpan().SequenceEqual((byte[])one.Event)).Count().ShouldBe(97);
    }

    [Fact]
    public async Task Snapshots_are_selected_replaced_and_deleted_by_number_and_time()
    {
        (await LoadAsync(new(Max))).ShouldBeNull();
        foreach (int number in new[] { 1, 4, 2, 3 })
            await SaveAsync(number, $"s{number}");
        await SaveAsync(4, new Note("n"));

        (await LoadAsync(new(Max))).ShouldBe(new Note("n note-1"));
        (await LoadAsync(new(3))).ShouldBe("s3");
        (await LoadAsync(new(3, Day(2)))).ShouldBe("s2");
        (await LoadAsync(new(Max, Day(2), 3))).ShouldBeNull();
        (await LoadAsync(new(2, Day(9), 0, Day(3)))).ShouldBeNull();
        await Snapshots.Ask<DeleteSnapshotSuccess>(new DeleteSnapshot(new(Id, 4, DateTime.MinValue)), RemainingOrDefault);
        await Snapshots.Ask<DeleteSnapshotSuccess>(new DeleteSnapshot(new(Id, 3, Day(2))), RemainingOrDefault);
        await Snapshots.Ask<DeleteSnapshotSuccess>(new DeleteSnapshot(new(Id, 3, Day(4))), RemainingOrDefault);
        await Snapshots.Ask<DeleteSnapshotsSuccess>(new DeleteSnapshots(Id, new(3, Day(2))), RemainingOrDefault);
        (await LoadAsync(new(Max))).ShouldBe("s3");
        (await LoadAsync(new(2))).ShouldBeNull();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Large_events_and_a_snapshot_of_several_values_come_back_whole()
    {
        byte[] large = new byte[3 << 20];
        new Random(1).NextBytes(large);
        IActorRef actor = Start(Id);
        await PersistAsync(actor, large[..32_000]);
        await PersistAsync(actor, large[..524_000]);
        for (int count = 0; count < 260; count++)
            await PersistAsync(actor, "small");
        await SaveAsync(1, large);

        ActorSystem other = ActorSystem.Create("other", Sys.Settings.Setup);
        IImmutableList<EventEnvelope> events =
            await AllAsync(other.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier).CurrentEventsByPersistenceId(Id, 0, Max));
        await PersistAsync(other.ActorOf(Props.Create(() => new Diary(Id))), "elsewhere");
        await other.Terminate();

        events.Count.ShouldBe(262);
        large.AsSpan(0, 524_000).SequenceEqual((byte[])events[1].Event).ShouldBeTrue();
        (await LoadAsync(new(Max))).ShouldBeOfType<byte[]>().AsSpan().SequenceEqual(large).ShouldBeTrue();
        actor.Tell(new object[] { "late" }, TestActor);
        await ExpectMsgAsync<JournalConflictException>();
    }

    private static ActorSystemSetup SetupOf(IStrongStore store) => BootstrapSetup.Create()
        .WithConfig(Settings.WithFallback(new AkkaKvPersistenceOptions { Bucket = $"strong:{Guid.NewGuid()}" }.ToConfig()))
        .And(new AkkaKvPersistenceSetup(_ => store));

    private static Tagged Tag(object payload, params string[] tags) => new(payload, tags);

    private static DateTime Day(int number) => DateTime.UnixEpoch.AddDays(number);

    private IActorRef Start(string id) => Sys.ActorOf(Props.Create(() => new Diary(id)));

    private Task<long> PersistAsync(IActorRef actor, params object[] events) => actor.Ask<long>(events, RemainingOrDefault);

    private async Task DeleteAsync(long to)
    {
        Journal.Tell(new DeleteMessagesTo(Id, to, TestActor), TestActor);
        await ExpectMsgAsync<DeleteMessagesSuccess>();
    }

    private async Task<string> ReplayAsync(long from = 1, long to = Max, long max = Max)
    {
        Journal.Tell(new ReplayMessages(from, to, max, Id, TestActor), TestActor);
        var seen = new List<string>();
        object reply;
        while ((reply = await ExpectMsgAsync<object>()) is ReplayedMessage { Persistent: var message })
            seen.Add($"{message.SequenceNr}={message.Payload} ");
        return $"{string.Concat(seen)}highest {reply.ShouldBeOfType<RecoverySuccess>($"{reply}").HighestSequenceNr}";
    }

    private Task<SaveSnapshotSuccess> SaveAsync(int number, object state, string id = Id) =>
        Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(new SnapshotMetadata(id, number, Day(number)), state), RemainingOrDefault);

    private async Task<string> RefusalOfSnapshotAsync(int number) =>
        (await Snapshots.Ask<SaveSnapshotFailure>(new SaveSnapshot(new(Id, number, Day(number)), "late"), RemainingOrDefault)).Cause.Message;

    private async Task<object?> LoadAsync(SnapshotSelectionCriteria criteria)
    {
        SelectedSnapshot? found = (await Snapshots.Ask<LoadSnapshotResult>(new LoadSnapshot(Id, criteria, Max), RemainingOrDefault)).Snapshot;
        found?.Metadata.Timestamp.ShouldBe(Day((int)found.Metadata.SequenceNr));
        return found?.Snapshot;
    }

    private Task<IImmutableList<T>> AllAsync<T>(Source<T, NotUsed> source) =>
        source.RunWith(Sink.Seq<T>(), Sys.Materializer()).WaitAsync(RemainingOrDefault);

    private async Task<string> TextAsync(Source<EventEnvelope, NotUsed> source) =>
        string.Join(' ', (await AllAsync(source)).Select(envelope => envelope.Event));

    private TestProbe Follow<T>(Source<T, NotUsed> source)
    {
        TestProbe probe = CreateTestProbe();
        _ = source.RunForeach(item => probe.Ref.Tell(item!, ActorRefs.NoSender), Sys.Materializer());
        return probe;
    }
}
