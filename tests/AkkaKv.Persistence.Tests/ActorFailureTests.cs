using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Tests.Storage;
using AkkaKv.Testing;

namespace AkkaKv.Persistence.Tests;

/// <summary>What real persistent actors see after a failure, where Akka calls the plugins in its own ways.</summary>
public sealed class ActorFailureTests
{
    private const string Bucket = "strong:journal.akkakv";

    [Fact]
    public async Task A_snapshot_that_cannot_be_serialized_leaves_the_good_one_with_its_number()
    {
        await using var program = new Program(new FakeStore());
        IActorRef actor = await program.StartWithOnlyASnapshotAsync();

        await actor.Ask<SaveSnapshotFailure>(new Save(new Unserializable()), Wait.Long);

        (await program.StartWriter("a").Ask<string>(Show.Instance, Wait.Long)).ShouldBe("good");
    }

    [Fact]
    public async Task A_snapshot_that_fails_after_it_has_replaced_the_good_one_is_not_deleted()
    {
        var store = new FakeStore();
        var refused = new KvError(KvErrorCode.InvalidKey, "The test refuses this.");
        await using var program = new Program(new FakeStore.Link(step =>
            Task.FromResult(step.Kind == StepKind.Delete && step.Key.Span.StartsWith("snapshots/"u8) ? refused : store.Run(step))));
        IActorRef actor = await program.StartWithOnlyASnapshotAsync();

        await actor.Ask<SaveSnapshotFailure>(new Save("better"), Wait.Long);

        (await program.StartWriter("a").Ask<string>(Show.Instance, Wait.Long)).ShouldBe("better");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task An_actor_whose_log_has_no_majority_does_not_delay_those_of_other_logs()
    {
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 7, Settings = { ["Cluster:Partitions"] = "64" } });
        var logs = new ConcurrentDictionary<string, string>();
        string[] ids = [.. Enumerable.Range(10, 20).Select(number => $"actor-{number}")];
        await using var program = new Program(new FakeStore.Link(step =>
        {
            foreach (string id in FakeStore.IsEntry(step) ? ids.Where(id => step.Value.Span.IndexOf(Encoding.ASCII.GetBytes(id)) >= 0).ToArray() : [])
                logs[id] = FakeStore.KeyOf(step);
            return store.Nodes[0].Client.ExecuteAsync(new StrongRequest(Bucket, [step])).AsTask();
        }));
        Dictionary<string, IActorRef> actors = ids.ToDictionary(id => id, program.StartWriter);
        await Task.WhenAll(actors.Values.Select(actor => actor.Ask<long>("first", Wait.Long)));
        Dictionary<string, string[]> owners = [];
        foreach (string id in ids)
            owners[id] = [.. (await store.Nodes[0].Api.PlacementAsync(EntryKey.FromText(Bucket, logs[id]))).Value.Owners.Select(owner => owner.Name)];
        (string stuck, string[] cut) = (ids[0], [.. owners[ids[0]].Except([store.Nodes[0].Name]).Take(2)]);
        string[] healthy = [.. ids.Where(id => !cut.All(owners[id].Contains))];
        await store.CutAsync([.. store.Nodes.Where(node => cut.Contains(node.Name))]);

        Task<long> waiting = actors[stuck].Ask<long>("second", 2 * Wait.Long);
        await actors[stuck].Ask<ActorIdentity>(new Identify(0), Wait.Long);
        long[] numbers = await Task.WhenAll(healthy.Select(id => actors[id].Ask<long>("second", Wait.Long / 2)));

        numbers.ShouldNotBeEmpty();
        numbers.ShouldAllBe(number => number == 2);
        waiting.IsCompleted.ShouldBeFalse();
        await store.HealAsync();
        (await waiting).ShouldBe(2);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task An_actor_of_an_erased_entity_changes_nothing_of_the_next_one(bool hasPersisted, bool isInOtherProcess)
    {
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 1 });
        await using Program program = new(store.Client), other = new(store.Client);
        IActorRef first = program.StartWriter("a");
        await first.Ask<long>("erased 1", Wait.Long);
        await first.Ask<long>("erased 2", Wait.Long);
        IActorRef stale = hasPersisted ? first : (isInOtherProcess ? other : program).StartWriter("a");
        await stale.Ask<string>(Show.Instance, Wait.Long);
        await program.Journal.EraseAsync(["a"]);
        IActorRef next = program.StartWriter("a");
        await next.Ask<long>("new 1", Wait.Long);
        await next.Ask<long>("new 2", Wait.Long);

        await stale.Ask<SaveSnapshotFailure>(new Save("erased 2"), Wait.Long);
        await stale.Ask<DeleteMessagesFailure>(2L, Wait.Long);
        await stale.Ask<JournalConflictException>("erased 3", Wait.Long);

        (await program.StartWriter("a").Ask<string>(Show.Instance, Wait.Long)).ShouldBe("new 2");
        (await next.Ask<long>("new 3", Wait.Long)).ShouldBe(3);
    }

    [Fact]
    public async Task An_event_or_a_snapshot_that_would_not_read_back_is_refused()
    {
        await using var program = new Program(new FakeStore());
        IActorRef actor = program.StartWriter("a");
        var order = new Order(1);
        order.Add("milk");

        (await actor.Ask<Exception>(new Event(order), Wait.Long)).Message.ShouldStartWith("Order._lines would not read back.");
        (await actor.Ask<SaveSnapshotFailure>(new Save(new[] { order }), Wait.Long)).Cause.Message.ShouldContain("[0]._lines");
        var readable = new Placed(Guid.NewGuid(), new List<string> { "milk" }, new Dictionary<string, decimal> { ["a"] = 1.5m }, DateTimeOffset.UtcNow, actor, 7)
        {
            Cache = "may be lost",
        };
        (await actor.Ask<long>(new Event(readable), Wait.Long)).ShouldBe(2);
    }

    private sealed record Event(object Value);

    private sealed record Placed(
        Guid Id, IReadOnlyList<string> Lines, IDictionary<string, decimal> Prices, DateTimeOffset At, IActorRef ReplyTo, object Extra)
    {
        [Newtonsoft.Json.JsonIgnore]
        public string? Cache { get; init; }

        public int Count => Lines.Count;
    }

    private sealed class Order(int id)
    {
        private readonly List<string> _lines = [];

        public int Id => id;

        public void Add(string line) => _lines.Add(line);
    }

    private sealed record Save(object State);

    private sealed record Show
    {
        public static Show Instance { get; } = new();
    }

    private sealed class Unserializable
    {
        public string Text => throw new NotSupportedException($"{GetType().Name} cannot be stored.");
    }

    private sealed class Program(IStrongStore store) : IAsyncDisposable
    {
        private readonly ActorSystem _system = ActorSystem.Create("program", BootstrapSetup.Create()
            .WithConfig(ConfigurationFactory.ParseString("akka.loglevel = OFF").WithFallback(new AkkaKvPersistenceOptions().ToConfig()))
            .And(new AkkaKvPersistenceSetup(_ => store)));

        public Program(FakeStore store)
            : this(new FakeStore.Link(step => Task.FromResult(store.Run(step))))
        {
        }

        public AkkaKvReadJournal Journal => _system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier);

        public IActorRef StartWriter(string id) => _system.ActorOf(Props.Create(() => new Writer(id)));

        public async Task<IActorRef> StartWithOnlyASnapshotAsync()
        {
            IActorRef actor = StartWriter("a");
            await actor.Ask<long>("event", Wait.Long);
            await actor.Ask<SaveSnapshotSuccess>(new Save("good"), Wait.Long);
            await actor.Ask<DeleteMessagesSuccess>(1L, Wait.Long);
            return actor;
        }

        public async ValueTask DisposeAsync() => await _system.Terminate();
    }

    // It persists a text, saves a snapshot, deletes events up to a number, and passes each outcome on.
    private sealed class Writer : ReceivePersistentActor
    {
        private object _state = "empty";
        private IActorRef _caller = ActorRefs.Nobody;

        public Writer(string id)
        {
            PersistenceId = id;
            Recover<SnapshotOffer>(offer => _state = offer.Snapshot);
            Recover<string>(text => _state = text);
            Command<Show>(_ => Sender.Tell(_state));
            Command<string>(text => Persist(text, _ => Sender.Tell(LastSequenceNr)));
            Command<Event>(one => Persist(one.Value, _ => Sender.Tell(LastSequenceNr)));
            Command<Save>(save => Begin(() => SaveSnapshot(save.State)));
            Command<long>(to => Begin(() => DeleteMessages(to)));
            CommandAny(outcome => _caller.Tell(outcome));
        }

        public override string PersistenceId { get; }

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause);

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause);

        private void Begin(Action call)
        {
            _caller = Sender;
            call();
        }
    }
}
